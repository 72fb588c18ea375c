// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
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

/** A message reads the rule from the database when it has to write the texts of an alert again. */
async function watchingSaved(rule) {
  const watched = await watching(rule)
  await watched.operator.saveAlertRule({ id: rule.name, name: rule.name, source: 'database', document: rule })
  return watched
}

describe.each([
  ['per object', escalating],
  ['per change', { ...each, thresholds: twoThresholds }],
])('a burst and a silence: %s', (_, rule) => {
  it.each([
    [3, '4 changes'],
    [5, '4 changes'],
    [150, 'at least 4 changes'],
  ])('pages only for the changes after %i silenced ones', async (count, counted) => {
    const { edit, wait, silence, restart, messages } = await watchingSaved(rule)
    await wait(5)
    await silence(60)
    for (let at = 0; at < count; at++) await edit('user1', 0)
    await wait(90)
    expect(messages).toEqual([])
    for (const user of ['user6', 'user7', 'user8']) await edit(user, 10)
    restart()
    await wait(10)
    expect(withSeverity(messages, 'critical')).toEqual([])
    await edit('user9', 20)
    const [page, ...others] = withSeverity(messages, 'critical')
    expect(others).toEqual([])
    expect(page.title).toContain(`Edits: ${counted} in the last 5 minutes`)
    expect(page.alerts[0].value).toBe(4)
    expect(authorsIn(page)).toEqual(['user9'])
  })

  it.each([
    [5, 'warning'],
    [11, 'critical'],
  ])('sends the highest threshold that %i changes after a silence reach', async (count, severity) => {
    const thresholds = [
      { severity: 'info', value: 0, forMs: 0 },
      { severity: 'warning', value: 3, forMs: 0 },
      { severity: 'critical', value: 10, forMs: 0 },
    ]
    const { edit, wait, silence, messages } = await watchingSaved({ ...rule, thresholds })
    await wait(5)
    await silence(60)
    for (let at = 0; at < 20; at++) await edit('user1', 0)
    await wait(90)
    for (let at = 0; at < count; at++) await edit('user2', 0)
    await wait(40)
    const bursts = messages.flatMap(({ alerts }) => alerts).filter((one) => one.severity !== 'info')
    expect(bursts).toMatchObject([{ severity, value: count }])
  })

  it('counts every change that no silence of the burst covers', async () => {
    const { edit, wait, silence, messages } = await watchingSaved(rule)
    await wait(5)
    await silence(60, { name: 'severity', op: '=', value: 'warning' })
    for (let at = 0; at < 150; at++) await edit('user1', 0)
    await wait(10)
    expect(messages.map(({ title }) => title)).toEqual([expect.stringContaining('Edits: 150 changes in the last')])
  })

  it.each([2, 150])('names none of %i silenced changes in its resolution', async (count) => {
    const { edit, wait, silence, messages } = await watchingSaved(rule)
    for (const user of users.slice(0, 4)) await edit(user, 10)
    await silence(60)
    for (let at = 0; at < count; at++) await edit('user9', 0)
    await wait(700)
    const sent = withSeverity(messages, 'critical')
    expect(sent.map(({ reason }) => reason)).toEqual(['firing', 'resolved'])
    expect(sent.map(authorsIn)).toEqual([['user4'], ['user4']])
    expect(sent[1].title).toContain('Edits: 4 changes')
    expect(sent[1].text).toContain('at=e1-4')
    expect(JSON.stringify(sent)).not.toContain('user9')
  })

  it("fills the rule's own texts without the silenced changes", async () => {
    const annotations = { summary: '{{ value }} edits, the last by {{ labels.author }}', owner: '{{ labels.author }}' }
    const { history, edit, wait, silence, messages } = await watchingSaved({ ...rule, annotations })
    await wait(5)
    await silence(3, undefined, 2_000)
    for (const user of users.slice(0, 4)) await edit(user, 0)
    await edit('user9', 10, { atMs: history.nowMs + 2_500 })
    const [{ alerts }] = withSeverity(messages, 'critical')
    expect(alerts[0].annotations).toMatchObject({ summary: '4 edits, the last by user4', owner: 'user4' })
  })
})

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
