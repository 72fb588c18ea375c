import { healthOf, type Incident, type IncidentFact, type Member } from '../../contract'
import { isLocalUrl } from '../../core/system/loopback'
import { lastingFaults } from '../../format/incidentFaults'
import { openIncidents } from '../../incidents/findIncidents'
import type { ClusterRow } from '../../store/store'
import { ifAllowed } from '../common/ifAllowed'
import { snapshotOf, stalenessMessage } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'
import { membersOf } from './membersOf'

const exits: readonly IncidentFact['kind'][] = ['fatal-line', 'exit-line', 'pod-exit', 'signal']

function showsOutage({ faults, facts = [] }: Incident, members: readonly Member[]): boolean {
  // A single member has no fault of the quorum. A refusal at its local address can also come from a closed tunnel.
  const isAlone = members.length === 1 && !members.some(({ clientUrls }) => clientUrls.some(isLocalUrl))
  return (
    lastingFaults(faults).some(({ kind }) => kind === (isAlone ? 'down' : 'quorum')) ||
    facts.some(({ kind }) => exits.includes(kind))
  )
}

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
  const isCutOff = isSilent && !(await ifAllowed(openIncidents(scope, row)))?.some((one) => showsOutage(one, members))
  return { members: isCutOff ? members.map((one) => ({ ...one, observed: false })) : members, isCutOff }
}
