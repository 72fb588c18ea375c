import type { SeriesResponse } from '../contract'
import { listedName } from '../core/cluster/memberName'
import { timeOf } from '../core/time/instant'
import { hullOf, intersect, type TimeSpan } from '../core/time/timeSpan'
import { incidentChartSpan } from '../format/incident'
import type { ClusterRef, IncidentMetrics } from '../store'
import type { AnalysisScope } from './analyzer'
import { changedSeries } from './evidence/changedSeries'
import { SampleGrid, stepMs } from './timeline/sampleGrid'
import { type Signal, signals } from './timeline/signals'
import { baselineMs, highest, meanOf, readTimeline, type Timeline } from './timeline/timeline'

/**
 * Compares each member before and during an incident. The baseline is whatever was recorded before it, however short.
 * Means are compared, because a peak cannot show that a starved member used less CPU time.
 */

/** The metrics whose charts are copied into the incident. */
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
/** The charts of a longer incident are kept at full resolution only for this time. */
export const maxChartedMs = 3 * 3_600_000
/** etcd reports round trips only this often. */
const roundTripLagMs = 30_000

function keyChartOf(signal: Signal, agg: 'avg' | 'rate') {
  const { metric, label, unit } = signals[signal]
  return signal === 'roundTrip'
    ? ({ label: 'Round trip to the member', unit, metric, agg, by: 'destination' } as const)
    : ({ label, unit, metric, agg, by: 'member' } as const)
}

export const keyCharts = rows.map(([signal, agg]) => keyChartOf(signal, agg))

const orNull = (value: number) => (Number.isNaN(value) ? null : value)

export async function comparisonOf(
  { reader, nowMs }: AnalysisScope,
  cluster: ClusterRef,
  { fromMs, toMs }: TimeSpan,
): Promise<IncidentMetrics> {
  const during = { fromMs, toMs: Math.min(Math.max(toMs, fromMs + stepMs), fromMs + maxComparedMs) }
  const reported = { fromMs, toMs: Math.max(during.toMs, fromMs + roundTripLagMs) }
  const whole = incidentChartSpan({ from: timeOf(fromMs), to: timeOf(toMs) }, nowMs)
  const charted = intersect(whole, { fromMs: fromMs - baselineMs, toMs: fromMs + maxChartedMs })
  const grid = new SampleGrid(
    { fromMs: fromMs - baselineMs, toMs: Math.max(reported.toMs, charted.toMs) + 60_000 },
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
    changedSeries: (await changedSeries(reader, cluster, during)).items,
    charts: {
      from: timeOf(charted.fromMs),
      to: timeOf(charted.toMs),
      items: rows.map(([signal]) => chartOf(timeline, signal, charted)),
    },
    comparison: rows.map(([signal, agg]) => ({
      ...keyChartOf(signal, agg),
      members: timeline.members.map((member) => {
        const [before = Number.NaN, now = Number.NaN] = valuesOf(signal, member)
        return { member, before: orNull(before), during: orNull(now) }
      }),
    })),
  }
}

function chartOf(timeline: Timeline, signal: Signal, { fromMs, toMs }: TimeSpan): SeriesResponse {
  const steps = Array.from({ length: timeline.length }, (_, step) => step).filter(
    (step) => timeline.timeOf(step + 1) > fromMs && timeline.timeOf(step + 1) <= toMs,
  )
  const valueAt = (member: string, step: number) =>
    signal === 'roundTrip'
      ? highest(timeline.othersThan(member).map((peer) => timeline.at(signal, peer, step, member)))
      : timeline.at(signal, member, step)
  const series = timeline.histories.map(({ name, memberId }) => ({
    labels: { member: listedName(name, memberId), member_id: memberId },
    points: steps.map((step): [number, number | null] => [
      timeline.timeOf(step + 1),
      orNull(Number(valueAt(name, step).toPrecision(5))),
    ]),
  }))
  return { metric: signals[signal].metric, unit: signals[signal].unit, stepMs, series }
}
