// @module-tag slow

import { expect, it } from 'vitest'
import { maxUndecided } from '@/lib/history/changes/feed/feedCursor'
import { changeFeed } from '@/lib/query/changes/feed/changeFeed'
import { eachChangeRule, feedHistory } from '../../support/history/feedHistory'

const minuteMs = 60_000
const edits = { significances: ['spec', 'metadata'] }
const routine = { significance: 'status', marks: ['routine-run'], manager: 'script' }
const pipeline = 'system:serviceaccount:ci:deployer'

async function watching(where: object) {
  const history = await feedHistory()
  history.save(eachChangeRule('Each', where))
  await history.audit([{ user: 'ada', atMs: history.nowMs }])
  async function wait(minutes: number) {
    for (let step = 0; step < 2 * minutes; step++) await history.evaluate(30_000)
  }
  return { history, wait, names: async () => (await history.fired()).map(({ labels }) => labels.name) }
}

it.each([
  ['edits', edits],
  ['people', { people: true }],
  ['one author', { authors: ['ada'] }],
])("announces routine work once if a late author shows it to be a person's: %s", async (_, where) => {
  const { history, wait, names } = await watching(where)
  const writes = ['ada', pipeline].map((user, at) => history.write({ ...routine, name: `run${at}`, user }))
  await history.append(writes)
  await wait(10)
  history.restart()
  await wait(45)
  expect(await names()).toEqual([])
  await history.audit(writes)
  await wait(1)
  history.restart()
  await wait(2)
  expect(await names()).toEqual(['run0'])
})

it('announces scaling that a late author shows not to be the autoscaler’s', async () => {
  const { history, wait, names } = await watching(edits)
  const scaling = { ...routine, resource: 'deployments', marks: ['routine-scaling'], manager: null }
  const writes = [
    history.write({ ...scaling, name: 'by-pipeline', user: pipeline }),
    history.write({ ...scaling, name: 'by-autoscaler', user: 'system:kube-controller-manager' }),
  ]
  await history.append(writes)
  await wait(5)
  await history.audit(writes.map((write) => ({ ...write, manager: 'x' })))
  await wait(2)
  expect(await names()).toEqual(['by-pipeline'])
})

it('forgets routine work after an hour', async () => {
  const { history, wait, names } = await watching(edits)
  const write = history.write({ ...routine, user: 'ada' })
  await history.append([write])
  await wait(61)
  await history.audit([write])
  await wait(1)
  expect(await names()).toEqual([])
})

it('sends an edit without its author as early as before, and not again when the author arrives', async () => {
  const { history, wait, names } = await watching({ people: true })
  const write = history.write({ name: 'edit', user: 'ada' })
  await history.append([write])
  await wait(2)
  expect(await names()).toEqual(['edit'])
  await history.audit([write])
  await wait(1)
  expect(await names()).toEqual(['edit'])
})

it('keeps the newest routine work of a flood, in a cursor that the API accepts, without making clients poll', async () => {
  const { history } = await watching(edits)
  let cursor: string | undefined
  async function follow(afterMs: number) {
    history.nowMs += afterMs
    const items = []
    for (;;) {
      const page = await changeFeed(history.scope(), { cluster: 'prod', body: { people: 'true', cursor } })
      cursor = page.cursor
      items.push(...page.items)
      if (!page.more) return { names: items.map(({ name }) => name), waiting: page.waiting }
    }
  }
  await follow(0)
  const writes = Array.from({ length: maxUndecided + 1 }, () => history.write({ ...routine, user: 'ada' }))
  await history.append(writes)
  await follow(0)
  expect(await follow(2 * minuteMs)).toEqual({ names: [], waiting: 0 })
  expect(cursor.length).toBeLessThan(30_000)
  await history.audit(writes.slice(0, 2))
  expect((await follow(minuteMs)).names).toEqual([writes[1].name])
})

async function countingByAuthor(value: number, where: object = edits, windowMs = 30 * minuteMs) {
  const { history, wait } = await watching(edits)
  const { measure, ...rule } = eachChangeRule('Busy', where)
  history.remove('Each')
  history.save({
    ...rule,
    measure: { ...measure, by: ['author'], windowMs },
    thresholds: [{ severity: 'warning', value, forMs: 0 }],
  })
  await wait(1)
  const editsOf = async (...users: string[]) => {
    const writes = users.map((user) => history.write({ manager: 'kubectl-edit', user }))
    await history.append(writes)
    return writes
  }
  const counts = async () => (await history.fired()).map(({ labels, value }) => `${labels.author}: ${value}`)
  return { history, wait, editsOf, counts }
}

it('does not name a client as a second author while the audit log is late', async () => {
  const { history, wait, editsOf, counts } = await countingByAuthor(0)
  const [first] = await editsOf('ada', 'ada')
  await history.audit([first])
  await wait(2)
  expect(await counts()).toEqual(['ada: 1', 'an unknown user of kubectl-edit: 1'])
})

it.each([
  ['any author', edits],
  ['people', { people: true }],
])('reaches a threshold by author once the late audit log has arrived: %s', async (_, where) => {
  const { history, wait, editsOf, counts } = await countingByAuthor(1, where)
  const [first, second] = await editsOf('ada', 'ada')
  await history.audit([first])
  await wait(3)
  expect(await counts()).toEqual([])
  await history.audit([second])
  await wait(1)
  expect(await counts()).toEqual(['ada: 2'])
})

it("does not count someone else's late change for an author", async () => {
  const { history, wait, editsOf, counts } = await countingByAuthor(1)
  const [first, second] = await editsOf('ada', 'bob')
  await history.audit([first])
  await wait(3)
  await history.audit([second])
  await wait(1)
  expect(await counts()).toEqual([])
})

it('takes a change out of the unknown ones when its author arrives', async () => {
  const { history, wait, editsOf, counts } = await countingByAuthor(1)
  const late = await editsOf('ada')
  await wait(2)
  await history.audit(late)
  await wait(1)
  await editsOf('bob')
  await wait(2)
  expect(await counts()).toEqual([])
})

it('keeps the newest change as the latest when an older one gets its author', async () => {
  const { history, wait, editsOf } = await countingByAuthor(1)
  const late = await editsOf('ada')
  await wait(2)
  const [newest] = await editsOf('ada')
  await history.audit([newest])
  await wait(1)
  await history.audit(late)
  await wait(1)
  expect(await history.fired()).toMatchObject([{ summary: expect.stringContaining(`shop/${newest.name}`) }])
})

it('stops counting a change for people when its late author is a controller', async () => {
  const { history, wait, editsOf, counts } = await countingByAuthor(1, { people: true })
  const controller = 'system:kube-controller-manager'
  for (const user of [controller, controller]) {
    const late = await editsOf(user)
    await wait(3)
    await history.audit(late)
    await wait(1)
  }
  expect(await counts()).toEqual([])
})

it('moves a change to its author for as long as it was counted without one', async () => {
  const { history, wait, editsOf, counts } = await countingByAuthor(1, edits, 2 * minuteMs)
  const late = await editsOf('ada')
  await wait(2)
  await history.audit([...late, ...(await editsOf('ada'))])
  await wait(0.5)
  expect(await counts()).toEqual(['ada: 2'])
})
