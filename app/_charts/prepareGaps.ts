import type { Cluster } from '@/lib/contract'
import { gapsWithin } from '@/lib/contract/plain'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { noDataSince } from '@/lib/format/clusterHealth'
import { recordedSince } from '@/lib/format/clusterStatus'
import { serverNowMs } from '../_client/serverClock'
import type { ChartGap } from './prepareSeries'

const isOfWorkloads = (keyPrefix: string) =>
  /\/(pods|deployments|statefulsets|daemonsets|replicasets|jobs)\//.test(keyPrefix)

/**
 * Returns the parts of a span that history does not cover: recorded gaps, the time before recording began, and the time
 * since it stopped. A gap extends from the last revision before it to the first one after it. A gap of single
 * resources counts only if `concerns` accepts one of its key prefixes, so that it does not blank unrelated charts.
 */
export function historyGaps(
  cluster: Cluster | undefined,
  span: TimeSpan,
  concerns = isOfWorkloads,
): readonly ChartGap[] {
  if (cluster === undefined) return []
  const declared = gapsWithin(cluster).flatMap((gap): ChartGap[] => {
    if (gap.keyPrefixes?.some(concerns) === false) return []
    const fromMs = gap.from === null ? span.fromMs : Date.parse(gap.from)
    const toMs = gap.to === null ? Math.max(Date.parse(gap.at), fromMs) : Date.parse(gap.to)
    if (toMs <= span.fromMs || fromMs >= span.toMs || toMs <= fromMs) return []
    return [{ fromMs, toMs, reason: gap.reason }]
  })
  const allGaps = [...declared, ...gapBeforeHistory(cluster, span), ...openGap(cluster, span)]
  return allGaps.sort((a, b) => a.fromMs - b.fromMs)
}

/**
 * If the cluster is archived, stopped or reconnecting, returns a gap from the end of its recording to the end of the
 * span. Unless the cluster is archived, the gap may still be backfilled.
 */
function openGap(cluster: Cluster, span: TimeSpan): readonly ChartGap[] {
  // After sleep or a restart, the state begins much later than the recording ended.
  const knownUntil = cluster.state === 'archived' ? undefined : cluster.freshness?.keys?.asOf
  const fromMs = Math.max(span.fromMs, Date.parse(knownUntil ?? cluster.since))
  if (fromMs >= span.toMs) return []
  if (cluster.state === 'archived') {
    const boundaryMs = Date.parse(cluster.since)
    const reason = `The archive ends ${boundaryMs < span.fromMs ? 'before this range' : 'here'}`
    return [{ fromMs, toMs: span.toMs, reason, kind: 'before', boundaryMs }]
  }
  if (cluster.state !== 'reconnecting' && cluster.state !== 'stopped') return []
  const reason = noDataSince(cluster, serverNowMs()) ?? `Not recorded yet: ${cluster.error ?? cluster.state}`
  return [{ fromMs, toMs: span.toMs, reason }]
}

function gapBeforeHistory(cluster: Cluster, span: TimeSpan): readonly ChartGap[] {
  const since = recordedSince(cluster)
  if (since === null) return []
  const firstMs = Date.parse(since)
  if (firstMs <= span.fromMs) return []
  return [gapBeforeStart(span, firstMs, cluster.epoch > 1 ? `Epoch ${cluster.epoch} begins` : undefined)]
}

/** Returns the part of a span that precedes the start of the recording. */
export function gapBeforeStart({ fromMs, toMs }: TimeSpan, startMs: number, event = 'Recording starts'): ChartGap {
  if (startMs <= toMs) return { fromMs, toMs: startMs, reason: `${event} here`, kind: 'before' }
  return { fromMs, toMs, reason: `${event} after this range`, kind: 'before', boundaryMs: startMs }
}
