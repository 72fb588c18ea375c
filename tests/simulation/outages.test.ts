// @module-tag slow

import { expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { chatMessages, transcriptOf } from './support/outages/messages'
import { violationsOf } from './support/outages/oracle'
import { runOutages } from './support/outages/runOutages'
import { namesOf, scheduleOf, undisturbed } from './support/outages/schedule'

/** `SIMULATION_SEED=17` runs one seed, and `17-40` runs a range. */
const [from = '0', to = from] = process.env.SIMULATION_SEED?.split('-') ?? shortOrLong(['12'], ['0', '59'])
const seeds = Array.from({ length: Number(to) - Number(from) + 1 }, (_, index) => Number(from) + index)

it.each(seeds)('every message is true (seed %i)', async (seed) => {
  const run = await runOutages(scheduleOf(seed), seed)
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
})

it('pages once for a member that stays down while etcdscope restarts, and says that the page is late', async () => {
  const crash = undisturbed(namesOf(3), [{ kind: 'crash', member: 'm0', from: 40, to: 230 }])
  const run = await runOutages({ ...crash, restarts: [{ from: 80, to: 160 }], receiverOutages: [{ from: 0, to: 200 }] })
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  expect(chatMessages(run.requests)[0].text).toMatch(/^Delayed: This message is 2 min old\. Its alert still fires\./m)
})

it('reports the repair of the quota as an update while a member is still down', async () => {
  const run = await runOutages(
    undisturbed(namesOf(3), [
      { kind: 'crash', member: 'm2', from: 40, to: 260 },
      { kind: 'quota', member: null, from: 70, to: 150 },
    ]),
  )
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  expect(
    chatMessages(run.requests).map(({ title }) => title),
    transcriptOf(run),
  ).toEqual([
    '[critical] prod: Database quota exceeded',
    '[UPDATE] prod: Writes work again. m2 is still down.',
    expect.stringMatching(/^\[RESOLVED\] prod: m2 down/),
  ])
  const [page, , resolution] = chatMessages(run.requests)
  expect(resolution.at - page.at, 'the update delays the resolution').toBeLessThan(300)
})

it('pages once for a partition, and sends no update just before the page about a second fault', async () => {
  const run = await runOutages(
    undisturbed(namesOf(3), [
      { kind: 'partition', member: 'm2', from: 40, to: 200 },
      { kind: 'quota', member: null, from: 130, to: 260 },
    ]),
  )
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  expect(
    chatMessages(run.requests).map(({ title }) => title),
    transcriptOf(run),
  ).toEqual([
    expect.stringMatching(/^\[warning\] prod: m2 has no leader/),
    '[critical] prod: Database quota exceeded',
    expect.stringMatching(/^\[UPDATE\] prod: m2 has a leader again/),
    '[RESOLVED] prod: Database quota exceeded',
  ])
})
