import { processStartMetric } from '../../collector/members/metrics/wantedMetrics'
import { etcdLabels } from '../../promql/exposedMetrics'
import type { RemoteSeries } from './client'

/**
 * Returns the time up to which all series of one target have arrived. Remote write keeps each series in order, but
 * splits a scrape over several requests, so the newest scrapes can be incomplete. Series that ended before `sinceMs`
 * are not awaited. Times within `toleranceMs` belong to one scrape.
 */
export function arrivedThroughMs(found: readonly RemoteSeries[], sinceMs: number, toleranceMs: number): number {
  const starts = found.find(({ labels }) => labels.__name__ === processStartMetric)?.samples ?? []
  const restartMs = starts.findLast(([, value], at) => at > 0 && value !== starts[at - 1]?.[1])?.[0] ?? 0
  let [oldestMs, newestMs, successMs] = [Number.POSITIVE_INFINITY, 0, 0]
  for (const { labels, samples } of found) {
    const lastMs = samples.at(-1)?.[0] ?? 0
    // A restarted process exposes the series of a peer or a method only after it has used them again.
    const hasEnded = lastMs < restartMs && Object.keys(labels).some((name) => name !== 'le' && etcdLabels.has(name))
    if (!hasEnded && lastMs + toleranceMs >= sinceMs) oldestMs = Math.min(oldestMs, lastMs)
    newestMs = Math.max(newestMs, lastMs)
    // A failed scrape is complete with `up` alone.
    successMs = Math.max(successMs, samples.findLast(([, value]) => labels.__name__ !== 'up' || value > 0)?.[0] ?? 0)
  }
  return oldestMs + toleranceMs >= successMs ? newestMs : oldestMs
}
