import type { Cluster, WorkloadsAnswer } from '../contract'
import { daysUntilFull, QUOTA_WARN_DAYS } from './clusterHealth'
import { formatBytes, formatCount, formatLag, formatSpan, plural } from './format'
import type { StatusTone } from './statusTone'

/** What is said of a cluster beside its health: database, record, workloads. Pure. */

/** What stands where a quota would: etcd gives itself 2 GiB when nobody sets one. */
export const missingQuota = ({ noQuota }: { noQuota: boolean }) =>
  noQuota ? 'no quota' : 'quota unknown (default 2 GiB)'

export interface QuotaWords {
  readonly tone: 'neutral' | 'warn' | 'critical'
  readonly words: string
}

export function quotaWords(cluster: Cluster, nowMs: number): QuotaWords {
  const { dbSizeBytes, dbSizeInUseBytes, quotaBytes } = cluster
  const days = daysUntilFull(cluster, nowMs)
  if (cluster.alarms.some((alarm) => alarm.type === 'NOSPACE'))
    return { tone: 'critical', words: 'full: etcd refuses writes' }
  if (days !== null && days < QUOTA_WARN_DAYS) {
    return { tone: days < 2 ? 'critical' : 'warn', words: `full in ${formatSpan(days * 86_400_000)} at this rate` }
  }
  if (days !== null && days <= 90)
    return { tone: 'neutral', words: `full in ${formatSpan(days * 86_400_000)} at this rate` }
  if (dbSizeBytes === null) return { tone: 'neutral', words: 'size unknown' }
  if (quotaBytes !== null && cluster.quota.growthBytesPerDay !== null)
    return { tone: 'neutral', words: 'not full within 90 days' }
  if (quotaBytes === null) return { tone: 'neutral', words: missingQuota(cluster) }
  return { tone: 'neutral', words: dbSizeInUseBytes === null ? '' : `${formatBytes(dbSizeInUseBytes)} in use` }
}

/** How far a back-fill has come; null while that is not known. */
export function backfillProgress({ backfill, revision, storedRevision }: Cluster): string | null {
  if (backfill?.keys) {
    const { read, total } = backfill.keys
    if (total === null || total === 0) return `${plural(read, 'key')} read`
    if (read === total) return `hashing ${plural(total, 'key')}`
    return `${Math.floor((100 * read) / total)} % of ${plural(total, 'key')}`
  }
  if (revision === null || storedRevision === null) return null
  return `${formatCount(Math.max(0, Number(BigInt(revision) - BigInt(storedRevision))))} revisions to go`
}

export function recordWords(cluster: Cluster, gaps: readonly unknown[]): string {
  const lag = cluster.lagMs === null ? 'lag unknown' : `${formatLag(cluster.lagMs)} behind`
  const { heldBack, keys } = cluster.backfill ?? {}
  if (heldBack) return `holding back: etcd takes ${formatLag(heldBack.latencyMs)} for a read`
  if (cluster.state === 'backfilling') return `back-filling, ${keys ? backfillProgress(cluster) : lag}`
  if (cluster.state === 'reconnecting') return cluster.error ?? 'reconnecting'
  if (cluster.state === 'stopped') return cluster.error ?? 'stopped'
  if (cluster.state === 'archived') return gaps.length === 0 ? 'complete' : plural(gaps.length, 'gap')
  return `${gaps.length === 0 ? 'complete' : plural(gaps.length, 'gap')}, ${lag}`
}

export interface WorkloadWords {
  /** Null: there are none, which is neither good nor bad. */
  readonly tone: StatusTone | null
  readonly words: string
  readonly detail: string
}

/** What is not Current, the worst first; all is well in as few words. */
export function workloadWords({
  counts,
  withInsight = 0,
}: Pick<WorkloadsAnswer, 'counts'> & Partial<Pick<WorkloadsAnswer, 'withInsight'>>): WorkloadWords {
  if (counts.total === 0) return { tone: null, words: 'none', detail: '' }
  const bad = counts.total - counts.Current
  const insights = withInsight === 0 ? '' : `${plural(withInsight, 'insight')}`
  if (bad === 0) return { tone: 'ok', words: `All ${counts.total} Current`, detail: insights }
  const parts = (['Failed', 'InProgress', 'Unknown', 'Terminating'] as const)
    .filter((status) => counts[status] > 0)
    .map((status) => `${counts[status]} ${status}`)
  const tone = counts.Failed > 0 ? 'critical' : counts.InProgress > 0 ? 'progress' : 'info'
  return {
    tone,
    words: `${bad} of ${counts.total} not Current`,
    detail: [...parts, insights].filter((part) => part !== '').join(', '),
  }
}
