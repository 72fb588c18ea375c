// @module-tag slow

import { expect, it } from 'vitest'
import { maxOpenPerAuthor } from '@/lib/alerts/evaluation/eventSeries'
import { replayChanges } from '@/lib/alerts/evaluation/replayChanges'
import { changes } from '@/lib/query/changes/changes'
import { changeFeed } from '@/lib/query/changes/feed/changeFeed'
import { eachChangeRule, feedHistory } from '../../support/history/feedHistory'
import { liveStatus } from '../../support/history/liveStatus'

const [hourMs, dayMs] = [3_600_000, 86_400_000]
const plain = { resource: null, namespace: null, name: null, manager: null }

async function watching(where = {}) {
  const history = await feedHistory()
  history.save(eachChangeRule('Each', where))
  const edit = (name: string, given = {}) => history.append([history.write({ name, ...given })])
  const names = async () => (await history.fired()).map(({ labels }) => labels.name)
  return { history, edit, names }
}

it('starts when the rule is saved, even if the engine starts later', async () => {
  const { history, edit, names } = await watching()
  await edit('before', { atMs: history.nowMs - 1_000 })
  await edit('after', { atMs: history.nowMs + 1_000 })
  await history.evaluate(hourMs)
  expect(await names()).toEqual(['after'])
})

it('sends nothing from before an upgrade, or from while the rule was off', async () => {
  const { history, edit, names } = await watching()
  await edit('before-upgrade')
  await history.evaluate(2_000, { upgradedMs: history.nowMs + 1_000 })
  await edit('after-upgrade')
  await history.evaluate()
  history.remove('Each')
  await history.evaluate()
  await edit('while-off')
  history.restart()
  history.nowMs += 1_000
  history.save(eachChangeRule('Each', {}))
  await history.evaluate()
  expect(await names()).toEqual(['after-upgrade'])
})

it('sends neither a first read nor a backfill whose time is unknown', async () => {
  const { history, edit, names } = await watching()
  await history.writer.beginFirstRead(history.cluster, history.ownership, 2n)
  await history.evaluate()
  const listedLater = history.write({ name: 'listed-later' })
  await edit('first-read')
  await edit('', { ...plain, atSource: 'bound' })
  await history.appendLate([listedLater])
  await edit('new')
  await history.evaluate()
  expect(await names()).toEqual(['new'])
})

it('sends a change of a plain key that waited in a hanging link', async () => {
  const { history, edit } = await watching()
  await edit('', { ...plain, atMs: history.nowMs - 1_000 })
  await history.writer.writeStatusDocument(history.cluster, liveStatus(history.nowMs))
  await history.evaluate()
  const writtenBetween = { fromMs: history.nowMs, toMs: history.nowMs + 8_000, isPolled: true }
  await edit('', { ...plain, atMs: writtenBetween.toMs, atSource: 'bound', writtenBetween })
  await history.evaluate(10_000)
  expect(await history.fired()).toHaveLength(1)
})

it('leaves the first read out of a preview too', async () => {
  const { history, edit } = await watching()
  await history.writer.beginFirstRead(history.cluster, history.ownership, 1n)
  await edit('backfilled', { atSource: 'bound' })
  await edit('new')
  const found = await replayChanges({ ...history, fromMs: 0, toMs: history.nowMs + 1 }, { params: {} })
  expect(found.map(({ name }) => name)).toEqual(['new'])
})

it('reports the changes of a long pause in one evaluation, with their own times', async () => {
  const { history, edit } = await watching()
  await history.evaluate()
  const times = [1, 5].map((hours) => history.nowMs + hours * hourMs)
  for (const atMs of times) await edit('prices', { atMs, atSource: 'bound' })
  history.restart()
  await history.evaluate(2 * dayMs)
  expect(
    (await history.fired()).map(({ startsMs, annotations }) => [startsMs, Date.parse(annotations.change_at)]),
  ).toEqual(times.map((atMs) => [history.nowMs, atMs]))
})

it('lets other changes pass one that waits for its author, and then reports it as unknown', async () => {
  const { history, edit } = await watching({ people: true })
  await edit('disguised', { manager: 'operator' })
  const known = history.write()
  await history.append([known, history.write({ ...plain })])
  await history.audit([{ ...known, user: 'ada' }])
  const authors = async () =>
    (await history.fired()).map((alert) => `${alert.labels.revision} ${alert.annotations.change_author}`)
  await history.evaluate()
  await history.evaluate(45_000)
  expect(await authors()).toEqual(['2 ada', '3 an unknown author'])
  await history.evaluate(45_000)
  expect(await authors()).toEqual(['2 ada', '3 an unknown author', '1 an unknown author'])
})

it.each([
  ['imported', ['inside']],
  ['connected', ['inside', 'next-day']],
])(
  "lists a controller's write without an author under People only while the %s log decides",
  async (source, listed) => {
    const { history, edit } = await watching()
    const { nowMs } = history
    const offsets = { before: -hourMs, inside: 30_000, 'next-day': dayMs, 'next-month': 30 * dayMs }
    for (const [name, ms] of Object.entries(offsets)) await edit(name, { manager: 'operator', atMs: nowMs + ms })
    await history.audit(
      [nowMs, nowMs + 60_000].map((atMs) => ({ user: 'ada', atMs })),
      source,
    )
    const { items } = await changes(history.scope(), { cluster: 'prod', people: 'true', order: 'asc', limit: 10 })
    expect(items.map(({ name }) => name)).toEqual(listed)
  },
)

