import { expect, it } from 'vitest'
import { prepareLines } from '@/app/_charts/prepareLines'
import { prepareRows } from '@/app/_charts/prepareSeries'
import { timeScale } from '@/app/_charts/xScale'
import { leaderSummary, withShares } from '@/app/_screens/overview/prepareSummaries'
import { ratesOfCounts } from '@/lib/format/countRates'

const span = { fromMs: 100_000, toMs: 200_000 }
const iso = (ms: number) => new Date(ms).toISOString()

it('names the largest writer with its share of all changes, and none without changes', () => {
  const parts = [
    { name: 'leases', total: 1200 },
    { name: 'other, 7', total: 2800, isOther: true },
  ]
  expect(withShares(parts).summary).toBe('Most written in this range: leases, 30% of 4,000 recorded changes')
  expect(withShares([{ name: 'leases', total: 0 }])).toEqual({ stack: [], summary: undefined })
})

it("draws etcd's rate over the stack without adding it to the stack", () => {
  const seriesOf = (value: number, rest = {}) => ({ id: `${value}`, points: [[150_000, value]], ...rest })
  const series = [seriesOf(4, { isOverlay: true }), seriesOf(1), seriesOf(2)]
  const { lines } = prepareLines(series, {
    kind: 'stacked',
    unit: '1/s',
    scale: timeScale(span),
    gaps: [],
    widthPx: 100,
  })
  expect(lines.map(({ points }) => points[0].y)).toEqual([4, [0, 1], [1, 3]])
})

it('draws a steady rate as steady up to the last record, and nothing after it', () => {
  // Two changes per second for 15 seconds, as counts per ten seconds.
  const counts = [0, 1, 2].map((step) => [step * 10_000, 20 - 10 * step])
  const partialBuckets = [
    [10_000, 5_000],
    [20_000, 0],
  ]
  const points = ratesOfCounts({ stepMs: 10_000, partialBuckets }, counts)
  const gaps = [{ fromMs: 15_000, toMs: 30_000, reason: 'Not recorded yet' }]
  const rows = prepareRows([{ points }], timeScale({ fromMs: 0, toMs: 30_000 }), { stepMs: 10_000, gaps })
  expect(rows.map(({ ms, values }) => [ms, ...values])).toEqual([
    [0, 2],
    [5_000, 2],
    [12_500, 2],
    [15_000, 2],
    [22_500, null],
  ])
})

it('counts only the leader changes of the range, and does not say "none" about an unobserved range', () => {
  const changeAt = (ms: number) => ({ at: iso(ms), classification: 'unplanned', fromName: 'a', toName: 'b' })
  const leading = [{ memberId: 'a', name: 'a', state: 'leader', term: '2', from: iso(0), to: iso(300_000) }]
  const summary = (changes, states) => leaderSummary(changes, states, span, 400_000)
  expect(summary([changeAt(150_000), changeAt(300_000)], leading)).toMatch(/^1 unplanned in this range. Last: a to b/)
  expect(summary([changeAt(300_000)], leading)).toMatch(/^None observed in this range. a was already the leader/)
  expect(summary([], [])).toMatch(/^Unknown/)
})

it('says that the leader is lost, unless another was seen afterwards or the range ends before', () => {
  const state = (name: string, role: string, fromMs: number, toMs: number) => ({
    memberId: name,
    name,
    state: role,
    term: '2',
    from: iso(fromMs),
    to: iso(toMs),
  })
  const lost = [state('a', 'leader', 0, 150_000), state('b', 'no-leader', 151_000, 170_000)]
  const summary = (states, toMs = span.toMs) => leaderSummary([], states, { ...span, toMs }, 400_000)
  expect(summary(lost)).toMatch(/^No leader was seen after \d\d:\d\d:30\. /)
  expect(summary([...lost, state('b', 'leader', 170_000, 200_000)])).not.toContain('No leader')
  expect(summary(lost, 140_000)).not.toContain('No leader')
})

it('does not round the share of the largest writer up to all', () => {
  const { stack } = withShares([
    { name: 'events', total: 999 },
    { name: 'deployments', total: 1 },
  ])
  expect(stack.map(({ note }) => note)).toEqual(['> 99%', '< 1%'])
})
