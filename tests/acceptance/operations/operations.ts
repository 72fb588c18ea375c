import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../../support/generators/seededRandom'
import type { Driver, Operation } from './driver'
import { foreignRule, quorumRule } from './observer'
import { hexId, type Node } from './testCluster'

type Role = 'leader' | 'follower'
const pageWithinMs = 30_000
const scrapeIntervalMs = 5_000

const routine = (name: string, run: Operation['run']): Operation => ({ name, routine: true, run })
const fault = (name: string, run: Operation['run']): Operation => ({ name, routine: false, run })

async function stop(driver: Driver, node: Node, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  await driver.expectCause(signal === 'SIGTERM' ? 'graceful-stop' : 'crash', node)
  driver.stops.push({ name: node.name, atMs: Date.now() })
  await node.process?.kill(signal)
}

function holdOutage(driver: Driver, node: Node): Promise<void> {
  const { cluster } = driver
  return driver.expectUnhealthy([node], () => cluster.stable(cluster.nodes.filter((other) => other !== node)))
}

const restart = (signal: 'SIGTERM' | 'SIGKILL', role: Role) =>
  (signal === 'SIGTERM' ? routine : fault)(`${signal} ${role}`, async (driver) => {
    const node = await driver.pick(role)
    await stop(driver, node, signal)
    // Half of the time, the member restarts immediately, as under a supervisor. Polls may then miss the outage.
    if (driver.random() < 0.5) await holdOutage(driver, node)
    await driver.cluster.spawn(node)
  })

const freeze = (role: Role) =>
  fault(`freeze ${role}`, async (driver) => {
    const node = await driver.pick(role)
    await driver.expectCause('freeze', node)
    await node.process?.kill('SIGSTOP')
    await holdOutage(driver, node)
    await node.process?.kill('SIGCONT')
    // Waits for a scrape, which shows the product that the etcd process survived the freeze. Otherwise the next
    // operation could restart the process before the product has seen that.
    if (role === 'leader') await sleep(scrapeIntervalMs)
  })

const partition = (role: Role) =>
  fault(`partition ${role}`, async (driver) => {
    const node = await driver.pick(role)
    await driver.expectCause('partition', node)
    driver.cluster.links.isolate({ index: node.index, id: hexId(node) })
    await holdOutage(driver, node)
    driver.cluster.links.isolate(null)
  })

export const moveLeader = routine('move-leader', async (driver) => {
  const [leader, target] = [await driver.pick('leader'), await driver.pick('follower')]
  await driver.expectCause('planned-move', leader)
  await driver.cluster.retry(leader, 'maintenance/transfer-leadership', { targetID: target.id })
})

async function restartAll(driver: Driver): Promise<void> {
  for (const [index, node] of driver.cluster.nodes.entries()) {
    if (index > 0) await driver.settle()
    await stop(driver, node, 'SIGTERM')
    await driver.cluster.spawn(node)
  }
}

const upgrade = routine('rolling upgrade to 3.5', async (driver) => {
  driver.cluster.version = '3.5'
  await restartAll(driver)
})

const rotateCertificates = routine('CA and certificate rotation', async (driver) => {
  await driver.cluster.rotateCa()
  await restartAll(driver)
})

const promoteLearner = routine('learner promotion and removal', async (driver) => {
  const node = await driver.cluster.newNode()
  await driver.cluster.join(node)
  await driver.settle()
  await driver.cluster.remove(node)
})

export const replaceOldest = routine('member replacement', async (driver) => {
  const { cluster } = driver
  const [oldest] = cluster.nodes
  if (oldest === undefined) throw new Error('The cluster has no members.')
  await cluster.join(await cluster.newNode())
  await stop(driver, oldest, 'SIGTERM')
  await cluster.remove(oldest)
})

const defragment = routine('defragmentation', async ({ cluster }) => {
  for (const node of cluster.nodes) await cluster.retry(node, 'maintenance/defragment')
})

export const restartProduct = routine('etcdscope restart', async (driver) => {
  const { observer, writer } = driver
  await observer.product.stop()
  await observer.product.start()
  const written = Number(writer.acknowledged.at(-1)?.revision)
  await driver.expect('notRecovered', 60_000, async () => Number((await observer.cluster()).storedRevision) >= written)
})

