import type { AlertStateName, FreshnessInput } from '@/lib/contract'
import type { Labels } from '../measured'

/** What each state reads from a cluster. Only these inputs can hold its alerts (ADR 0074). */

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
  /** Set if the state comes from a search whose result is reused for up to a minute. */
  readonly isCached?: true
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
const cachedAge = (input: RuleInput): RuleInput => ({ ...age(input), isCached: true })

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
  'size-limit-reached': null,
  'failures-tolerated': membersInput,
  'applied-lag': membersInput,
  alarm: membersInput,
  'hash-divergence': membersInput,
  'quota-hours-left': metricsInput,
  'certificate-days-left': membersInput,
  'writer-share': findingsInput,
  'recording-lag-seconds': null,
  'gap-revisions': null,
  'members-unobserved': findingsInput,
  'resource-unreadable': findingsInput,
  'kubernetes-silent-seconds': keysInput,
  'controller-stopped-seconds': objects('leases'),
  'audit-silent-seconds': age(keysInput),
  'source-reachable': null,
  'workload-unconverged-seconds': age(objects()),
  'rollout-failed': objects(),
  'deletion-hangs-seconds': cachedAge(objects()),
  'writers-fight': findingsInput,
  'hand-edits-in-effect': { ...objects(), isCached: true },
  'node-not-ready': objects('nodes'),
  'problem-service-seconds': cachedAge(objects('services', 'endpointslices')),
  'problem-webhook-seconds': cachedAge(objects('services', 'endpointslices')),
  'problem-drain-seconds': cachedAge(objects('nodes', 'pods', 'poddisruptionbudgets')),
  'problem-release-seconds': cachedAge(objects('secrets')),
  'problem-runaway-seconds': cachedAge(objects()),
  'problem-route-seconds': cachedAge(objects('services')),
  'problem-autoscaler-seconds': cachedAge(objects('horizontalpodautoscalers')),
  'problem-volume-seconds': cachedAge(objects('persistentvolumeclaims')),
  'problem-client-seconds': cachedAge(objects('roles', 'rolebindings', 'clusterroles', 'clusterrolebindings')),
  'secret-age-days': objects('secrets'),
  'outside-writes': findingsInput,
  'rbac-widened': findingsInput,
  'etcd-access-widened': null,
  'requests-refused': null,
  'sessions-opened': null,
  'secrets-read': null,
}
