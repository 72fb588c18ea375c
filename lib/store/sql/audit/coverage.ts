import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { maxAuditSilenceMs } from '../../interfaces/audit'
import type { ClusterRef } from '../../interfaces/identity'
import { int } from '../engine/columns'
import { nextTurn } from '../engine/readTurns'
import type { Statements } from '../engine/statements'

/** A year can have millions of pages, so they are read in batches. */
const bucketsPerBatch = 288

/** Merges the times of a cluster's pages, including the emptied ones, into spans without a long silence. */
export async function coverageOf(statements: Statements, cluster: ClusterRef, range: TimeSpan): Promise<TimeSpan[]> {
  const startMs = authorsKeptFromMs(statements, cluster)
  const next = statements
    .select(int('last_ms'))
    .from('audit_page WHERE cluster_id = ? AND last_ms >= ? ORDER BY last_ms LIMIT 1')
  // Pages that end in the same bucket are closer than a silence.
  const buckets = statements
    .select({ fromMs: int('min(first_ms)'), toMs: int('max(last_ms)') })
    .from(`audit_page WHERE cluster_id = ? AND last_ms >= ? AND last_ms < ? GROUP BY last_ms / ${maxAuditSilenceMs}`)
  const found: TimeSpan[] = []
  let atMs = next.get(cluster.id, Math.floor(Math.max(range.fromMs, startMs)))
  while (atMs !== undefined) {
    const endMs = atMs + bucketsPerBatch * maxAuditSilenceMs
    found.push(...buckets.all(cluster.id, atMs, endMs))
    atMs = atMs > range.toMs ? undefined : next.get(cluster.id, endMs)
    await nextTurn()
  }
  const spans: TimeSpan[] = []
  for (const span of found.sort((a, b) => a.fromMs - b.fromMs)) {
    const last = spans.at(-1)
    if (span.fromMs > range.toMs) break
    if (last === undefined || span.fromMs - last.toMs > maxAuditSilenceMs) spans.push(span)
    else spans[spans.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, span.toMs) }
  }
  return spans
}

/** Pages that end before this time have neither requests nor authors. A setting or release 1.2 removed them. */
function authorsKeptFromMs(statements: Statements, cluster: ClusterRef): number {
  const oldest = statements
    .select({ isKept: int('CASE WHEN packed IS NULL THEN 0 ELSE 1 END') })
    .from('audit_page WHERE cluster_id = ? ORDER BY last_ms LIMIT 1')
    .get(cluster.id)
  if (oldest?.isKept !== 0) return 0
  const firstPageOfEpoch = 'SELECT page_id FROM audit_match WHERE epoch_id = e.id ORDER BY revision LIMIT 1'
  const withAuthors = statements
    .select(int('p.last_ms'))
    .from(`epoch AS e JOIN audit_page AS p ON p.id = (${firstPageOfEpoch}) WHERE e.cluster_id = ?`)
    .all(cluster.id)
  const authorsMs = Math.min(Number.MAX_SAFE_INTEGER, ...withAuthors)
  const requestsMs = statements
    .select(int('last_ms'))
    .from('audit_page WHERE cluster_id = ? AND last_ms < ? AND packed IS NOT NULL ORDER BY last_ms LIMIT 1')
    .get(cluster.id, authorsMs)
  return requestsMs ?? authorsMs
}