const hasPaged = ({ observer }: Driver, rule: string, sinceMs: number) =>
  observer.pages().some(({ labels, startsAt }) => labels.alertname === rule && Date.parse(startsAt) >= sinceMs)

/** The member loses its data and starts its own cluster at the same address. It is then removed and added again. */
const wipe = fault('wiped member', async (driver) => {
  const { cluster, writer } = driver
  const node = await driver.pick('follower')
  const fromMs = Date.now()
  writer.avoided.add(node)
  await cluster.wipe(node)
  await cluster.spawn(node, 'alone')
  await cluster.retry(node, 'kv/put', { key: btoa('/foreign') })
  await driver.expectUnhealthy([node], () =>
    driver.expect('missedForeignMember', pageWithinMs, () => hasPaged(driver, foreignRule, fromMs)),
  )
  await cluster.remove(node)
  await cluster.join(node)
  writer.avoided.delete(node)
})

/** Kills or freezes a majority, with or without the leader. */
export const loseQuorum = fault('quorum loss', async (driver) => {
  const { cluster, observer, writer } = driver
  const leader = await driver.pick('leader')
  const followers = cluster.nodes.filter((node) => node !== leader)
  const majority = Math.floor(cluster.nodes.length / 2) + 1
  const victims = (driver.random() < 0.5 ? followers : [leader, ...followers]).slice(0, majority)
  const signal = driver.random() < 0.7 ? 'SIGKILL' : 'SIGSTOP'
  await driver.expectCause('quorum-lost', leader)
  await Promise.all(victims.map((node) => node.process?.kill(signal)))
  const fromMs = Date.now()
  const isReported = async () =>
    (await observer.cluster()).quorum.state === 'lost' && hasPaged(driver, quorumRule, fromMs)
  await driver.expectUnhealthy(victims, () => driver.expect('missedQuorumLoss', pageWithinMs, isReported))
  // An overloaded collector waits longer before it records a frozen member as down, and the cause needs that record.
  await driver.expect('missedQuorumLoss', 2 * pageWithinMs, async () => {
    const down = (await observer.memberStates(fromMs)).filter(({ state, from, to }) => state === 'down' && from < to)
    return victims.every((node) => down.some(({ memberId }) => memberId === hexId(node)))
  })
  if (writer.acknowledged.some(({ sentMs }) => sentMs > fromMs)) throw new Error('The driver failed to break quorum.')
  for (const node of victims) await (signal === 'SIGKILL' ? cluster.spawn(node) : node.process?.kill('SIGCONT'))
})

const weights: readonly (readonly [Operation, number])[] = [
  [restart('SIGTERM', 'leader'), 7],
  [restart('SIGTERM', 'follower'), 2],
  [moveLeader, 5],
  [rotateCertificates, 1],
  [promoteLearner, 1],
  [replaceOldest, 2],
  [defragment, 2],
  [restartProduct, 1],
  [restart('SIGKILL', 'leader'), 7],
  [restart('SIGKILL', 'follower'), 2],
  [freeze('leader'), 3],
  [freeze('follower'), 1],
  [partition('leader'), 3],
  [partition('follower'), 1],
  [wipe, 1],
  [loseQuorum, 2],
]

export const shortSchedule = [moveLeader, upgrade, restart('SIGKILL', 'leader'), loseQuorum]

/**
 * Builds a schedule from shuffled copies of the weighted list, so that a long run includes every operation. The first
 * fifth has only routine operations, so only a restart loop justifies an alert during that part. The upgrade runs
 * halfway through.
 */
export function randomSchedule(count: number, seed: number): Operation[] {
  const random = seededRandom(seed)
  const all = weights.flatMap(([operation, weight]) => Array.from({ length: weight }, () => operation))
  const schedule: Operation[] = []
  while (schedule.length < count) {
    const deck = all.filter((operation) => operation.routine || schedule.length >= count / 5)
    while (deck.length > 0) schedule.push(...deck.splice(Math.floor(random() * deck.length), 1))
  }
  return schedule.toSpliced(count / 2, 0, upgrade).slice(0, count)
}
