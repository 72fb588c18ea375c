'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { useMemo } from 'react'
import { Chart } from '@/app/_charts/Chart'
import type { Band, Threshold } from '@/app/_charts/Overlays'
import { type ChartSeries, stepForSpan } from '@/app/_charts/prepareSeries'
import { formatDuration } from '@/app/_client/format'
import { useActivity, useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { queryState } from '@/app/_ui/States'
import type { SeriesResponse } from '@/lib/contract'
import { memberMetrics, ROUND_TRIP_EVERY_MS, ROUND_TRIP_MAX_GAP_MS, warnThresholdSeconds } from './memberMetrics'
import type { NamedMember } from './memberNames'
import { isUnmeasured, maxSeries, memberSeries, ratePerSecond } from './prepareMemberSeries'

interface Bands {
  readonly bands: readonly Band[]
}

const warningThreshold = (seconds: number): readonly Threshold[] => [
  { value: seconds, label: `Warning at ${formatDuration(seconds * 1000)}`, severity: 'warn' },
]
const fsyncThresholds = warningThreshold(warnThresholdSeconds.fsync)
const commitThresholds = warningThreshold(warnThresholdSeconds.commit)
const roundTripThresholds = warningThreshold(warnThresholdSeconds.roundTrip)

export function MetricTracks({
  cluster,
  members,
  bands,
}: Bands & { cluster: string; members: readonly NamedMember[] }) {
  const shared = { cluster, members, bands }
  return (
    <>
      <LatencyTrack
        {...shared}
        title="WAL fsync p99"
        metric={memberMetrics.fsync}
        heightPx={112}
        log
        thresholds={fsyncThresholds}
      />
      <LatencyTrack
        {...shared}
        title="Commit p99"
        metric={memberMetrics.commit}
        heightPx={78}
        thresholds={commitThresholds}
      />
      <LatencyTrack
        {...shared}
        title="Round trip p99 to"
        metric={memberMetrics.roundTrip}
        heightPx={78}
        thresholds={roundTripThresholds}
        everyMs={ROUND_TRIP_EVERY_MS}
        maxGapMs={ROUND_TRIP_MAX_GAP_MS}
      />
      <PendingTrack cluster={cluster} bands={bands} />
    </>
  )
}

/** Queries a metric for the page's time range, at a step that fits the chart width. */
function usePageSeries(cluster: string, metric: string, agg: 'p99' | 'max', everyMs = 0) {
  const { params, span } = useRange()
  // Group round trips by destination, because a stalled member shows up in the times that its peers measure to it.
  const by = metric === memberMetrics.roundTrip ? 'destination' : undefined
  const stepMs = Math.max(everyMs, stepForSpan(span.toMs - span.fromMs))
  return useSeries(cluster, { metric, ...params, stepMs, agg, by })
}

/** Returns the loading, error or empty state that covers the plot, if any. */
function plotState(query: UseQueryResult<SeriesResponse>, series: readonly ChartSeries[], title: string) {
  return queryState(query, {
    plot: true,
    failed: `${title} could not be loaded`,
    isEmpty: isUnmeasured(series),
    empty: { title: 'No data in this range' },
  })
}

interface LatencyTrackProps extends Bands {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  readonly title: string
  readonly metric: string
  readonly heightPx: number
  readonly log?: boolean
  readonly thresholds: readonly Threshold[]
  /** `everyMs` is the metric's sampling interval. Samples up to `maxGapMs` apart are joined by a line. */
  readonly everyMs?: number
  readonly maxGapMs?: number
}

function LatencyTrack({
  cluster,
  members,
  title,
  metric,
  heightPx,
  log = false,
  thresholds,
  bands,
  ...sampled
}: LatencyTrackProps) {
  const { everyMs, maxGapMs } = sampled
  const query = usePageSeries(cluster, metric, 'p99', everyMs)
  const series = useMemo(() => memberSeries(query.data, members, maxGapMs), [query.data, members, maxGapMs])
  return (
    <Chart
      label={`${title} by member${log ? ', logarithmic' : ''}`}
      kind="line"
      stepMs={query.data?.stepMs}
      unit="seconds"
      series={series}
      heightPx={heightPx}
      log={log && !isUnmeasured(series)}
      thresholds={thresholds}
      bands={bands}
      track={{ title }}
      state={plotState(query, series, title)}
    />
  )
}

function PendingTrack({ cluster, bands }: Bands & { cluster: string }) {
  const query = usePageSeries(cluster, memberMetrics.pending, 'max')
  const series = useMemo(() => [maxSeries(query.data, 'cluster', 'highest', 'var(--text-2)')], [query.data])
  const title = 'Proposals pending'
  return (
    <Chart
      label="Proposals pending, the highest of all members"
      kind="area"
      unit="count"
      stepMs={query.data?.stepMs}
      series={series}
      heightPx={52}
      bands={bands}
      track={{ title }}
      state={plotState(query, series, title)}
    />
  )
}

/** Charts recorded changes per second. The chart's gaps are gaps in the history, not in member polling. */
export function ActivityTrack({ cluster, bands }: Bands & { cluster: string }) {
  const { params, span } = useRange()
  const query = useActivity(cluster, {
    metric: 'changes',
    by: 'op',
    ...params,
    stepMs: stepForSpan(span.toMs - span.fromMs),
  })
  const series = useMemo(
    () => [{ id: 'cluster', name: 'cluster', color: 'var(--text-2)', points: ratePerSecond(query.data) }],
    [query.data],
  )
  return (
    <Chart
      label="Recorded changes per second"
      kind="area"
      unit="1/s"
      stepMs={query.data?.stepMs}
      series={series}
      heightPx={52}
      bands={bands}
      track={{ title: 'Changes/s' }}
      state={queryState(query, {
        plot: true,
        failed: 'Changes could not be loaded',
        isEmpty: isUnmeasured(series),
        empty: { title: 'No change in this range' },
      })}
    />
  )
}
