'use client'

import { useMemo } from 'react'
import { Chart, type ChartProps } from '@/app/_charts/Chart'
import { type ChartSeries, seriesAppearance, stepForSpan } from '@/app/_charts/prepareSeries'
import { formatCount } from '@/app/_client/format'
import { useSeries } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { queryState } from '@/app/_ui/States'
import { apiServerScrapeMs, maxLoadSeries, type SeriesResponse } from '@/lib/contract/plain'
import { bridgeShortGaps, isUnmeasured } from '../members/prepareMemberSeries'
import type { MetricQuery } from '../metrics/metricPanels'

const MAX_LINES = maxLoadSeries

interface StorageChartProps extends Pick<ChartProps, 'label' | 'track' | 'onPick'> {
  readonly cluster: string
  readonly query: MetricQuery
  /** Merges all series into one line with this name. */
  readonly mergedAs?: string
}

/** Charts a metric of the API server, with one line per operation or resource. */
export function StorageChart({ cluster, query, mergedAs, ...chart }: StorageChartProps) {
  const { params, span } = useRange()
  const stepMs = Math.max(apiServerScrapeMs / 2, stepForSpan(span.toMs - span.fromMs))
  const result = useSeries(cluster, { ...query, by: mergedAs === undefined ? undefined : 'member', ...params, stepMs })
  const series = useMemo(() => largestSeries(result.data, mergedAs), [result.data, mergedAs])
  const total = result.data?.series.length ?? 0
  return (
    <>
      <Chart
        {...chart}
        kind="line"
        stepMs={result.data?.stepMs}
        unit={result.data?.unit ?? ''}
        series={series}
        heightPx={130}
        state={queryState(result, {
          plot: true,
          failed: 'The metric could not be loaded',
          isEmpty: isUnmeasured(series),
          empty: { title: 'No data in this range' },
        })}
      />
      {total > MAX_LINES && (
        <p className="dim mt-1 text-xs">
          Showing the {MAX_LINES} largest of {formatCount(total)} series.
        </p>
      )}
    </>
  )
}

/** Keeps the series with the highest peaks. They stay in the order of their names, so that their colours are stable. */
function largestSeries({ series = [] }: Partial<SeriesResponse> = {}, mergedAs = ''): ChartSeries[] {
  const peakOf = ({ points }: SeriesResponse['series'][number]) => Math.max(...points.map(([, value]) => value ?? 0))
  const largest = series.toSorted((a, b) => peakOf(b) - peakOf(a)).slice(0, MAX_LINES)
  return series
    .filter((one) => largest.includes(one))
    .map(({ labels, points }, index) => {
      const name = Object.values(labels).join(' ') || mergedAs
      return { id: name, name, points: bridgeShortGaps(points, 4 * apiServerScrapeMs), ...seriesAppearance(index) }
    })
}
