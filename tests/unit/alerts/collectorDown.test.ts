import { describe, expect, it } from 'vitest'
import { recordingLag, sourceReachable } from '@/lib/alerts/evaluation/states/sampledStates'
import { type MetricView, SampleSeries } from '@/lib/alerts/evaluation/view'

const second = 1_000
const lastMs = 100 * second

/** Returns a view of one metric that the collector writes about itself. The last sample is at `lastMs`. */
function viewAt(nowMs: number, values: readonly number[], everyMs = 5 * second, isOverloaded = false): MetricView {
  const series = new SampleSeries({}, 'gauge')
  for (const [at, value] of values.entries()) {
    series.push({ atMs: lastMs - (values.length - 1 - at) * everyMs, value, spanMs: 0 })
  }
  const seriesOf = (metric: string) => (isOverloaded || metric !== 'etcdscope_collector_overloaded' ? [series] : [])
  return { nowMs, memo: new Map(), series: seriesOf, changes: () => [], state: () => [] }
}

const valuesOf = (state: typeof recordingLag, view: MetricView) => state.at(view, 0).map(({ value }) => value)

describe('recording lag and reachability of a collector that stops reporting', () => {
  it.each([
    ['new', 0, [2], [1]],
    ['15 s old', 15 * second, [2], [1]],
    ['16 s old', 16 * second, [18], [0]],
    ['an hour old', 3_600 * second, [3_602], [0]],
    ['older than the lookback', 7 * 3_600 * second, [], []],
  ])('have the expected values when the last sample is %s', (_what, ageMs, lag, reachable) => {
    expect(valuesOf(recordingLag, viewAt(lastMs + ageMs, [0, 1, 2]))).toEqual(lag)
    expect(valuesOf(sourceReachable, viewAt(lastMs + ageMs, [1, 1, 1]))).toEqual(reachable)
  })

  it("allow three intervals if the collector's interval is long", () => {
    expect(valuesOf(recordingLag, viewAt(lastMs + 170 * second, [0, 0], 60 * second))).toEqual([0])
    expect(valuesOf(recordingLag, viewAt(lastMs + 181 * second, [0, 0], 60 * second))).toEqual([181])
  })

  it('allow a minute if the collector last reported that it is overloaded', () => {
    const overloadedAt = (ageMs: number) => viewAt(lastMs + ageMs, [1, 1], 5 * second, true)
    expect(valuesOf(sourceReachable, overloadedAt(60 * second))).toEqual([1])
    expect(valuesOf(sourceReachable, overloadedAt(61 * second))).toEqual([0])
  })

  it('have no value, instead of zero, if the collector never reported', () => {
    expect(valuesOf(recordingLag, viewAt(lastMs, []))).toEqual([])
  })
})
