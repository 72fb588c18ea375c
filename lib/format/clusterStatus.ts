import type { Cluster, HealthCounts, WorkloadsResponse } from '../contract'
import { quotaLevel } from '../core/cluster/limits'
import { dayMs } from '../core/time/lengths'
import { defragmentAdvice, hasFreeSpace, timeToQuota, wasNeverCompacted } from './clusterHealth'
import type { StatusTone } from './statusTone'
import { formatBytes, formatCount, formatLag, formatShare, formatSpan, plural } from './units'

/** When the current epoch's recording began. Null if nothing is recorded. */
export const recordedSince = (cluster: Pick<Cluster, 'firstTime' | 'recordedSince'>): string | null =>
  cluster.recordedSince ?? cluster.firstTime

/** The label for a cluster without a known quota. etcd defaults to 2 GiB if no quota is configured. */
export const missingQuotaLabel = ({ noQuota }: { noQuota: boolean }) =>
  noQuota ? 'no quota' : 'quota unknown (default 2 GiB)'

export interface QuotaStatus {
  readonly tone: 'neutral' | 'warn' | 'critical'
  readonly label: string
}

export function quotaStatus(cluster: Cluster, nowMs: number): QuotaStatus {
  const { tone, label } = quotaOutlook(cluster, nowMs)
  const notes = [
    cluster.quotaAssumed && 'quota assumed',
    wasNeverCompacted(cluster) && !cluster.quota.mostlyFree && 'never compacted',
  ]
  return { tone, label: [label, ...notes].filter(Boolean).join(', ') }
}

function quotaOutlook(cluster: Cluster, nowMs: number): QuotaStatus {
  const { dbSizeBytes, dbSizeInUseBytes, quotaBytes } = cluster
  if (cluster.alarms.some((alarm) => alarm.type === 'NOSPACE')) {
    const label = hasFreeSpace(cluster) ? 'space is available: disarm the alarm' : 'full: etcd rejects writes'
    return { tone: 'critical', label }
  }
  const forecast = timeToQuota(cluster, nowMs)
  const share = dbSizeBytes !== null && quotaBytes ? dbSizeBytes / quotaBytes : 0
  const tone = quotaLevel(share, cluster.quotaGuessed)
  const advice = defragmentAdvice(cluster)
  if (advice !== null)
    return {
      tone: tone === 'neutral' || forecast?.tone === 'critical' ? (forecast?.tone ?? tone) : tone,
      label: advice,
    }
  if (tone !== 'neutral' && forecast?.tone !== 'critical' && forecast?.tone !== tone)
    return { tone, label: `at ${formatShare(share)} of its quota` }
  if (forecast !== null && forecast.leftMs <= 90 * dayMs) {
    return { tone: forecast.tone, label: `full in ${forecast.left}` }
  }
  if (dbSizeBytes === null) return { tone: 'neutral', label: 'size unknown' }
  if (quotaBytes !== null && cluster.quota.growthBytesPerDay !== null)
    return { tone: 'neutral', label: 'not full within 90 days' }
  if (quotaBytes === null) return { tone: 'neutral', label: missingQuotaLabel(cluster) }
  return { tone: 'neutral', label: dbSizeInUseBytes === null ? '' : `${formatBytes(dbSizeInUseBytes)} in use` }
}

/** Says "snapshot" rather than "backup", because etcd reports that it served one, but not that the file was kept. */
export function formatBackupStatus({ backup }: Pick<Cluster, 'backup'>, nowMs: number): string {
  if (backup === null) return 'unknown (no member metrics)'
  const age = formatSpan(Math.max(0, nowMs - Date.parse(backup.lastSnapshotAt ?? backup.observedSince)))
  return backup.lastSnapshotAt === null ? `no snapshot seen in ${age}` : `last snapshot ${age} ago`
}

/** Formats the progress of a backfill. Returns null if the progress is unknown. */
export function backfillProgress({ backfill, revision, storedRevision }: Cluster): string | null {
  if (backfill?.keys) {
    const { read, total, resources } = backfill.keys
    if (resources) return `${resources.listed} of ${plural(resources.total, 'resource')}, ${plural(read, 'key')}`
    if (total === null || total === 0) return `${plural(read, 'key')} read`
    if (read === total) return `hashing ${plural(total, 'key')}`
    return `${Math.floor((100 * read) / total)} % of ${plural(total, 'key')}`
  }
  if (revision === null || storedRevision === null) return null
  return `${formatCount(Math.max(0, Number(BigInt(revision) - BigInt(storedRevision))))} revisions to go`
}