it('includes the Namespace object in its namespace, as History does', async () => {
  const { history, edit, names } = await watching({ namespaces: ['shop'] })
  for (const name of ['shop', 'ops']) await edit(name, { resource: 'namespaces', namespace: null })
  await history.evaluate()
  expect(await names()).toEqual(['shop'])
})

it('reports each key of a transaction', async () => {
  const { history } = await watching()
  const first = history.write(plain)
  await history.append([first, { ...first, ordinal: 1, key: Buffer.from('/other') }])
  await history.evaluate()
  expect((await history.fired()).map(({ annotations }) => annotations.change_id)).toEqual(['e1-1', 'e1-1.1'])
})

it("counts an author's changes beyond the limit, and still reports those of others", async () => {
  const { history, edit } = await watching()
  await history.append(Array.from({ length: maxOpenPerAuthor + 7 }, () => history.write({ manager: 'operator' })))
  await edit('prices')
  await history.evaluate()
  expect((await history.fired()).slice(maxOpenPerAuthor).map(({ summary }) => summary)).toEqual([
    'prod: Each: at least 7 more changes by operator, which only History lists',
    'prod: Each: kubectl changed ConfigMap shop/prices: n 1 → 2',
  ])
})

it('delivers a change once if it is stored late between two pages of the feed', async () => {
  const { history } = await watching()
  const read = (cursor?: string) => changeFeed(history.scope(), { cluster: 'prod', body: { cursor } })
  const start = await read()
  const writes = Array.from({ length: 1_100 }, () => history.write())
  const late = [writes[5], writes[1_050]]
  await history.append(writes.filter((write) => !late.includes(write)))
  const first = await read(start.cursor)
  await history.appendLate(late)
  const second = await read(first.cursor)
  const third = await read(second.cursor)
  expect([first.items.length, second.items.length]).toEqual([1_000, 98])
  expect(third.items.map(({ revision }) => revision)).toEqual(['6', '1051'])
  await expect(read('nonsense')).rejects.toThrow('cursor is not valid')
})

it('finds the author of a change that is stored minutes after its audit event', async () => {
  const { history, edit, names } = await watching({ authors: ['ada'] })
  const late = history.write({ name: 'late' })
  for (const afterMs of [1_000, 120_000]) await edit('other', { atMs: late.atMs + afterMs })
  await history.audit([{ ...late, user: 'ada' }])
  await history.evaluate(121_000)
  await history.appendLate([late])
  await history.audit([])
  await history.evaluate()
  expect(await names()).toEqual(['late'])
})

it('applies an edited filter to the changes that wait, but not to earlier ones', async () => {
  const { history, names } = await watching({ people: true, namespaces: ['shop', 'ops'] })
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  const writes = ['shop', 'ops', 'pay'].map((name) => history.write({ name, namespace: name, user: 'ada' }))
  await history.append(writes)
  await history.evaluate(10_000)
  history.save(eachChangeRule('Each', { people: true, namespaces: ['shop', 'pay'] }))
  await history.audit(writes)
  await history.evaluate()
  expect(await names()).toEqual(['shop'])
})

it('waits the whole time for the author of a status update by kubectl', async () => {
  const { history, names } = await watching({ people: true })
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  const write = history.write({ name: 'approved', significance: 'status', user: 'ada' })
  await history.append([write])
  for (const afterMs of [1_000, 40_000]) await history.evaluate(afterMs)
  await history.audit([write])
  await history.evaluate()
  expect(await names()).toEqual(['approved'])
})

it('reports an edit amid a flood of writes while the audit log is stopped', async () => {
  const { history, edit, names } = await watching({ people: true })
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  await history.append(Array.from({ length: maxOpenPerAuthor + 1 }, () => history.write({ manager: 'operator' })))
  await edit('prices')
  for (const afterMs of [1_000, 50_000, 50_000]) await history.evaluate(afterMs)
  expect(await names()).toContain('prices')
})

it('reports a plain key that was written between the last evaluation of the old release and the upgrade', async () => {
  const { history, edit } = await watching()
  await edit('', { ...plain, atSource: 'bound', atMs: history.nowMs + hourMs })
  await history.evaluate(hourMs, { upgradedMs: history.nowMs + 1_000 })
  expect(await history.fired()).toHaveLength(1)
})

it('leaves a change out of the preview of People only while it waits for its author', async () => {
  const { history, edit } = await watching()
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  await edit('state', { manager: 'operator' })
  const previewAfter = (ms: number) =>
    replayChanges(
      { ...history, fromMs: 0, toMs: history.nowMs + ms, nowMs: history.nowMs + ms },
      { params: { people: 'true' } },
    )
  expect([(await previewAfter(5_000)).length, (await previewAfter(90_000)).length]).toEqual([0, 1])
})
