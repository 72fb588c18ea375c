// @module-tag slow

import { expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { counting, each, twoThresholds, watching } from '@/tests/support/alerts/watchedChanges'

/** A larger flood only takes longer. */
const objects = Number(process.env.FLOOD_OBJECTS ?? 3_000)
const perObject = { ...counting, measure: { ...counting.measure, by: ['namespace', 'name'] } }
const inNamespace = (value: string, op = '=') => ({ name: 'namespace', op, value })

const write = (history, count: number, given: (at: number) => object) =>
  history.append(Array.from({ length: count }, (_, at) => history.write({ manager: 'operator', ...given(at) })))

/** Adds up the changes that the messages announce: one per alert, or the number that its summary gives. */
const countIn = (messages) =>
  messages
    .flatMap(({ alerts }) => alerts.filter(({ severity }) => severity === 'warning'))
    .reduce((sum, { summary }) => sum + Number(/at least ([\d,]+) more/.exec(summary)?.[1].replace(',', '') ?? 1), 0)

it('announces a flood within the limit of series, and an edit and a burst among them', async () => {
  const { history, edit, wait, messages } = await watching({ ...perObject, thresholds: twoThresholds })
  await write(history, objects, () => ({}))
  await edit('user1', 0)
  await write(history, 4, () => ({ name: 'busy' }))
  await write(history, 200, (at) => ({ manager: `client${at}` }))
  await wait(35)
  const fired = await history.fired()
  expect(fired.filter(({ severity }) => severity === 'warning')).toHaveLength(1_000)
  expect(fired.filter(({ severity }) => severity === 'critical')).toMatchObject([{ labels: { name: 'busy' } }])
  expect(countIn(messages)).toBe(objects + 205)
  const { title, text, alerts } = messages.find(({ alerts }) => alerts.length > 1)
  expect(title).toContain(`at least ${(objects + 205).toLocaleString('en')} changes`)
  expect(text).toContain('Full list')
  expect(alerts.map(({ summary }) => summary)).toEqual(
    expect.arrayContaining([
      `prod: Edits: at least ${(objects - 900 + 4).toLocaleString('en')} more changes by operator, which only History lists`,
      expect.stringContaining('user1 changed ConfigMap shop/prices'),
    ]),
  )
}, 120_000)

it('counts every change of one object in the title, and those that the text leaves out', async () => {
  const { history, wait, messages } = await watching(perObject)
  await write(history, 70, () => ({ name: 'busy' }))
  await write(history, 30, () => ({}))
  await wait(30)
  const [{ title, text }] = messages
  expect(title).toContain('100 changes by')
  const described = text.match(/Diff/g).length
  const counted = [...text.matchAll(/(\d+) (earlier changes|more)/g)].map(([, count]) => Number(count))
  expect(counted).toContain(50)
  expect(described - 1 + counted.reduce((sum, count) => sum + count)).toBe(100)
})

/** The limit is reached in `ops`. Of the changes beyond it, those in `shop` are neither the first nor the last. */
async function overflow(history) {
  await write(history, 1_010, () => ({ namespace: 'ops' }))
  await write(history, 7, () => ({ namespace: 'shop' }))
  await write(history, 50, () => ({ namespace: 'ops' }))
}
const withTemplate = (rule) => ({ ...rule, annotations: { description: 'In {{ labels.namespace }}' } })

it.each([
  ['a silence', perObject, inNamespace('ops')],
  ['a silence of all others', each, inNamespace('shop', '!=')],
  ['a filter', perObject, null],
  ['a filter of a rule with an alert per change', each, null],
])('applies %s to each change of an overflow', async (_, rule, silenced) => {
  const settings = silenced ? {} : { matchers: [inNamespace('shop')] }
  const { history, silence, wait, messages } = await watching(withTemplate(rule), settings)
  if (silenced) await silence(600, silenced)
  await overflow(history)
  await wait(30)
  expect(messages.map(({ title }) => title)).toEqual([expect.stringContaining('at least 7 more changes by operator')])
  expect(messages[0].text).toContain('at=e1-1017')
  expect(JSON.stringify(messages[0].alerts)).not.toMatch(/\bops\b/)
  const viewer = limitedReader(history.reader, { clusters: null, namespaces: ['shop'] })
  expect(await viewer.alerts({}, { limit: 10, after: null })).toEqual([])
})

it('sends nothing of an overflow to a channel that none of its changes match', async () => {
  const { history, wait, messages } = await watching(perObject, { matchers: [inNamespace('pay')] })
  await overflow(history)
  await wait(30)
  expect(messages).toEqual([])
})
