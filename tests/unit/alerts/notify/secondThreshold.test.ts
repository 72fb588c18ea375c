// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { plannedMessages } from '@/tests/support/alerts/plannedMessages'
import { authorsIn, counting, each, pager, twoThresholds, watching } from '@/tests/support/alerts/watchedChanges'
import { eachChangeRule } from '@/tests/support/history/feedHistory'

const escalating = { ...counting, thresholds: twoThresholds }
const users = ['user1', 'user2', 'user3', 'user4', 'user5']
const withSeverity = (messages, severity: string) => messages.filter(({ alerts }) => alerts[0].severity === severity)

it.each([
  ['per object', escalating, ['firing', 'resolved']],
  ['per change', { ...each, thresholds: twoThresholds }, ['firing', 'resolved']],
])('announces each change below, above and after a second threshold: %s', async (_, rule, bursts) => {
  const { restart, edit, wait, messages } = await watching(rule, { groupIntervalMs: 10_000 })
  for (const user of users) {
    await edit(user, 30)
    restart()
  }
  await wait(230)
  await edit('user6', 30)
  expect(withSeverity(messages, 'warning').map(authorsIn)).toEqual([...users, 'user6'].map((user) => [user]))
  expect(withSeverity(messages, 'critical').map(({ reason }) => reason)).toEqual(bursts)
})

it('pages at once although the allowance of the rule is spent, and tells chat of the end', async () => {
  const { edit, wait, messages } = await watching(escalating)
  for (const user of users.slice(0, 3)) await edit(user, 20)
  await edit('user4', 5)
  expect(messages.map(({ title }) => /^\[\w+\]/.exec(title)[0])).toEqual([...Array(3).fill('[warning]'), '[critical]'])
  await wait(600)
  expect(withSeverity(messages, 'critical').at(-1).title).toMatch(/^\[RESOLVED\]/)
  expect(withSeverity(messages, 'warning').flatMap(authorsIn)).toEqual(users.slice(0, 4))
})

it.each([
  ['critical', 1],
  ['info', 2],
])('leaves no incident open at a pager with the minimum severity %s', async (minSeverity, incidents) => {
  const { edit, wait, messages } = await watching(escalating, { target: pager, minSeverity })
  for (const user of users) await edit(user, 20)
  const openKeys = () => [...new Map(messages.flatMap(incidentSteps).map(({ key, action }) => [key, action]))]
  expect(openKeys().filter(([, action]) => action === 'trigger')).toHaveLength(incidents)
  await wait(700)
  expect(openKeys().filter(([, action]) => action === 'trigger')).toEqual([])
  expect(withSeverity(messages, 'critical').map(({ reason }) => reason)).toEqual(['firing', 'resolved'])
})

it('announces the changes of a long pause without taking them for a burst', async () => {
  const { history, edit, wait, authors } = await watching(escalating)
  await wait(5)
  for (const user of users) await edit(user, 0)
  history.nowMs += 3_600_000
  await wait(30)
  expect(authors()).toEqual([users])
  expect((await history.fired()).map(({ severity }) => severity)).toEqual(['warning'])
})

it.each(['n 1 → 2', null])('links the end of a burst to the change that its title names (%s)', async (summary) => {
  const { edit, wait, messages } = await watching(escalating)
  for (const user of users.slice(0, 3)) await edit(user, 0, { summary })
  for (const user of users.slice(3)) await edit(user, 20, { summary })
  await wait(600)
  const { title, text } = withSeverity(messages, 'critical').at(-1)
  expect(text).toContain(`at=e1-${/^\[RESOLVED\].* user(\d)/.exec(title)[1]}`)
})

it.each([counting, each])(
  'does not page for the changes of a silence when it ends, but for a burst that goes on',
  async (rule) => {
    const { edit, wait, silence, messages } = await watching({ ...rule, thresholds: twoThresholds })
    await wait(5)
    await silence(60)
    for (const user of users) await edit(user, 5)
    await wait(90)
    expect(messages).toEqual([])
    await edit('user6', 30)
    expect(withSeverity(messages, 'critical').map(authorsIn)).toEqual([['user6']])
  },
)

it('announces further changes after a rule has measured a rate for a while', async () => {
  const { history, edit, wait, authors } = await watching(counting, { groupIntervalMs: 10_000 })
  for (const user of users) await edit(user, 15)
  for (const rule of [{ ...counting, thresholds: [{ severity: 'warning', value: 3, forMs: 0 }] }, counting]) {
    history.save(rule)
    await wait(15)
  }
  await edit('user6', 30)
  expect(authors().flat()).toEqual([...users, 'user6'])
})

it.each([
  ['shop', 1],
  ['bank', 0],
])('filters an edit with an unknown author by its own labels, for a channel of %s', async (value, count) => {
  const rule = { ...eachChangeRule('Edits', { people: true }), thresholds: twoThresholds }
  const { history, edit, messages } = await watching(rule, { matchers: [{ name: 'namespace', op: '=', value }] })
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  await edit('kubectl', 150)
  expect(messages).toHaveLength(count)
})

it('tells a new channel of the last changes at once, and does not count those that it cannot judge', async () => {
  const { history, edit, wait, silence } = await watching(counting, { enabled: false })
  await silence(20)
  for (const user of users) await edit(user, 0)
  await wait(30)
  for (let count = 0; count < 20; count++) await edit('user6', 0)
  await wait(10)
  const options = { databaseUrl: history.databaseUrl, clock: history.clock }
  const planner = await plannedMessages(history.reader, options, await history.alerts.acquireAlerts('test', 3_600_000))
  onTestFinished(() => planner.close())
  const messages = []
  for (let step = 0; step < 6; step++) {
    await history.evaluate(5_000)
    messages.push(...(await planner.at(history.nowMs)))
  }
  expect(messages.map(authorsIn)).toEqual([['user6']])
  expect(messages[0].title).toContain('20')
})

it.each([
  ['a second threshold and one object', twoThresholds, each.measure.by, () => 'prices', 1],
  ['a second threshold and several objects', twoThresholds, each.measure.by, (user) => user, 0],
  ['only a high threshold', twoThresholds.slice(1), each.measure.by, () => 'prices', 1],
  ['a second threshold on the size of a transaction', twoThresholds, ['revision'], () => 'prices', 0],
  ['a limit on the size of a transaction', twoThresholds.slice(1), ['revision'], () => 'prices', 0],
])('fires and previews a rule by revision with %s', async (_, thresholds, by, nameOf, count) => {
  const rule = { ...each, measure: { ...each.measure, by }, thresholds }
  const { history, edit } = await watching(rule)
  const { reader, cluster, nowMs: fromMs } = history
  for (const user of users) await edit(user, 10, { name: nameOf(user) })
  const range = { fromMs, toMs: history.nowMs, intervalMs: 5_000 }
  const { firings } = await backtest({ reader, cluster, rule, ...range, thresholds: [], elapsedMs: () => 0 })
  for (const alerts of [await history.fired(), firings])
    expect(alerts.filter(({ severity }) => severity === 'critical')).toHaveLength(count)
})
