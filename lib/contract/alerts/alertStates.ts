import type { comparisons } from '../api/constants'

/** The condition that the rule editor starts with. The default is "above 0". */
interface StateDefaults {
  readonly comparison?: (typeof comparisons)[number]
  readonly value?: number
  readonly forMs?: number
  /** Set only for values that are counted over a time window. */
  readonly windowMs?: number
}

const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000

const inUnit =
  (unit: string) =>
  (label: string, meaning: string, defaults: StateDefaults = {}) => ({ unit, label, meaning, defaults })
const count = inUnit('count')
const days = inUnit('days')
const hours = inUnit('hours')
const ratio = inUnit('ratio')
const seconds = inUnit('seconds')

/** States are values that etcdscope computes for alert rules to measure. Each has one value per set of labels. */
export const alertStateCatalogue = {
  'leader-changes': count('Leader changes', 'leader changes', { value: 3, windowMs: HOUR_MS }),
  'unplanned-leader-changes': count('Unplanned leader changes', 'unplanned leader changes', {
    value: 3,
    windowMs: HOUR_MS,
  }),
  'recent-leader-changes': count(
    'Unplanned leader changes in the last 15 minutes',
    "unplanned leader changes in the last 15 minutes (all leader changes where only etcd's metrics are available)",
    { value: 3 },
  ),
  'application-leader-changes': count(
    'Leader changes of an application',
    'leader changes of an application, election or Kubernetes Lease',
    { value: 3, windowMs: HOUR_MS },
  ),
  'unplanned-application-leader-changes': count(
    'Unplanned leader changes of an application',
    'leader changes of an application that are not known to be planned',
    { value: 3, windowMs: HOUR_MS },
  ),
  'application-failovers': count('Failovers of an application', 'unrequested failovers of an application', {
    windowMs: 5 * MINUTE_MS,
  }),
  'application-no-primary-seconds': seconds(
    'Time without a Patroni primary',
    'seconds for which a Patroni cluster has had no running primary',
    { value: 60 },
  ),
  'application-unconverged-seconds': seconds(
    'Time an application has not converged',
    'seconds for which an application has differed from its desired state',
    { value: 600 },
  ),
  'incident-severity': count(
    'Severity of an open incident (0 to 2)',
    'severity of each open incident (0 for info, 1 for warning, 2 for critical)',
  ),
  'voting-members': count('Current voting members', 'current voting members', {
    comparison: '<',
    value: 3,
    forMs: 10 * MINUTE_MS,
  }),
  'members-down': count(
    'Voting members that are down or have no leader',
    'voting members that are down or, if all respond, have no leader',
    { forMs: 10 * MINUTE_MS },
  ),
  'quorum-lost': count('Quorum is lost', '1 while quorum is lost'),
  'cluster-id-mismatch': count(
    'Endpoint that belongs to another cluster',
    '1 for each endpoint that belongs to another cluster',
  ),
  'backup-age-hours': hours('Hours since etcd last served a snapshot', 'hours since etcd last served a snapshot', {
    value: 26,
  }),
  'backup-data-age-hours': hours(
    'Age of the last good backup in hours',
    'hours since the first change that the last good backup lacks',
    { value: 26 },
  ),
  'size-limit-reached': count(
    "Size limit of etcdscope's database",
    '1 while removing routine data is not enough to meet the size limit',
  ),
  'backup-check-failed': count(
    'Failed backup check',
    '1 while the last reported backup is bad or could not be checked',
  ),
  'failures-tolerated': count(
    'Member failures that quorum still tolerates',
    'member failures the cluster can tolerate without losing quorum',
    { comparison: '<', value: 1, forMs: 10 * MINUTE_MS },
  ),
  'applied-lag': count(
    'Raft entries behind the furthest member',
    'Raft entries by which a member trails the most advanced member',
    { value: 5_000, forMs: 2 * MINUTE_MS },
  ),
  alarm: count('Alarm raised by etcd', '1 for each raised alarm'),
  'hash-divergence': count(
    'Member whose data differs from the others',
    '1 for a member whose revision or hash differs from the majority, or for the cluster if no majority decides',
  ),
  'quota-hours-left': hours(
    'Hours until the database reaches its quota',
    'hours until the database reaches its quota',
    { comparison: '<', value: 48, forMs: 10 * MINUTE_MS },
  ),
  'certificate-days-left': days('Days until a certificate expires', 'days until a certificate expires', {
    comparison: '<',
    value: 30,
  }),
  'writer-share': ratio('Share of all bytes that one manager writes', "a field manager's share of all bytes written", {
    value: 0.8,
    forMs: 15 * MINUTE_MS,
    windowMs: 15 * MINUTE_MS,
  }),
  'recording-lag-seconds': seconds('Age of the oldest revision not yet recorded', 'recording lag in seconds', {
    value: 60,
    forMs: 2 * MINUTE_MS,
  }),
  'gap-revisions': count('Revisions lost in gaps', 'revisions lost in gaps', { windowMs: 15 * MINUTE_MS }),
  'members-unobserved': count('Members that are no longer observed', 'members that were observed and no longer are', {
    forMs: MINUTE_MS,
  }),
  'resource-unreadable': count(
    'Unreadable Kubernetes resource',
    '1 for a resource that the API server fails to serve, and 1 for all that have become forbidden',
    {
      forMs: 2 * MINUTE_MS,
    },
  ),
  'kubernetes-silent-seconds': seconds(
    'Time without any write of Kubernetes',
    'seconds since the last write of Kubernetes, once its Lease renewals have stopped too',
    { value: 120 },
  ),
  'controller-stopped-seconds': seconds(
    'Time without a controller manager or scheduler',
    'seconds since the controller manager or the scheduler renewed its Lease, once other Leases have outlived it by a minute',
    { value: 120 },
  ),
  'source-reachable': ratio('Cluster is recorded', '1 while the cluster is being recorded', {
    comparison: '<',
    value: 1,
    forMs: 2 * MINUTE_MS,
  }),
  'workload-unconverged-seconds': seconds(
    'Time a workload has not converged',
    'seconds for which a workload has not converged',
    { value: 600 },
  ),
  'rollout-failed': count('Failed rollout', '1 for a workload whose rollout has failed'),
  'deletion-hangs-seconds': seconds(
    'Time stuck in deletion',
    'seconds for which an object has been stuck in deletion',
    { value: 900 },
  ),
  'writers-fight': count('Controller conflicts', 'times a field returned to an earlier value', {
    value: 10,
    windowMs: HOUR_MS,
  }),
  'hand-edits-in-effect': count(
    'Drift of a managed object',
    'hand edits that are in effect on an object of Helm, Argo CD or Flux',
    { forMs: 15 * MINUTE_MS },
  ),
  'node-not-ready': count('Node not ready', '1 for a Node that is not ready', { forMs: 5 * MINUTE_MS }),
  'problem-service-seconds': seconds(
    'Time a Service has had no endpoints',
    'seconds for which a Service has had no endpoints',
    { value: 300 },
  ),
  'problem-webhook-seconds': seconds(
    'Time an admission webhook has been failing',
    'seconds for which an admission webhook has been failing',
    { value: 120 },
  ),
  'problem-drain-seconds': seconds(
    'Time the drain of a Node has been blocked',
    'seconds for which the drain of a Node has been blocked',
    { value: 600 },
  ),
  'problem-release-seconds': seconds(
    'Time a Helm operation has been pending',
    'seconds for which a Helm operation has been pending',
    { value: 900 },
  ),
  'problem-runaway-seconds': seconds(
    'Time objects have been created without end',
    'seconds for which objects have been created without end',
    { value: 60 },
  ),
  'problem-route-seconds': seconds(
    'Time a route has been unavailable',
    'seconds for which a route has been unavailable',
    { value: 300 },
  ),
  'problem-autoscaler-seconds': seconds(
    'Time an autoscaler has been unable to scale',
    'seconds for which an autoscaler has been unable to scale',
    { value: 300 },
  ),
  'problem-volume-seconds': seconds('Time a claim has been unbound', 'seconds for which a claim has been unbound', {
    value: 300,
  }),
  'problem-client-seconds': seconds(
    'Time a client has been denied after a change',
    'seconds for which a client has been denied after a change',
    { value: 120 },
  ),
  'secret-age-days': days('Days since a Secret changed', "days since a Secret's content changed", { value: 365 }),
  'outside-writes': count(
    'Writes that bypassed the API server',
    'writes to Kubernetes objects that bypassed the API server',
    { windowMs: 10 * MINUTE_MS },
  ),
  'audit-silent-seconds': seconds(
    'Time without audit events',
    'seconds since the last audit event, while writes that the audit log normally covers go on',
    { value: 600 },
  ),
  'rbac-widened': count('RBAC changes that grant more permissions', 'RBAC changes that grant more permissions', {
    windowMs: 10 * MINUTE_MS,
  }),
  'etcd-access-widened': count(
    "Changes of etcd's users and roles that widen access",
    "changes that give one of etcd's users more access, or disable authentication",
    { windowMs: 10 * MINUTE_MS },
  ),
  'requests-refused': count('Denied requests per user', 'API server requests denied per user', {
    value: 10,
    windowMs: 10 * MINUTE_MS,
  }),
  'sessions-opened': count(
    'Exec and port-forward sessions per user',
    'exec, attach and port-forward sessions opened per user',
    { windowMs: 10 * MINUTE_MS },
  ),
  'secrets-read': count('Secret reads per user', 'Secret reads per user (excluding Kubernetes components)', {
    value: 10,
    windowMs: 10 * MINUTE_MS,
  }),
}

export const alertStates = Object.keys(alertStateCatalogue) as (keyof typeof alertStateCatalogue)[]
