import { expect, test } from 'vitest'
import { quotaHoursLeft } from '@/lib/alerts/evaluation/states/quotaState'
import { SampleSeries } from '@/lib/alerts/evaluation/view'
import { forecastOf, growthOf, quotaForecast } from '@/lib/history/members/quota'
import { clusterRow, emptyRecord, fakeReader } from '../../support/fakes/fakeReader'

const minute = 60_000
const mib = 1024 * 1024
/** One size sample per minute for four hours. */
const sizes = (at: (minutes: number) => number) =>
  Array.from({ length: 241 }, (_, i) => [i * minute, at(i) * mib] as const)

test.each([
  ['that grows', (m: number) => 100 + m, true],
  ['that grows in steps of 16 MiB, as the file does', (m: number) => 100 + Math.floor(m / 40) * 16, true],
  ['that stopped growing half an hour ago', (m: number) => 100 + Math.min(m, 210) * 5, false],
  ['of constant size', () => 100, false],
])('detects whether there is growth in a database %s', (_what, at, grows) => {
  const growth = growthOf(sizes(at))
  expect((growth?.bytesPerMs ?? 0) > 0).toBe(grows)
})

const quota = 2048 * mib
const forecastAfter = (minutes: number, at: (minutes: number) => number) =>
  forecastOf(sizes(at).slice(0, minutes + 1), quota, minutes * minute)

test('does not extrapolate the first minutes of a cluster to days', () => {
  const setUp = (m: number) => 1 + Math.min(m, 15) * 0.45 + m * 0.045
  expect(forecastAfter(22, setUp)).toEqual({ bytesPerMs: null, fullAtMs: null })
  // After four hours, only the steady 0.045 MiB per minute counts.
  expect(forecastAfter(240, setUp).fullAtMs).toBeCloseTo(((2048 - 1 - 15 * 0.45) / 0.045) * minute, -3)
})

test('forecasts after ten minutes if the quota is an hour away', () => {
  expect(forecastAfter(10, (m) => 1348 + 10 * m).fullAtMs).toBe(70 * minute)
})

/** Each member has its file size and its space in use, in MiB by minute. It reports nothing while they are NaN. */
function forecastFor(...members: { size: (minutes: number) => number; inUse: (minutes: number) => number }[]) {
  const series = async (_cluster, { metric }) =>
    members.map((member, index) => ({
      labels: { member: `m${index}` },
      points: sizes(metric.includes('in_use') ? member.inUse : member.size).filter(
        ([at, bytes]) => at >= 225 * minute && bytes > 0,
      ),
    }))
  return quotaForecast({ ...fakeReader(emptyRecord()), series }, clusterRow(), 16 * mib, 240 * minute)
}

test('forecasts nothing for a member that returns with a large file of free pages', async () => {
  const returned = { size: (m: number) => (m < 229 ? 1 : m < 236 ? Number.NaN : 15.5), inUse: () => 0.9 }
  expect(await forecastFor(returned, { size: () => 1, inUse: () => 0.9 })).toMatchObject({ fullAt: null })
})

test.each([
  ['that is in use', (m: number) => (m - 220) / 2],
  ['although most of it is free', () => 1],
])('follows the growing file of one member %s, beside a larger one', async (_, inUse) => {
  const { fullAt } = await forecastFor({ size: () => 14, inUse: () => 1 }, { size: (m) => (m - 220) / 2, inUse })
  expect(Date.parse(fullAt)).toBe(252 * minute)
})

test.each([
  [0.9, 0],
  [15, 1],
])('gives the alert rule the same forecast after one rise to 15.5 MiB, with %d MiB in use', async (inUse, count) => {
  const values = {
    in_use_in_bytes: () => inUse,
    size_in_bytes: (m: number) => (m < 236 ? 1 : 15.5),
    backend_bytes: () => 16,
  }
  function series(metric: string) {
    const found = new SampleSeries({ member_id: 'a' }, 'gauge')
    const [, valueAt] = Object.entries(values).find(([end]) => metric.endsWith(end)) ?? []
    if (valueAt === undefined) return []
    for (const [atMs, value] of sizes(valueAt).slice(225)) found.push({ atMs, value })
    return [found]
  }
  const evaluate = await quotaHoursLeft.read(fakeReader(emptyRecord()), { name: 'none' }, { toMs: 240 * minute })
  expect(evaluate({ nowMs: 240 * minute, series })).toHaveLength(count)
})
