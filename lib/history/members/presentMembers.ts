import { healthOf, type Incident, type IncidentFact, type Member } from '../../contract'
import { lastingFaults } from '../../format/incidentFaults'
import { openIncidents } from '../../incidents/findIncidents'
import type { ClusterRow } from '../../store/store'
import { ifAllowed } from '../common/ifAllowed'
import { snapshotOf, stalenessMessage } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { membersOf } from './membersOf'

const exits: readonly IncidentFact['kind'][] = ['fatal-line', 'exit-line', 'pod-exit', 'signal']

const showsOutage = ({ faults, facts = [] }: Incident) =>
  lastingFaults(faults).some(({ kind }) => kind === 'quorum') || facts.some(({ kind }) => exits.includes(kind))

/**
 * The members as users see them. If none responds, the fault can be in etcdscope's own link. They are then cut off, and
 * their health is unknown, unless an open incident has other evidence of an outage.
 */
export async function presentMembers(scope: Scope, row: ClusterRow): Promise<{ members: Member[]; isCutOff: boolean }> {
  const snapshot = snapshotOf(row, scope.nowMs)
  const members = membersOf(snapshot, stalenessMessage(row, snapshot, scope.nowMs))
  // Through an API server, silence alone makes no member count as down.
  const isSilent =
    row.source === 'etcd' &&
    (snapshot?.document.foreign ?? []).length === 0 &&
    members.every(({ healthy, latencyMs }) => !healthy && latencyMs === null) &&
    members.some((one) => healthOf(one) === 'unhealthy')
  if (!isSilent || (await ifAllowed(openIncidents(scope, row)))?.some(showsOutage)) return { members, isCutOff: false }
  return { members: members.map((one) => ({ ...one, observed: false })), isCutOff: true }
}
