import type { Span } from '@/app/_client/urlState'
import type { Cluster } from '@/lib/contract'

const AROUND_MS = 5 * 60_000
/** Keeps a change at the very start or end of the recording off the edge of the charts. */
const MARGIN_MS = 5_000

/** Returns the five minutes before and after a leader change, without the time before the recording or after it. */
export function rangeAround(
  atMs: number,
  cluster: Pick<Cluster, 'epochs' | 'state' | 'since'> | undefined,
  nowMs: number,
): Span {
  const startMs = Date.parse(cluster?.epochs[0]?.startedAt ?? '')
  const endMs = cluster?.state === 'archived' || cluster?.state === 'stopped' ? Date.parse(cluster.since) : nowMs
  // An imported change can be outside the recording, which then says nothing about its metrics.
  return {
    fromMs: Math.max(atMs - AROUND_MS, startMs <= atMs ? Math.min(startMs, atMs - MARGIN_MS) : 0),
    toMs: Math.min(atMs + AROUND_MS, Math.max(endMs >= atMs ? endMs : nowMs, atMs + MARGIN_MS)),
  }
}
