import { expect, it, onTestFinished } from 'vitest'
import { stateTable } from '@/lib/alerts/evaluation/states/stateTable'
import { renderQuotes } from '@/lib/alerts/quotes/renderQuotes'
import { alertTexts } from '@/lib/alerts/rules/alertTexts'
import { alertRuleInput, profile } from '@/lib/contract'
import { seededRandom } from '../../support/generators/seededRandom'
import { eventsOf, recordPlain, startMs } from '../../support/history/plainHistory'

async function recordedReports(type: string, generations: readonly number[], lateWrites = 0) {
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
  return { scope, cluster }
}

/** Each write takes one second, so the expected duration is the number of writes since the sides began to differ. */
async function secondsAfter(type: string, generations: readonly number[], lateWrites = 0) {
  const { scope, cluster } = await recordedReports(type, generations, lateWrites)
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

it.each(['status', 'heartbeat'].flatMap((type) => [1, 2, 3].map((seed) => [type, seed])))(
  'backtests the differences that a %s key has reported (seed %i)',
  async (type, seed) => {
    const random = seededRandom(seed)
    const stepMs = 10_000
    const generations = Array.from({ length: 12 }, (_, run) =>
      repeated(1 + (run % 2), 10 + Math.floor(random() * 90)),
    ).flat()
    const { scope, cluster } = await recordedReports(type, generations)
    const skipped = 150
    const fromMs = startMs + (2 + skipped) * 1000
    const range = { fromMs, toMs: scope.nowMs, windowMs: 900_000, stepMs, isNow: false }
    const read = await stateTable['application-unconverged-seconds'].read(scope.reader, cluster, range)
    for (let index = skipped; index < generations.length; index += stepMs / 1000) {
      const seconds = index - generations.lastIndexOf(1, index) - 1
      const measured = read({ nowMs: startMs + (2 + index) * 1000 }).map(({ value }) => value)
      expect(measured, `write ${index}`).toEqual(generations[index] === 1 ? [] : [seconds])
    }
  },
)

it('does not join short differences that recur at each evaluation of a backtest', async () => {
  const period = [...repeated(2, 20), ...repeated(1, 40)]
  const { scope, cluster } = await recordedReports('heartbeat', Array.from({ length: 20 }, () => period).flat())
  const fromMs = startMs + 12_000
  const range = { fromMs, toMs: scope.nowMs, windowMs: 900_000, stepMs: 60_000, isNow: false }
  const read = await stateTable['application-unconverged-seconds'].read(scope.reader, cluster, range)
  const seconds = Array.from({ length: 20 }, (_, step) => read({ nowMs: fromMs + step * 60_000 })[0].value)
  expect(Math.max(...seconds)).toBeLessThan(180)
})

it("names the failed check in the alert of a user's rule, unless the rule has its own description", async () => {
  const { scope, cluster } = await recordedReports('status', [2])
  const { nowMs, reader } = scope
  const measure = { kind: 'state', state: 'application-unconverged-seconds' } as const
  const read = await stateTable[measure.state].read(reader, cluster, {
    fromMs: nowMs,
    toMs: nowMs,
    windowMs: 900_000,
    isNow: true,
  })
  const [measured] = read({ nowMs })
  async function descriptionWith(annotations: object) {
    const thresholds = [{ severity: 'warning', value: 0 }]
    const rule = alertRuleInput.parse({ name: 'Differs', measure, comparison: '>', thresholds, annotations })
    const texts = alertTexts(rule, 'plain', { ...measured, threshold: 0, severity: 'warning' }, 'seconds')
    const text = texts.wordings?.description ?? [texts.annotations.description]
    return (await renderQuotes({ reader, nowMs, withValues: true }, cluster, [text]))(text)
  }
  expect(await descriptionWith({})).toBe('Generation: 2 (desired: 1)')
  expect(await descriptionWith({ description: 'Call billing.' })).toBe('Call billing.')
})
