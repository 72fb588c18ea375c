import type { AlertStateName, FreshnessInput } from '@/lib/contract'
import type { Labels } from '../measured'

/** What each state reads from a cluster. Only these inputs can hold its alerts (ADR 0082). */

export interface RuleInput {
  /**
   * - `objects`: the recorded state of keys. While it is outdated, it shows neither a problem nor the end of one.
   * - `findings`: something that was found, such as a change. It can be reported even while the rest is outdated.
   * - `samples`: polls or scrapes.
   * - `incident`: an outage can cause the very lack of data, so only the end of its alert is held.
   */
  readonly kind: 'objects' | 'findings' | 'samples' | 'incident'
  readonly of: (labels: Labels) => FreshnessInput
  /** Set if the value is the seconds for which a problem has lasted. Only recorded time counts. */
  readonly isAge?: true
}

export const keysInput: RuleInput = { kind: 'objects', of: () => 'keys' }
export const findingsInput: RuleInput = { kind: 'findings', of: () => 'keys' }
export const membersInput: RuleInput = { kind: 'samples', of: () => 'members' }
export const metricsInput: RuleInput = { kind: 'samples', of: () => 'metrics' }

/** Reads the object that the labels name, and these resources. */
const objects = (...resources: string[]): RuleInput => ({
  kind: 'objects',
  of: ({ resource, namespace }) => ({ resources: resource ? [resource, ...resources] : resources, namespace }),
})
const age = (input: RuleInput): RuleInput => ({ ...input, isAge: true })

/** Null for a state that is known without the cluster, or that describes the recording itself. */
export const stateInputs: Readonly<Record<AlertStateName, RuleInput | null>> = {
  'leader-changes': membersInput,
  'unplanned-leader-changes': membersInput,
  'recent-leader-changes': membersInput,
  'application-leader-changes': findingsInput,
  'unplanned-application-leader-changes': findingsInput,
  'application-failovers': findingsInput,
  'application-no-primary-seconds': age(keysInput),
  'application-unconverged-seconds': age(keysInput),
  'incident-severity': { kind: 'incident', of: () => 'members' },
  'voting-members': membersInput,
  'members-down': membersInput,
  'quorum-lost': membersInput,
  'cluster-id-mismatch': membersInput,
  'backup-age-hours': null,
  'backup-data-age-hours': null,
  'backup-check-failed': null,
  'failures-tolerated': membersInput,
  'applied-lag': membersInput,
  alarm: membersInput,
  'hash-divergence': membersInput,
  'quota-hours-left': metricsInput,
  'certificate-days-left': membersInput,
  'writer-share': findingsInput,
  'recording-lag-seconds': null,
  'gap-revisions': null,
  'resource-unreadable': findingsInput,
  'kubernetes-silent-seconds': keysInput,
  'controller-stopped-seconds': objects('leases'),
  'audit-silent-seconds': age(keysInput),
  'source-reachable': null,
  'workload-unconverged-seconds': age(objects()),
  'rollout-failed': objects(),
  'deletion-hangs-seconds': age(objects()),
  'writers-fight': findingsInput,
  'node-not-ready': objects('nodes'),
  'problem-service-seconds': age(objects('services', 'endpointslices')),
  'problem-webhook-seconds': age(objects('services', 'endpointslices')),
  'problem-drain-seconds': age(objects('nodes', 'pods', 'poddisruptionbudgets')),
  'problem-release-seconds': age(objects('secrets')),
  'problem-runaway-seconds': age(objects()),
  'problem-route-seconds': age(objects('services')),
  'problem-autoscaler-seconds': age(objects('horizontalpodautoscalers')),
  'problem-volume-seconds': age(objects('persistentvolumeclaims')),
  'problem-client-seconds': age(objects('roles', 'rolebindings', 'clusterroles', 'clusterrolebindings')),
  'secret-age-days': objects('secrets'),
  'outside-writes': findingsInput,
  'rbac-widened': findingsInput,
  'requests-refused': null,
  'sessions-opened': null,
  'secrets-read': null,
}
