import { formatMetric } from '../_client/format'
import { toCsv } from '../_ui/table'
import type { ChartSeries } from './prepareSeries'

/** A chart's data as rows, for the clipboard and the table dialog. */
export interface ChartTable {
  readonly heads: readonly string[]
  /** A cell is null if nothing was measured. */
  readonly rows: readonly (readonly (string | number | null)[])[]
}

const isoOf = (ms: number) => new Date(ms).toISOString()

/** Builds one row per timestamp and one column per series. */
export function seriesTable(series: readonly Pick<ChartSeries, 'name' | 'points'>[]): ChartTable {
  const times = [...new Set(series.flatMap(({ points }) => points.map(([ms]) => ms)))].sort((a, b) => a - b)
  const values = series.map(({ points }) => new Map(points))
  return {
    heads: ['time', ...series.map(({ name }) => name)],
    rows: times.map((ms) => [isoOf(ms), ...values.map((points) => points.get(ms) ?? null)]),
  }
}

export function tableCsv({ heads, rows }: ChartTable): string {
  return toCsv(
    rows,
    heads.map((head, column) => ({ head, text: (row) => String(row[column] ?? '') })),
  )
}

export function tableJson({ heads, rows }: ChartTable): string {
  const records = rows.map((row) => Object.fromEntries(heads.map((head, column) => [head, row[column] ?? null])))
  return JSON.stringify(records, null, 2)
}

/** Summarizes each series for screen readers with its latest value and range, such as "etcd-1: 4 ms, 1 ms to 12 ms". */
export function describeSeries(series: readonly Pick<ChartSeries, 'name' | 'points'>[], unit: string): string {
  const summaries = series.map(({ name, points }) => {
    const values = points.flatMap(([, value]) => (value === null ? [] : [value]))
    const last = values.at(-1)
    if (last === undefined) return `${name}: no data`
    const low = values.reduce((a, b) => Math.min(a, b))
    const high = values.reduce((a, b) => Math.max(a, b))
    const range = low === high ? '' : `, ${formatMetric(low, unit)} to ${formatMetric(high, unit)}`
    return `${name}: ${formatMetric(last, unit)}${range}`
  })
  return summaries.join('; ')
}
