import type { IncidentDetail } from '../contract'
import { timeOf } from '../core/time/instant'
import { hullOf, type TimeSpan } from '../core/time/timeSpan'
import type { ClusterRef } from '../store/store'
import type { AnalysisScope } from './analysisCache'
import { SampleGrid, stepMs } from './timeline/sampleGrid'
import { type Signal, signals } from './timeline/signals'
import { baselineMs, meanOf, readTimeline } from './timeline/timeline'

/**
 * Compares each member before and during an incident. The baseline is whatever was recorded before it, however short.
 * Means are compared, because a peak cannot show that a starved member used less CPU time.
 */

const rows: readonly (readonly [Signal, 'avg' | 'rate'])[] = [
  ['readLatency', 'avg'],
  ['statusLatency', 'avg'],
  ['fsync', 'avg'],
  ['commit', 'avg'],
  ['roundTrip', 'avg'],
  ['cpu', 'rate'],
  ['memory', 'avg'],
  ['pendingProposals', 'avg'],
  ['puts', 'rate'],
  ['bytesIn', 'rate'],
  ['bytesOut', 'rate'],
  ['watchers', 'avg'],
]
/** Only the beginning of a long incident is compared. */
const maxComparedMs = 3_600_000
/** etcd reports round trips only this often. */
const roundTripLagMs = 30_000

const orNull = (value: number) => (Number.isNaN(value) ? null : value)

export async function comparisonOf(
  { reader, nowMs }: AnalysisScope,
  cluster: ClusterRef,
  { fromMs, toMs }: TimeSpan,
): Promise<Pick<IncidentDetail, 'baseline' | 'comparison'>> {
  const during = { fromMs, toMs: Math.min(Math.max(toMs, fromMs + stepMs), fromMs + maxComparedMs) }
  const reported = { fromMs, toMs: Math.max(during.toMs, fromMs + roundTripLagMs) }
  const grid = new SampleGrid(
    { fromMs: fromMs - baselineMs, toMs: reported.toMs + 60_000 },
    rows.map(([signal]) => signal),
  )
  const timeline = await readTimeline(reader, cluster, grid, nowMs)
  const valuesOf = (signal: Signal, member: string) => {
    if (signal !== 'roundTrip') return [timeline.usual(signal, member, fromMs), timeline.mean(signal, member, during)]
    // Use the round-trip times that the peers measure to this member, because those times rise when the member stalls.
    const peers = timeline.othersThan(member)
    return [
      meanOf(peers.map((peer) => timeline.usual(signal, peer, fromMs, member))),
      meanOf(peers.map((peer) => timeline.mean(signal, peer, reported, member))),
    ]
  }
  const observedMs = Math.max(fromMs - baselineMs, hullOf(timeline.histories.flatMap(({ states }) => states)).fromMs)
  return {
    baseline: observedMs < fromMs - stepMs ? { from: timeOf(observedMs), to: timeOf(fromMs - stepMs) } : null,
    comparison: rows.map(([signal, agg]) => {
      const { metric, label, unit } = signals[signal]
      const members = timeline.members.map((member) => {
        const [before = Number.NaN, now = Number.NaN] = valuesOf(signal, member)
        return { member, before: orNull(before), during: orNull(now) }
      })
      return signal === 'roundTrip'
        ? { label: 'Round trip to the member', unit, metric, agg, by: 'destination', members }
        : { label, unit, metric, agg, by: 'member', members }
    }),
  }
}
