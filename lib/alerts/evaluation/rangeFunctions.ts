import type { RangeCall } from '../../promql/expression'
import type { SampleSeries } from './view'
import { extrapolation, windowValue } from './windowFunctions'

/** PromQL's range functions on samples that are plain values: gauges, totals of counters and results of subqueries. */

export function rangeValue({ fn, windowMs, parameter = 0 }: RangeCall, series: SampleSeries, nowMs: number) {
  const within = { nowMs, windowMs }
  const rows = () => series.rows.slice(series.firstAfter(nowMs - windowMs), series.firstAfter(nowMs))
  const ofValues = (compute: (values: number[]) => number) => {
    const values = rows().map(({ value }) => value)
    return values.length === 0 ? null : compute(values)
  }
  const countSteps = (counts: (before: number, after: number) => boolean) =>
    ofValues((values) => values.slice(1).filter((value, index) => counts(values[index] ?? value, value)).length)
  switch (fn) {
    case 'rate':
    case 'increase': {
      const samples = rows()
      const [first, last] = [samples[0], samples.at(-1)]
      if (first === undefined || last === undefined || first === last) return null
      // A decrease means that the counter was reset to 0, so add back the value that it had before the reset.
      const lost = samples.map(({ value }, index) => (value > (samples[index + 1]?.value ?? value) ? value : 0))
      const increase = lost.reduce((sum, value) => sum + value, last.value - first.value)
      const sinceZeroMs =
        increase > 0 && first.value >= 0 ? ((last.atMs - first.atMs) * first.value) / increase : undefined
      const factor = extrapolation(first.atMs, last.atMs, samples.length - 1, within, sinceZeroMs)
      return (increase * factor) / (fn === 'rate' ? windowMs / 1000 : 1)
    }
    case 'irate':
    case 'idelta': {
      const [before, last] = rows().slice(-2)
      if (before === undefined || last === undefined) return null
      if (fn === 'idelta') return last.value - before.value
      return (last.value < before.value ? last.value : last.value - before.value) / ((last.atMs - before.atMs) / 1000)
    }
    case 'changes':
      return countSteps((before, after) => before !== after && !(Number.isNaN(before) && Number.isNaN(after)))
    case 'resets':
      return countSteps((before, after) => after < before)
    case 'present':
      return ofValues(() => 1)
    case 'quantile':
      return ofValues((values) => quantileOfValues(parameter, values))
    case 'stdvar':
      return ofValues(variance)
    case 'stddev':
      return ofValues((values) => Math.sqrt(variance(values)))
    default:
      return windowValue(fn, series, { ...within, aheadMs: parameter * 1000 })
  }
}

/** Interpolates between the two nearest values. NaN sorts first. */
export function quantileOfValues(quantile: number, values: readonly number[]): number {
  if (quantile < 0 || quantile > 1) return Math.sign(quantile) * Number.POSITIVE_INFINITY
  const sorted = [...values.filter(Number.isNaN), ...values.filter((one) => !Number.isNaN(one)).sort((a, b) => a - b)]
  const rank = quantile * (sorted.length - 1)
  const lower = sorted[Math.floor(rank)] ?? Number.NaN
  const upper = sorted[Math.floor(rank) + 1] ?? lower
  return lower * (1 - (rank % 1)) + upper * (rank % 1)
}

/** Uses Welford's method, which gives exactly 0 for equal values. */
export function variance(values: readonly number[]): number {
  let [mean, squares] = [0, 0]
  for (const [index, value] of values.entries()) {
    const distance = value - mean
    mean += distance / (index + 1)
    squares += distance * (value - mean)
  }
  return squares / values.length
}
