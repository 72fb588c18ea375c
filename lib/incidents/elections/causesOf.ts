import type { ClusterRef, LeaderChangeInput, StoreReader } from '../../store/store'
import { readElection, rollingRestartWindowMs } from './election'
import { type ElectionCause, rankElection } from './rankElection'

/** Returns the ranked causes of a leader change, and caches them indefinitely once they can no longer change. */

/** A leader change's causes are final after this long. Until then, more restarts can reveal a rolling restart. */
const settledAfterMs = rollingRestartWindowMs + 5 * 60_000
/** The UI requests the same leader changes on every stream update, so unsettled results are cached briefly. */
const freshForMs = 5_000
const maxCacheEntries = 2_000

const cache = new WeakMap<StoreReader, Map<string, { causes: readonly ElectionCause[]; untilMs: number }>>()

export async function causesOf(
  reader: StoreReader,
  cluster: ClusterRef,
  change: LeaderChangeInput,
  nowMs: number,
): Promise<readonly ElectionCause[]> {
  const readerCache = cache.get(reader) ?? new Map()
  cache.set(reader, readerCache)
  const key = `${cluster.id} ${change.term} ${change.atMs}`
  const cached = readerCache.get(key)
  if (cached !== undefined && nowMs < cached.untilMs) return cached.causes
  const causes = rankElection(await readElection({ reader, nowMs }, cluster, change))
  const settled = nowMs - change.atMs > settledAfterMs
  readerCache.delete(key)
  readerCache.set(key, { causes, untilMs: settled ? Number.POSITIVE_INFINITY : nowMs + freshForMs })
  const oldest = readerCache.size > maxCacheEntries ? readerCache.keys().next().value : undefined
  if (oldest !== undefined) readerCache.delete(oldest)
  return causes
}
