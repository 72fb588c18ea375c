// @module-tag slow

import { expect, it } from 'vitest'
import { authorsIn, counting, each, twoThresholds, watching, webhook } from '@/tests/support/alerts/watchedChanges'
import { seededRandom } from '@/tests/support/generators/seededRandom'

const seeds = Array.from({ length: Number(process.env.CHANGE_SEEDS ?? 6) }, (_, seed) => seed)
const names = ['prices', 'limits', 'flags']

/** The oracle knows when each author edited which object, when the silences were, and the texts that were received. */
it.each(seeds)('announces each change outside a silence once, and none inside: seed %i', async (seed) => {
  const random = seededRandom(seed + 1)
  const pick = <T>(choices: readonly T[]) => choices[Math.floor(random() * choices.length)]
  const base = [counting, counting, each][seed % 3]
  const single = { ...base, measure: { ...base.measure, windowMs: pick([20_000, 60_000, 300_000]) } }
  const rules = [single, { ...single, thresholds: twoThresholds }]
  const settings = { groupIntervalMs: pick([10_000, 60_000]), ...(seed % 2 === 0 && { target: webhook }) }
  const { history, edit, wait, silence, restart, messages } = await watching(pick(rules), settings)
  const edits = []
  const silences = []
  await wait(5)
  for (let step = 0; step < 50; step++) {
    const action = random()
    if (action < 0.65) {
      const made = { author: `user${step}`, name: pick(names), atMs: history.nowMs }
      edits.push(made)
      await edit(made.author, 0, { name: made.name })
    } else if (action < 0.78) {
      const name = pick(names)
      const seconds = pick([10, 40, 120])
      // It starts between two edits, so that no edit is on its boundary.
      history.nowMs += 1
      silences.push({ name, fromMs: history.nowMs, toMs: history.nowMs + seconds * 1_000 })
      await silence(seconds, { name: 'name', op: '=', value: name })
    } else if (action < 0.9) {
      restart()
      history.nowMs += pick([0, 30_000, 600_000])
    } else history.save(pick(rules))
    history.nowMs += 1
    await wait(pick([0, 0, 5, 10, 30]))
  }
  await wait(500)

  const isSilenced = ({ name, atMs }) =>
    silences.some((silence) => silence.name === name && silence.fromMs <= atMs && atMs < silence.toMs)
  const expected = edits.filter((made) => !isSilenced(made)).map(({ author }) => author)
  const isBurst = ({ alerts }) => alerts.some(({ severity }) => severity === 'critical')
  const aboutChanges = messages.filter((message) => !isBurst(message))
  const announced = aboutChanges.filter(({ reason }) => reason === 'firing').flatMap(authorsIn)
  expect(announced.sort()).toEqual(expected.sort())
  // A webhook also receives the fields of its alerts, and their resolutions.
  const mentioned = JSON.stringify(aboutChanges).match(/\buser\d+/g)
  expect([...new Set(mentioned)].sort()).toEqual(expected)
  const bursts = new Map(messages.filter(isBurst).flatMap(({ alerts }) => alerts.map(({ id, firing }) => [id, firing])))
  expect([...bursts.values()]).not.toContain(true)
})
