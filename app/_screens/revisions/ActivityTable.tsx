'use client'

import { useChartScope } from '@/app/_charts/ChartScope'
import { useCursor } from '@/app/_charts/cursor'
import { Swatch, useIsolation } from '@/app/_charts/Legend'
import { readingOf } from '@/app/_charts/prepareSeries'
import { formatMetric, formatShare } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { type ActivitySeries, formatBucket, shownBucketMs } from './prepareActivity'

interface ActivityTableProps {
  readonly series: readonly ActivitySeries[]
  readonly unit: string
  readonly stepMs: number
}

/** The chart's legend as a table, in stack order. It shows the bucket at the cursor, or else the newest one. */
export function ActivityTable({ series, unit, stepMs }: ActivityTableProps) {
  const { nowMs } = useRange()
  const { gaps } = useChartScope()
  const cursorMs = useCursor()
  const bucketMs = shownBucketMs(series, cursorMs)
  const rateOf = (row: ActivitySeries) =>
    bucketMs === null ? null : readingOf({ ...row, stepMs }, cursorMs ?? bucketMs, cursorMs === null ? [] : gaps)
  const rates = series.map(rateOf).filter((rate) => rate !== null)
  const total = rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate, 0)
  return (
    <table className="plain-table activity-table" aria-label="Rate and share by series">
      <thead>
        <tr>
          <th scope="col">{bucketMs === null ? 'Series' : formatBucket(bucketMs, stepMs, nowMs)}</th>
          <th scope="col" className="num">
            rate
          </th>
          <th scope="col" className="num">
            share
          </th>
        </tr>
      </thead>
      <tbody>
        {series.toReversed().map((one) => (
          <Row key={one.id} series={one} all={series} unit={unit} value={rateOf(one)} total={total} />
        ))}
      </tbody>
      <tfoot>
        <tr>
          <td>All</td>
          <td className="num">{total === null ? 'No data' : formatMetric(total, unit)}</td>
          <td className="num">{total === null || total === 0 ? '' : '100%'}</td>
        </tr>
      </tfoot>
    </table>
  )
}

interface RowProps {
  readonly series: ActivitySeries
  readonly all: readonly ActivitySeries[]
  readonly unit: string
  readonly value: number | null
  readonly total: number | null
}

function Row({ series, all, unit, value, total }: RowProps) {
  const { isFaded, toggle, only } = useIsolation(all)
  return (
    <tr data-faded={isFaded(series.id)} data-selected={only.includes(series.id)}>
      <td>
        <button
          type="button"
          className="activity-name"
          aria-pressed={only.includes(series.id)}
          title={series.name}
          onClick={(event) => toggle(series.id, event.ctrlKey || event.metaKey)}
        >
          <Swatch color={series.color} box />
          <span>{series.name}</span>
        </button>
      </td>
      <td className="num">{value === null ? <span className="dim">No data</span> : formatMetric(value, unit)}</td>
      <td className="num dim">{value === null || total === null || total === 0 ? '' : formatShare(value / total)}</td>
    </tr>
  )
}
