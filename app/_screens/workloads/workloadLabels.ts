import { formatCount } from '@/app/_client/format'
import type { StatusTone } from '@/app/_ui/StatusMark'
import type { Change, InsightKind, RolloutOutcome, WorkloadItem } from '@/lib/contract'
import { hasNoneAvailable } from '@/lib/core/cluster/workloadOrder'
import { shortUser, authorOf as uncertainAuthor } from '@/lib/format/author'

/** A rollout is overdue once it exceeds both this multiple of its usual duration and 10 seconds. */
const OVERDUE_RATIO = 2
/** A rollout with no earlier one to compare with is overdue after Kubernetes' default progress deadline. */
const DEFAULT_DEADLINE_MS = 600_000

export function isOverdue(sinceMs: number, usualMs: number | null): boolean {
  return sinceMs > (usualMs === null ? DEFAULT_DEADLINE_MS : Math.max(usualMs * OVERDUE_RATIO, 10_000))
}

type HealthState = Pick<
  WorkloadItem,
  'health' | 'healthSince' | 'usualConvergeMs' | 'kind' | 'desired' | 'available' | 'run'
>

/** Progressing is the normal state of a run until it is overdue. */
const isRunUnderWay = ({ health, run }: Pick<WorkloadItem, 'health' | 'run'>) =>
  health === 'Progressing' && run?.isProblem === false

export const healthLabel = (item: Pick<WorkloadItem, 'health' | 'healthReason' | 'run'>): string =>
  isRunUnderWay(item) && item.healthReason === 'Running' ? 'Running' : item.health

export const healthForMs = ({ healthSince }: HealthState, endMs: number): number =>
  Math.max(0, endMs - Date.parse(healthSince))

const tones = {
  Healthy: 'ok',
  Progressing: 'progress',
  Degraded: 'critical',
  Suspended: 'info',
  Unknown: 'unknown',
} as const

/** Returns the colour of a workload's health at `endMs`. An overdue Progressing workload is shown as a warning. */
export function healthTone(item: HealthState, endMs: number): StatusTone {
  if (isRunUnderWay(item)) return 'progress'
  if (hasNoneAvailable(item.kind, item)) return 'critical'
  return item.health === 'Progressing' && isOverdue(healthForMs(item, endMs), item.usualConvergeMs)
    ? 'warn'
    : tones[item.health]
}

const ranks: Readonly<Record<StatusTone, number>> = { critical: 0, warn: 1, unknown: 2, progress: 3, info: 4, ok: 5 }

export const worstTone = (tones: readonly StatusTone[]): StatusTone =>
  tones.reduce<StatusTone>((worst, tone) => (ranks[tone] < ranks[worst] ? tone : worst), 'ok')

export const insightLabels: Readonly<Record<InsightKind, string>> = {
  PodsImage: 'Image pull failed',
  PodsCrashing: 'Pods crashing',
  PodsUnschedulable: 'Pods not scheduled',
  ComponentStopped: 'Control plane component stopped',
  PodsRefused: 'Pod creation denied',
  PodsGated: 'Pods scheduling-gated',
  PodsNotReady: 'Pods not ready',
  PodsFailed: 'Pods failed',
  PodsEvicted: 'Pods evicted',
  PodsTerminating: 'Pods still terminating',
  NodeNotReady: 'Node not ready',
  HpaAtLimit: 'Autoscaler at its limit',
  HpaBlind: 'Autoscaler cannot read its metrics',
  LoadBalancerPending: 'Load balancer has no address',
  EndpointsEmpty: 'No ready endpoint',
  VolumePending: 'Volume not bound',
  RolloutPaused: 'Rollout paused',
  CronJobMissed: 'Schedule missed',
  CronJobFailing: 'Jobs failing',
  JobLong: 'Running longer than usual',
  JobOverdue: 'Job overdue',
  CronJobBlocked: 'Runs skipped',
  CertificateExpired: 'Certificate expired',
  RenewalOverdue: 'Renewal overdue',
  Flapping: 'Flapping',
  StaleConfig: 'Stale config',
  HealthCheck: 'Health check',
  HealthCheckFailed: 'Health check failed',
}

export const outcomeLabels: Readonly<Record<RolloutOutcome, { readonly tone: StatusTone; readonly label: string }>> = {
  'in-progress': { tone: 'progress', label: 'running' },
  converged: { tone: 'ok', label: 'converged' },
  superseded: { tone: 'info', label: 'superseded' },
  failed: { tone: 'critical', label: 'failed' },
  'rolled-back': { tone: 'warn', label: 'rolled back' },
  deleted: { tone: 'info', label: 'deleted' },
}

export interface WorkloadReplicas {
  readonly kind: string
  readonly desired: number | null
  readonly current: number | null
  readonly ready: number | null
  readonly available: number | null
}

/** The count that shows whether a workload is at its target: succeeded for a Job, otherwise available or ready. */
export interface ReplicaProgress {
  readonly have: number | null
  readonly want: number | null
  readonly word: 'available' | 'ready' | 'succeeded' | 'running'
}

export function replicaProgress(item: WorkloadReplicas): ReplicaProgress | null {
  const { kind, desired, current, ready, available } = item
  if (kind === 'Job') return { have: available, want: desired, word: 'succeeded' }
  if (available !== null) return { have: available, want: desired, word: 'available' }
  if (ready !== null) return { have: ready, want: desired, word: 'ready' }
  if (current !== null || desired !== null) return { have: current, want: desired, word: 'running' }
  return null
}

export function isBelowTarget({ have, want }: ReplicaProgress): boolean {
  return have !== null && want !== null && have < want
}

/** Formats "4 of 6 available", or returns null if the kind has no counts. */
export function formatReplicaProgress(item: WorkloadReplicas): string | null {
  const progress = replicaProgress(item)
  if (progress === null) return null
  const have = progress.have === null ? 'unknown' : formatCount(progress.have)
  return progress.want === null
    ? `${have} ${progress.word}`
    : `${have} of ${formatCount(progress.want)} ${progress.word}`
}

/** Formats "shop/checkout", or only the name for a cluster-scoped object. */
export const namespacedName = (item: Pick<WorkloadItem, 'namespace' | 'name'>): string =>
  item.namespace === null ? item.name : `${item.namespace}/${item.name}`

/** The user if the audit log names one, otherwise the field manager. */
export function authorOf({ by, manager }: Pick<Change, 'by' | 'manager'>): string {
  if (by === undefined) return manager ?? 'an unknown author'
  return by.certainty === 'oneOf' ? uncertainAuthor(by) : shortUser(by.user)
}
