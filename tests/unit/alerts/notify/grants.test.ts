// @module-tag slow

import { expect, it } from 'vitest'
import { authorsIn, counting, each, watching, webhook } from '@/tests/support/alerts/watchedChanges'
import { fakeChannel, notifyFixture } from './notifyFixture'

const everything = { ...counting, measure: { ...counting.measure, by: [] } }
const perObject = { ...each, groupBy: ['name'] }
const rules = Object.entries({ each, counting, everything, perObject })

/** The fields of a write that creates a binding. Without users, it gives nobody anything. */
function binding(name: string, users = ['contractor']) {
  const object = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: users.map((user) => ({ kind: 'User', name: user })),
  }
  const value = Buffer.from(JSON.stringify(object))
  return { resource: 'clusterrolebindings', namespace: null, name, op: 'create', version: 1n, value }
}

/** Three edits have used up the allowance, and a fourth one waits. */
async function throttled(rule) {
  const watched = await watching(rule, { target: webhook })
  for (const at of [1, 2, 3, 4]) await watched.edit(`user${at}`, 15)
  expect(watched.authors()).toEqual([['user1'], ['user2'], ['user3']])
  return watched
}

const announced = (messages) => messages.filter(({ reason }) => reason === 'firing').flatMap(authorsIn)

it.each(rules)('sends a grant first while edits wait, and each change once: %s', async (_, rule) => {
  const { edit, wait, restart, messages } = await throttled(rule)
  await edit('user5', 5, binding('contractor'))
  restart()
  await edit('user6', 10)
  expect(messages).toHaveLength(4)
  expect(messages[3].title).toContain('user5 created ClusterRoleBinding contractor')
  expect(messages[3].text.split('\n')[0]).not.toMatch(/user[46]/)
  await wait(700)
  expect(announced(messages).sort()).toEqual([1, 2, 3, 4, 5, 6].map((at) => `user${at}`))
})

it('lets a change of a binding wait if it grants nothing', async () => {
  const { edit, messages } = await throttled(each)
  await edit('user5', 60, binding('empty', []))
  expect(messages).toHaveLength(3)
})

it('does not let further edits extend the wait of a grant', async () => {
  const { edit, messages } = await watching(each)
  await edit('user1', 5, binding('contractor'))
  for (const user of ['user2', 'user3']) await edit(user, 5)
  expect(messages.map(({ title }) => title)).toEqual([expect.stringMatching(/user1 created .* \(and 2 more\)$/)])
})

it.each(rules)('names a grant that many edits follow, and counts them all: %s', async (_, rule) => {
  const { history, edit, wait, messages } = await throttled(rule)
  await edit('user5', 0, binding('contractor'))
  await history.append(Array.from({ length: 60 }, (_, at) => history.write({ name: 'prices', manager: `tool${at}` })))
  await wait(15)
  const others = rule === perObject ? '' : ' \\(and (at least )?61 more\\)'
  expect(messages[3].title).toMatch(new RegExp(`user5 created ClusterRoleBinding contractor.*${others}$`))
  for (const { annotations } of messages[3].alerts)
    expect(annotations.change_ids?.split(' ').length ?? 1).toBeLessThanOrEqual(20)
})

it.each(rules.slice(0, 3))('bounds a flood of grants, which leaves edits their messages: %s', async (_, rule) => {
  const { edit, messages } = await watching(rule)
  for (let at = 0; at < 12; at++) await edit(`user${at}`, 15, binding(`b${at}`))
  expect(messages).toHaveLength(3)
  await edit('user12', 15)
  expect(authorsIn(messages[3])).toContain('user12')
  await edit('user13', 700, binding('last'))
  expect(announced(messages).sort()).toEqual(Array.from({ length: 14 }, (_, at) => `user${at}`).sort())
})

it('sends no grant that a silence covers', async () => {
  const { edit, silence, messages } = await watching(each)
  await silence(60)
  await edit('user1', 400, binding('prices'))
  expect(messages).toEqual([])
})

it("gives the grants among etcd's users the same allowance, and sends each once", async () => {
  const target = { kind: 'slack', url: 'http://receiver.test/' }
  const { alert, clock, start, received, startMs } = await notifyFixture([
    fakeChannel('chat', { target, groupIntervalMs: undefined }),
  ])
  const notifier = start()
  for (const id of 'abcde') {
    await alert(id, 'firing', { rule: 'etcdAccessWidened', groupKey: 'prod', labels: { auth_change: id } })
    notifier.wake()
    await clock.advance(30_000)
  }
  await clock.advance(600_000)
  const sent = received.map(({ atMs, notification }) => [
    (atMs - startMs) / 1_000,
    ...notification.alerts.map(({ id }) => id),
  ])
  expect(sent.map((one) => one.join(' '))).toEqual(['7 a', '37 b', '67 c', '307 d e'])
})

it.each([each, counting, everything])('has one entry for an operation, which links to it (%#)', async (rule) => {
  const { history, wait, messages } = await watching(rule)
  const write = (name: string) => {
    const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }))
    return history.write({ name, op: 'create', version: 1n, value, manager: 'kubectl-create' })
  }
  const grant = () => history.write({ ...binding('contractor'), manager: 'kubectl-create' })
  await history.append([...[...'abcdef'].map(write), grant(), write('g')])
  await wait(15)
  expect(messages[0].title).toContain('kubectl-create made 8 changes, including wider access: kubectl create')
  expect(messages[0].text.split('\n')).toEqual([
    expect.stringMatching(/Among them: [^,]*cluster-admin to User contractor/),
    expect.stringMatching(/Operation: https:\/\/scope.example\/c\/prod\/history\/operations\/e1-1$/),
  ])
})