/** The rest of a first read, which is listed while the other resources are already recorded. Null if there is none. */
export function remainingLists({ unreadable = [] }: Cluster): string | null {
  const count = unreadable.filter(({ reason }) => reason === 'unlisted').length
  return count === 0 ? null : `${plural(count, 'resource')} left to list`
}

/** A lag counts as a backlog from this length on. A shorter lag is normal, because changes are committed in groups. */
const backlogFromMs = 5_000

/** Returns a phrase such as "40 s behind" while a connected collector has a backlog, and otherwise null. */
export function formatBacklog({ state, lagMs }: Cluster): string | null {
  const isRecording = state === 'live' || state === 'backfilling'
  return isRecording && lagMs !== null && lagMs >= backlogFromMs ? `${formatLag(lagMs)} behind` : null
}

export function formatRecordingStatus(cluster: Cluster, gaps: readonly unknown[]): string {
  const lag = cluster.lagMs === null ? 'lag unknown' : `lag ${formatLag(cluster.lagMs)}`
  const { heldBack, keys } = cluster.backfill ?? {}
  if (heldBack) return `throttled: etcd takes ${formatLag(heldBack.latencyMs)} for a read`
  if (cluster.state === 'backfilling') return `backfilling, ${keys ? backfillProgress(cluster) : lag}`
  if (cluster.state === 'reconnecting') return cluster.error ?? 'reconnecting'
  if (cluster.state === 'stopped') return cluster.error ?? 'stopped'
  const remaining = remainingLists(cluster)
  if (remaining !== null && cluster.state === 'live') return `${remaining}, ${lag}`
  if (formatBacklog(cluster) !== null) return gaps.length > 0 ? `${plural(gaps.length, 'gap')}, ${lag}` : lag
  const state = gaps.length > 0 ? plural(gaps.length, 'gap') : completeness(cluster)
  return cluster.state === 'archived' ? state : `${state}, ${lag}`
}

function completeness({ unreadable = [], minorGaps, scope }: Cluster): string {
  if (unreadable.length > 0) return `${plural(unreadable.length, 'resource')} not recorded`
  if (minorGaps !== undefined) return plural(minorGaps.length, 'minor gap')
  return scope ? 'complete within its scope' : 'complete'
}

export interface WorkloadsStatus {
  /** Null if the cluster has no workloads. */
  readonly tone: StatusTone | null
  readonly label: string
  readonly detail: string
}

export const notConverged = ({ Degraded, Progressing }: HealthCounts): number => Degraded + Progressing

/** Workload states are derived from changes, so they lag. A lag of up to this many revisions is not reported. */
const maxNormalLag = 1_000n

/** Says that workload states are incomplete or behind the recorded history. Null if they are up to date. */
export function derivationNote({ derivedThrough, revision }: Pick<WorkloadsResponse, 'derivedThrough' | 'revision'>) {
  if (derivedThrough === '0') return 'Workload lists and counts are still incomplete.'
  if (BigInt(derivedThrough) + maxNormalLag >= BigInt(revision)) return null
  return `Workload states are as of revision ${derivedThrough}, but revision ${revision} is recorded.`
}

export function workloadsStatus({
  healthCounts: counts,
  withInsight = 0,
}: Pick<WorkloadsResponse, 'healthCounts'> & Partial<Pick<WorkloadsResponse, 'withInsight'>>): WorkloadsStatus {
  if (counts.total === 0) return { tone: null, label: 'none', detail: '' }
  const unconverged = notConverged(counts)
  const total = formatCount(counts.total)
  // An unconverged workload usually has findings too, so listing both numbers would count it twice.
  const insights = withInsight === 0 || unconverged > 0 ? '' : `${formatCount(withInsight)} with findings`
  if (counts.Healthy === counts.total) return { tone: 'ok', label: `All ${total} converged`, detail: insights }
  const parts = (['Degraded', 'Progressing', 'Unknown', 'Suspended'] as const)
    .filter((health) => counts[health] > 0)
    .map((health) => `${formatCount(counts[health])} ${health}`)
  const tone = counts.Degraded > 0 ? 'critical' : unconverged > 0 ? 'progress' : counts.Unknown > 0 ? 'unknown' : 'ok'
  return {
    tone,
    label:
      unconverged > 0
        ? `${formatCount(unconverged)} of ${total} not converged`
        : `${formatCount(counts.Healthy)} of ${total} converged`,
    detail: [...parts, insights].filter((part) => part !== '').join(', '),
  }
}
