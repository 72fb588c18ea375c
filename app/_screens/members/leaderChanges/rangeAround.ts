import type { Cluster } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'

const AROUND_MS = 5 * 60_000
/** The minimum distance between a leader change and the edge of the charts. */
const MARGIN_MS = 5_000

/** Returns the five minutes before and after a leader change, clipped to the period that etcdscope recorded. */
export function rangeAround(
  atMs: number,
  cluster: Pick<Cluster, 'epochs' | 'state' | 'since'> | undefined,
  nowMs: number,
): TimeSpan {
  const startMs = Date.parse(cluster?.epochs[0]?.startedAt ?? '')
  const endMs = cluster?.state === 'archived' || cluster?.state === 'stopped' ? Date.parse(cluster.since) : nowMs
  // A change imported from Prometheus can be outside the recorded period. The range is then not clipped on that side.
  return {
    fromMs: Math.max(atMs - AROUND_MS, startMs <= atMs ? Math.min(startMs, atMs - MARGIN_MS) : 0),
    toMs: Math.min(atMs + AROUND_MS, Math.max(endMs >= atMs ? endMs : nowMs, atMs + MARGIN_MS)),
  }
}
