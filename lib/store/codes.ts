import type { ChangeOp, InsightKind, RetentionClass, Significance } from '../contract'
import type { AuditCertainty } from './interfaces/audit'
import type { PodStepRow, RolloutRow, StepStatus, StoredCause, TrackedRole } from './interfaces/workloads'
import type { ActivityBy, ChangeInput, SampleInput } from './store'

/** Enums are stored as indexes into these lists. The indexes are part of the file format, so only append. */
export const opCodes = ['create', 'update', 'delete'] as const satisfies readonly ChangeOp[]
export const significanceCodes = [
  'spec',
  'status',
  'metadata',
  'heartbeat',
  'none',
] as const satisfies readonly Significance[]
export const originCodes = ['watch', 'resync'] as const satisfies readonly ChangeInput['origin'][]
export const atSourceCodes = ['observed', 'bound'] as const satisfies readonly ChangeInput['atSource'][]
/** The highest bit of a change's `kind`. It marks a write that matched the `heartbeats` setting. */
export const NAMED_HEARTBEAT = 128
export const kindCodes = ['gauge', 'counter', 'histogram'] as const satisfies readonly SampleInput['kind'][]
export const dimensionCodes = [
  'resource',
  'namespace',
  'manager',
  'op',
  'significance',
] as const satisfies readonly Exclude<ActivityBy, 'key'>[]
/**
 * The kinds of hash chain links:
 * - `append`, `resync` (a re-read of all keys) and `adopted` (older than the chain) cover changes in revision order.
 * - `late` covers changes that a resync stored at revisions that the history had already passed.
 * - `epoch`, `named` (etcd's cluster ID), `gap`, `horizon` (what will be pruned) and `retention` record actions.
 * - `thinned` replaces links whose changes retention has pruned.
 * - `purge` holds the new digests of earlier links whose changes were redacted afterwards.
 * - `repair` does the same for links whose changes a full disk has damaged, or records that their gap was filled.
 */
export const linkCodes = [
  'epoch',
  'named',
  'gap',
  'append',
  'resync',
  'late',
  'adopted',
  'horizon',
  'retention',
  'thinned',
  'purge',
  'repair',
] as const
export type LinkKind = (typeof linkCodes)[number]

export const roleCodes = ['workload', 'service', 'node'] as const satisfies readonly TrackedRole[]
export const stepStatusCodes = [
  'Current',
  'InProgress',
  'Failed',
  'Terminating',
  'Unknown',
  'gone',
  'unrecorded',
] as const satisfies readonly StepStatus[]
export const healthCodes = ['Healthy', 'Progressing', 'Degraded', 'Suspended', 'Unknown'] as const
export const podPhaseCodes = [
  'pending',
  'notReady',
  'ready',
  'waiting',
  'terminating',
  'succeeded',
  'failed',
  'unknown',
] as const satisfies readonly PodStepRow['phase'][]
export const outcomeCodes = [
  'in-progress',
  'converged',
  'superseded',
  'failed',
  'rolled-back',
  'deleted',
] as const satisfies readonly RolloutRow['outcome'][]
export const causeCodes = [
  'create',
  'template',
  'scale',
  'rollback',
  'other',
  'baseline',
  'run',
] as const satisfies readonly StoredCause[]
export const insightCodes = [
  'PodsImage',
  'PodsCrashing',
  'PodsUnschedulable',
  'PodsNotReady',
  'PodsFailed',
  'NodeNotReady',
  'HpaAtLimit',
  'HpaBlind',
  'LoadBalancerPending',
  'EndpointsEmpty',
  'VolumePending',
  'RolloutPaused',
  'CronJobMissed',
  'CronJobFailing',
  'JobLong',
  'Flapping',
  'StaleConfig',
  'PodsRefused',
  'PodsGated',
  'HealthCheck',
  'HealthCheckFailed',
  'PodsEvicted',
  'PodsTerminating',
  'JobOverdue',
  'CronJobBlocked',
  'CertificateExpired',
  'RenewalOverdue',
  'ComponentStopped',
] as const satisfies readonly InsightKind[]
export const certaintyCodes = ['exact', 'likely', 'oneOf'] as const satisfies readonly AuditCertainty[]
/** The retention classes, from least to most important. */
export const classCodes = [
  'heartbeats',
  'events',
  'status',
  'configuration',
] as const satisfies readonly RetentionClass[]
/** Maps a significance code to a retention class code. Kubernetes Events bypass it: their class is always `events`. */
export const classOfSignificance = [3, 2, 3, 0, 0] as const
export const CLASS_EVENTS = 1
export const CLASS_CONFIGURATION = 3
export const eventsResource = 'events'

export const OP_DELETE = 2
/** This status code and all higher ones (`gone`, `unrecorded`) mean that the object has no status. */
export const FIRST_NO_STATUS = 5
export const ORIGIN_WATCH = 0
export const ORIGIN_RESYNC = 1
/** This significance code and all higher ones (`heartbeat`, `none`) mark changes with no meaningful effect. */
export const FIRST_INSIGNIFICANT = 3

export function codeOf<T extends string>(values: readonly T[], value: T): number {
  const code = values.indexOf(value)
  if (code < 0) throw new RangeError(`no code for "${value}"`)
  return code
}

export function fromCode<T extends string>(values: readonly T[], code: number): T {
  const value = values[code]
  if (value === undefined) throw new RangeError(`unknown code ${code} for the values ${values.join(', ')}`)
  return value
}
