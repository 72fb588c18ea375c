// @module-tag slow

import { expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { counting, each, pager, watching, webhook } from '@/tests/support/alerts/watchedChanges'

it('announces each grant on one binding, and no resolution', async () => {
  const { edit, wait, messages } = await watching(builtInNamed('RBACWidened').rule)
  for (const users of [['ada'], ['ada', 'ben'], ['ben']]) {
    const binding = {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: 'prices' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: users.map((name) => ({ kind: 'User', name })),
    }
    const op = messages.length === 0 ? { op: 'create', version: 1n } : {}
    await edit('kubectl', 20, {
      resource: 'clusterrolebindings',
      namespace: null,
      value: Buffer.from(JSON.stringify(binding)),
      ...op,
    })
  }
  await wait(700)
  expect(messages.map(({ title }) => title)).toEqual(
    ['ada', 'ben'].map((user) => expect.stringMatching(`more permissions: .*${user}`)),
  )
  expect(messages[1].alerts[0].labels).toMatchObject({ kind: 'ClusterRoleBinding', name: 'prices' })
  expect(messages[1].text.split('\n')).toHaveLength(2)
})

it('announces the further changes of a counting rule with one alert, across a restart', async () => {
  const { history, edit, wait, authors, messages } = await watching(counting, { target: webhook })
  await edit('user1', 20)
  history.restart()
  await edit('user2', 0)
  await edit('user3', 30)
  expect(authors()).toEqual([['user1'], ['user2', 'user3']])
  expect((await history.fired()).map(({ labels, value }) => [labels, value])).toEqual([[{ name: 'prices' }, 3]])
  expect(messages[1].text).toMatch(/^warning: user3 changed .*user2 changed/s)
  await wait(320)
  expect(messages[2].title).toContain('only the alert has expired')
  expect(messages.map(({ reason }) => reason)).toEqual(['firing', 'firing', 'resolved'])
})

it('announces nothing further for a rule that measures a rate', async () => {
  const { edit, messages } = await watching({ ...counting, thresholds: [{ severity: 'warning', value: 1, forMs: 0 }] })
  for (const user of ['user1', 'user2', 'user3']) await edit(user, 30)
  expect(messages).toHaveLength(1)
})

it.each([
  ['per change', each],
  ['per object', counting],
])('a silence drops the changes that were made during it: %s', async (_, rule) => {
  const { edit, silence, authors } = await watching(rule)
  await edit('user1', 20)
  await silence(30)
  await edit('user2', 60)
  await edit('user3', 30)
  expect(authors()).toEqual([['user1'], ['user3']])
})

it.each([
  [each, webhook],
  [each, pager],
  [counting, webhook],
  [counting, pager],
])('sends a flood once per interval, as one incident (%#)', async (rule, target) => {
  const { edit, wait, messages, authors } = await watching(
    { ...rule, measure: { ...rule.measure, windowMs: 30_000 } },
    { target, groupIntervalMs: 60_000 },
  )
  for (let at = 0; at < 30; at++) await edit(`user${at}`, 10)
  expect(messages.length).toBeLessThanOrEqual(3 + 300 / 60)
  expect(new Set(messages.map((one) => JSON.stringify(incidentSteps(one)[0]))).size).toBe(1)
  await wait(200)
  expect(
    new Set(
      authors()
        .filter((_, at) => messages[at].reason === 'firing')
        .flat(),
    ).size,
  ).toBe(30)
  expect(messages.at(-1).reason).toBe('resolved')
})

it.each([0, 20_000, 300_000])(
  'sends a running operation as one message with an interval of %i ms',
  async (groupIntervalMs) => {
    const { edit, wait, authors } = await watching(each, { groupIntervalMs })
    for (const user of ['user1', 'user2', 'user3']) await edit(user, 5)
    await wait(15)
    expect(authors()).toEqual([['user1', 'user2', 'user3']])
  },
)

it('continues at the bookmark of release 1.4, however long the upgrade took', async () => {
  const { history, edit, wait, authors } = await watching(counting)
  await edit('user1', 0)
  const cursor = { after: await history.reader.commitMark(history.cluster), waiting: [] }
  const feeds = [{ ruleId: 'bookmarks:events', document: { '[{},["name"],300000] late': { sinceMs: 0, cursor } } }]
  await history.alerts.writeEvaluation(history.lease, { alerts: [], steps: [], faults: null, feeds })
  await edit('user2', 0)
  history.nowMs += 3 * 86_400_000
  await wait(30)
  expect(authors()).toEqual([['user2']])
})

it('does not announce what release 1.4 had passed over long before its last evaluation', async () => {
  const { history, edit, wait, authors } = await watching(counting)
  const cursor = { after: await history.reader.commitMark(history.cluster), waiting: [] }
  const feeds = [{ ruleId: 'bookmarks:events', document: { '[{},["name"],300000] late': { sinceMs: 0, cursor } } }]
  await history.alerts.writeEvaluation(history.lease, { alerts: [], steps: [], faults: null, feeds })
  await edit('user1', 0)
  history.nowMs += 20 * 86_400_000
  await edit('user2', 0)
  await history.evaluate(1_000, { upgradedMs: history.nowMs })
  await wait(30)
  expect(authors()).toEqual([['user2']])
})

it('counts per object if ConfigurationChanged gets a higher threshold', async () => {
  const thresholds = [{ severity: 'warning', value: 2, forMs: 0 }]
  const { edit, messages } = await watching({ ...builtInNamed('ConfigurationChanged').rule, thresholds })
  for (const user of ['user1', 'user2', 'user3']) await edit(user, 10, { namespace: 'kube-system' })
  expect(messages).toHaveLength(1)
})

it('announces a further change of an alert that was opened by a tally, as in release 1.4', async () => {
  const { history, edit, wait, messages } = await watching({
    ...counting,
    thresholds: [{ severity: 'warning', value: 0, forMs: 1 }],
  })
  await edit('user1', 20)
  history.save(counting)
  history.restart()
  await wait(20)
  await edit('user2', 30)
  expect(messages.map(({ title }) => /user\d/.exec(title)[0])).toEqual(['user1', 'user2'])
})

it('only delays a further change that was made before a silence', async () => {
  const { edit, silence, authors } = await watching(counting)
  await edit('user1', 20)
  await edit('user2', 5)
  await silence(60)
  await edit('user3', 20)
  await edit('user4', 90)
  expect(authors()).toEqual([['user1'], ['user2']])
})

it("describes a delayed change with the rule's own texts, although its alert has ended with a silenced one", async () => {
  const annotations = { summary: '{{ labels.author }} edited {{ labels.name }}', team: 'shop' }
  const rule = { ...counting, annotations }
  const { operator, edit, silence, wait, messages } = await watching(rule, { target: webhook })
  await operator.saveAlertRule({ id: rule.name, name: rule.name, source: 'database', document: rule })
  await edit('user1', 5)
  await silence(400)
  await edit('user2', 420)
  await wait(320)
  expect(messages.map(({ reason }) => reason)).toEqual(['firing', 'resolved'])
  for (const { alerts } of messages) {
    const expected = { summary: 'user1 edited prices', team: 'shop', change_ids: 'e1-1', change_author: 'user1' }
    expect(alerts[0].annotations).toMatchObject(expected)
  }
})

it('shows Alertmanager no change that was made during a silence', async () => {
  const { edit, silence, messages } = await watching(counting, { target: { ...webhook, kind: 'alertmanager' } })
  await edit('user1', 5)
  await silence(30)
  await edit('user2', 400)
  expect(messages.map(({ reason }) => reason)).toEqual(expect.arrayContaining(['firing', 'repeat', 'resolved']))
  expect(JSON.stringify(messages)).not.toContain('user2')
})

it('delays a further change for Alertmanager during a later silence, and keeps the first one alive', async () => {
  const { edit, wait, silence, messages } = await watching(counting, { target: { ...webhook, kind: 'alertmanager' } })
  await edit('user1', 5)
  await edit('user2', 0)
  await silence(100, undefined, 1_000)
  await wait(90)
  expect(messages.map(({ alerts }) => alerts.length)).toEqual([1, 1])
  expect(JSON.stringify(messages)).not.toContain('user2')
  await wait(20)
  expect(messages.at(-1).alerts.map(({ change }) => change.author)).toEqual(['user1', 'user2'])
})

it('keeps the records of changes out of the history of alerts, and deletes them once they are planned', async () => {
  const { history, edit, wait } = await watching(counting)
  const kindsOf = (steps) => steps.map(({ kind }) => kind)
  await edit('user1', 0)
  await history.evaluate()
  expect(kindsOf(await history.reader.alertTransitionsAfter(0, 10))).toEqual(['firing', 'changes'])
  expect(kindsOf(await history.reader.alertHistory({}, { limit: 10, beforeSeq: null }))).toEqual(['firing'])
  await wait(5)
  expect(kindsOf(await history.reader.alertTransitionsAfter(0, 10))).toEqual(['firing'])
})
