import type { Cluster, Incident, IncidentFact } from '../contract/plain'
import { isUnreachable } from './clusterHealth'
import { lastingFaults } from './incidentFaults'

const exits: readonly IncidentFact['kind'][] = ['fatal-line', 'exit-line', 'pod-exit', 'signal']

/** Whether no member responds to a poll, and none of the open incidents has other evidence that the cluster is down. */
export function mayBeOwnLink(cluster: Cluster, incidents: readonly Incident[]): boolean {
  const { source, quorum, foreign } = cluster
  const showsOutage = ({ faults, facts = [] }: Incident) =>
    lastingFaults(faults).some(({ kind }) => kind === 'quorum') || facts.some(({ kind }) => exits.includes(kind))
  // Through an API server, silence alone makes no member count as down.
  const isSilent = source === 'etcd' && quorum.state === 'lost' && isUnreachable(cluster) && foreign.length === 0
  return isSilent && !incidents.some(showsOutage)
}
