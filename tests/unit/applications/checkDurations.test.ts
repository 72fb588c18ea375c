import { expect, it, onTestFinished } from 'vitest'
import { stateTable } from '@/lib/alerts/evaluation/states/stateTable'
import { profile } from '@/lib/contract'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'

/** Each write takes one second, so the expected duration is the number of writes since the sides began to differ. */
async function secondsAfter(type: string, generations: readonly number[], lateWrites = 0) {
  const billing = profile.parse({
    name: 'billing',
    keys: [
      { key: 'wanted', resource: 'wanted' },
      { key: 'applied', resource: 'applied', type },
    ],
    checks: [{ title: 'Generation', desired: { key: 'wanted' }, actual: { key: 'applied', field: 'generation' } }],
  })
  const reports = [1, ...generations].map((generation, load) => ['/billing/applied', { generation, load }])
  const events = eventsOf([reports[0], ['/billing/wanted', '1'], ...reports.slice(1)])
  const dayLater = (event) => ({ ...event, at: new Date(Date.parse(event.at) + 86_400_000).toISOString() })
  const timed = events.map((event, index) => (index < events.length - lateWrites ? event : dayLater(event)))
  const { scope, cluster, dispose } = await recordPlain(timed, { profiles: [billing] })
  onTestFinished(dispose)
  const { nowMs } = scope
  const range = { fromMs: nowMs, toMs: nowMs, windowMs: 900_000, isNow: true }
  const read = await stateTable['application-unconverged-seconds'].read(scope.reader, cluster, range)
  return read({ nowMs }).map(({ value }) => value)
}

const repeated = (generation: number, count: number) => Array(count).fill(generation)

it.each(['status', 'heartbeat'].flatMap((type) => [1, 5, 40, 300].map((count) => [type, count])))(
  'measures a difference that a %s key has reported %i times',
  async (type, count) => {
    expect(await secondsAfter(type, [...repeated(1, 20), ...repeated(2, count)])).toEqual([count])
  },
)

it.each([12, 13, 14, 15, 20, 30])('does not skip a quiet day without a difference before %i writes', async (count) => {
  expect(await secondsAfter('status', [...repeated(2, 20), 1, ...repeated(2, count)], count)).toEqual([count])
})

it.each(['status', 'heartbeat'])('does not count a difference that has ended in a %s key', async (type) => {
  expect(await secondsAfter(type, [...repeated(2, 100), 1])).toEqual([])
  expect(await secondsAfter(type, [...repeated(2, 100), 1, 2, 2, 2])).toEqual([3])
  expect(await secondsAfter(type, [...repeated(2, 100), ...repeated(1, 60), ...repeated(2, 30)])).toEqual([30])
})
