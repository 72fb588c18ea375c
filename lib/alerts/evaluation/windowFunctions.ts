import type { WindowFunction } from '../../contract'
import type { StoredSample } from '../../store'
import type { SampleSeries } from './view'

/**
 * Prometheus' range functions over the window (nowMs - windowMs, nowMs]. They return null where Prometheus has no
 * result. etcdscope stores the increases of a counter instead of its totals, which causes two differences. A restart
 * adds nothing, whereas Prometheus adds the new process's total. Extrapolation is not clamped at the counter's zero.
 */

export interface TimeWindow {
  readonly nowMs: number
  readonly windowMs: number
  /** The forecast horizon of predict-linear. */
  readonly aheadMs?: number | undefined
}

export function windowValue(fn: WindowFunction, series: SampleSeries, within: TimeWindow): number | null {
  if (fn === 'rate' || fn === 'increase') {
    const increase = increaseOf(series, within)
    return increase === null ? null : fn === 'rate' ? (increase * 1000) / within.windowMs : increase
  }
  const { rows } = series
  const from = series.firstAfter(within.nowMs - within.windowMs)
  const to = series.firstAfter(within.nowMs)
  if (from >= to) return null
  switch (fn) {
    case 'last':
      return rows[to - 1]?.value ?? null
    case 'count':
      return reduce(rows, from, to, 0, (sum, row) => sum + (row.bucket?.count ?? 1))
    case 'sum':
      return reduce(rows, from, to, 0, (sum, row) => sum + (row.bucket?.sum ?? row.value))
    case 'min':
      return reduce(rows, from, to, Number.NaN, (m, row) => extreme(Math.min, m, row.bucket?.min ?? row.value))
    case 'max':
      return reduce(rows, from, to, Number.NaN, (m, row) => extreme(Math.max, m, row.bucket?.max ?? row.value))
    case 'avg': {
      let [count, sum] = [0, 0]
      for (let index = from; index < to; index++) {
        const row = rows[index]
        count += row?.bucket?.count ?? 1
        sum += row?.bucket?.sum ?? row?.value ?? 0
      }
      return sum / count
    }
    case 'delta':
      return delta(rows, from, to, within)
    case 'deriv': {
      const line = linearRegression(rows, from, to, within.nowMs)
      return line === null ? null : line.slope
    }
    case 'predict-linear': {
      const line = linearRegression(rows, from, to, within.nowMs)
      return line === null ? null : line.atNow + (line.slope * (within.aheadMs ?? 0)) / 1000
    }
  }
}

/** Ignores NaN unless both values are NaN. */
const extreme = (choose: typeof Math.min, a: number, b: number) =>
  Number.isNaN(a) ? b : Number.isNaN(b) ? a : choose(a, b)

function reduce(
  rows: readonly StoredSample[],
  from: number,
  to: number,
  start: number,
  combine: (accumulator: number, row: StoredSample) => number,
): number {
  let accumulator = start
  for (let index = from; index < to; index++) {
    const row = rows[index]
    if (row !== undefined) accumulator = combine(accumulator, row)
  }
  return accumulator
}

export interface Spans {
  /** [from, to) are the rows whose increase lies entirely within the window. */
  readonly from: number
  readonly to: number
  /** The factor that extrapolates the sum of the increases to the whole window. */
  readonly factor: number
}

/**
 * Selects the increases within the window and computes their extrapolation factor. One stored row corresponds to the
 * increase between two Prometheus samples, so it only counts if its span starts inside the window.
 */
export function spansWithin(series: SampleSeries, { nowMs, windowMs }: TimeWindow): Spans | null {
  const { rows } = series
  const startMs = nowMs - windowMs
  let from = series.firstAfter(startMs)
  const to = series.firstAfter(nowMs)
  while (from < to && spanStartMs(rows[from]) <= startMs) from += 1
  const first = rows[from]
  const last = rows[to - 1]
  if (from >= to || first === undefined || last === undefined) return null
  const firstMs = spanStartMs(first)
  return { from, to, factor: extrapolation(firstMs, last.atMs, to - from, { nowMs, windowMs }) }
}

function spanStartMs(row: StoredSample | undefined): number {
  return row === undefined ? Number.POSITIVE_INFINITY : row.atMs - row.spanMs
}

/**
 * Computes Prometheus' extrapolation factor, or 0 if the samples cover no time. Each end of the sampled span is
 * extended to the window's edge if that is less than 1.1 sample intervals away, and otherwise by half an interval.
 * `sinceZeroMs` is how long before the first sample a counter was zero. The start is extended by no more than that.
 */
export function extrapolation(
  firstMs: number,
  lastMs: number,
  intervals: number,
  { nowMs, windowMs }: TimeWindow,
  sinceZeroMs = Number.POSITIVE_INFINITY,
): number {
  const measuredMs = lastMs - firstMs
  if (measuredMs <= 0 || intervals === 0) return 0
  const intervalMs = measuredMs / intervals
  const beforeMs = extensionMs(Math.min(sinceZeroMs, firstMs - (nowMs - windowMs)), intervalMs)
  return (measuredMs + beforeMs + extensionMs(nowMs - lastMs, intervalMs)) / measuredMs
}

const extensionMs = (gapMs: number, intervalMs: number) => (gapMs >= intervalMs * 1.1 ? intervalMs / 2 : gapMs)

function increaseOf(series: SampleSeries, within: TimeWindow): number | null {
  const spans = spansWithin(series, within)
  if (spans === null) return null
  return series.sum(spans.from, spans.to) * spans.factor
}

function delta(rows: readonly StoredSample[], from: number, to: number, within: TimeWindow): number | null {
  const first = rows[from]
  const last = rows[to - 1]
  if (first === undefined || last === undefined || to - from < 2) return null
  return (last.value - first.value) * extrapolation(first.atMs, last.atMs, to - from - 1, within)
}

/** Fits a line by least squares. Returns its slope per second and its value now, or null for fewer than two samples. */
function linearRegression(rows: readonly StoredSample[], from: number, to: number, nowMs: number) {
  const count = to - from
  if (count < 2) return null
  let [sumX, sumY, sumXX, sumXY] = [0, 0, 0, 0]
  // Values are taken relative to the first one, to preserve precision for large sizes.
  const origin = rows[from]?.value ?? 0
  for (let index = from; index < to; index++) {
    const row = rows[index]
    if (row === undefined) continue
    const x = (row.atMs - nowMs) / 1000
    const y = row.value - origin
    sumX += x
    sumY += y
    sumXX += x * x
    sumXY += x * y
  }
  const variance = sumXX - (sumX * sumX) / count
  const slope = variance === 0 ? 0 : (sumXY - (sumX * sumY) / count) / variance
  return { slope, atNow: origin + sumY / count - (slope * sumX) / count }
}
