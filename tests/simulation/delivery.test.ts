// @module-tag slow

import { expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { brokenPromises, pagesOf, transcriptOf } from './support/delivery/oracle'
import { runDelivery } from './support/delivery/runDelivery'
import { addCrashes, churn, emptyScenario, flapping, mixedScenario, singleFault } from './support/delivery/scenarios'

/** `SIMULATION_SEED=17` runs one seed, and `17-40` runs a range. */
const [from = '0', to = from] = process.env.SIMULATION_SEED?.split('-') ?? ['0', shortOrLong('39', '999')]
const seeds = Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => Number(from) + i)

it.each(seeds)('delivers news within 75 seconds (seed %i)', async (seed) => {
  const scenario = mixedScenario(seed)
  const run = await runDelivery(scenario)
  expect(brokenPromises(scenario, run), transcriptOf(run)).toEqual([])
})

it.each(seeds)('sends one page for one fault (seed %i)', async (seed) => {
  const run = await runDelivery(singleFault(seed))
  expect([pagesOf(run, 'all').length, pagesOf(run, 'terse').length], transcriptOf(run)).toEqual([1, 1])
})

it('sends churn and the restart loop after an earlier crash, and the oracle notices if they are late', async () => {
  const crashes = [30, 150, 200].map((at) => ({ from: at, to: at + 5, isLeader: true }))
  const scenario = addCrashes(emptyScenario(), 'm1', crashes)
  const run = await runDelivery(scenario)
  expect(brokenPromises(scenario, run), transcriptOf(run)).toEqual([])
  const messages = run.messages.map((one) => (one.channel === 'all' && one.at >= 200 ? { ...one, at: 340 } : one))
  expect(brokenPromises(scenario, { ...run, messages })).toEqual([
    expect.stringContaining('restart-loop'),
    expect.stringContaining(churn),
  ])
})

// The last two numbers are the messages that release 1.3.0 sends for a follower and for a leader.
it.each([
  [30, 5, 2, 6],
  [60, 20, 2, 6],
  [90, 10, 5, 8],
  [120, 10, 5, 8],
  [150, 60, 6, 9],
  [200, 10, 6, 7],
  [240, 200, 2, 4],
  [300, 10, 6, 6],
  [330, 200, 6, 6],
  [400, 10, 18, 28],
  [450, 200, 6, 6],
  [600, 200, 12, 12],
])('sends at most one message more for a crash every %i s that lasts %i s', async (every, down, ...released) => {
  for (const [at, isLeader] of [false, true].entries()) {
    const scenario = flapping(every, down, isLeader)
    const run = await runDelivery(scenario)
    const messages = run.messages.filter(({ channel }) => channel === 'all')
    expect(messages.length, transcriptOf({ ...run, messages })).toBeLessThanOrEqual(released[at] + 1)
    expect(brokenPromises(scenario, run)).toEqual([])
  }
})
