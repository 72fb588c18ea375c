import type { AlertMeasure, Incident } from '../../../contract'
import type { CauseKind } from '../../../contract/clusters/incident'
import { ruleDependencies } from '../../evaluation/dependencies'
import { expressionOf } from '../../rules/expressionOf'

type Test = (incident: Incident, labels: Readonly<Record<string, string>>) => boolean

/** The notification names only the first cause, so no other cause can stand in for an alert. */
const causedBy =
  (...kinds: CauseKind[]): Test =>
  ({ causes: [cause] }) =>
    cause !== undefined && kinds.includes(cause.kind)
const onMember =
  (...kinds: CauseKind[]): Test =>
  (incident, labels) =>
    causedBy(...kinds)(incident, labels) &&
    (labels.member === undefined || incident.causes[0]?.members.includes(labels.member) === true)
const isUnavailable: Test = ({ impact }) => impact.level === 'unavailable'
const memberFailures: CauseKind[] = [
  'member-down',
  'member-crash',
  'member-stopped',
  'member-isolated',
  'restart-loop',
  'failed-start',
  'membership-change',
  'cluster-mismatch',
  'quorum-lost',
]

/** Each row has the names of rule inputs (metrics and states), and tests whether an incident accounts for them. */
const symptoms: readonly (readonly [RegExp, Test])[] = [
  [
    /^(unplanned-|recent-|etcd_server_)?leader.changes/,
    ({ leaderChanges }) => leaderChanges.some(({ planned }) => !planned),
  ],
  [
    /^(up|members-down|failures-tolerated|voting-members|etcd_network_peer_sent_failures_total)$/,
    onMember(...memberFailures),
  ],
  [/^(quorum-lost|source-reachable|etcd_server_(has_leader|is_learner))$/, causedBy('quorum-lost')],
  [/^etcd_server_(has_leader|is_learner)$/, onMember('member-isolated', 'link-cut', 'peer-tls')],
  [
    /^grpc_server_handl|^etcd_server_proposals_failed/,
    (incident, labels) => isUnavailable(incident, labels) || incident.impact.members.includes(labels.member ?? ''),
  ],
  [/^cluster-id-mismatch$/, causedBy('cluster-mismatch')],
  [/^grpc_server_handled/, causedBy('rejected-requests')],
  [/^etcd_disk_/, onMember('slow-disk')],
  [/^applied-lag$/, onMember('slow-disk', 'cpu-starvation', 'member-isolated', 'snapshot-transfer')],
  [/^etcd_network_peer_round_trip/, causedBy('peer-latency')],
  [/_slow_watcher_/, onMember('slow-watchers')],
  [/^alarm NOSPACE$|quota|_db_total_size_/, causedBy('quota-exceeded')],
  [/^(alarm CORRUPT|hash-divergence)$/, causedBy('corruption')],
]

/** An incident explains an alert if it accounts for everything that the rule reads. This also covers custom rules. */
export function explains(incident: Incident, measure: AlertMeasure, labels: Readonly<Record<string, string>>): boolean {
  const { states, metrics, changes } = ruleDependencies([expressionOf(measure)])
  const names = states.map(({ state }) => (state === 'alarm' ? `alarm ${labels.type}` : state))
  // The metrics that only substitute for a state are not inputs of their own.
  const substitutes = ruleDependencies(states.map(({ state }) => ({ op: 'state', state }))).metrics
  const inputs = [...names, ...[...metrics.keys()].filter((name) => !substitutes.has(name))]
  const isSymptom = (name: string) => symptoms.some(([pattern, test]) => pattern.test(name) && test(incident, labels))
  return changes.length === 0 && inputs.length > 0 && inputs.every(isSymptom)
}
