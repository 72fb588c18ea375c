// @module-tag slow

import { expect, it } from 'vitest'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { authorsIn, counting, each, pager, twoThresholds, watching } from '@/tests/support/alerts/watchedChanges'

const escalating = { ...counting, thresholds: twoThresholds }
const users = ['user1', 'user2', 'user3', 'user4', 'user5']
const withSeverity = (messages, severity: string) => messages.filter(({ alerts }) => alerts[0].severity === severity)

it.each([
  ['per object', escalating, ['firing', 'resolved']],
  ['per change', { ...each, thresholds: twoThresholds }, []],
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
