import { constants } from 'node:http2'
import { systemClock } from '@/lib/core/clock'
import { type Breakage, breakages } from '../../../support/apiserver/breakages'
import { recordedCluster } from '../../../support/history/readHistory'
import type { ApiWorld } from './apiWorld'
import { compareObjects } from './compareObjects'
import { allResources, builtIn, customResources, type Resource } from './objects'

/** Runs a random sequence of faults under constant writes. Returns the violations. */

const { sleep } = systemClock
const second = 1_000
const faultsPerSeed = 5
/** A healthy resource's change must be stored within this time, whatever the other resources do. */
const keepUpMs = 4 * second
/** A dead connection takes 45 s to notice, and a re-list waits up to 10 s for other watches. */
const afterOutageMs = 75 * second
/** A repaired resource can be within a request that hangs, followed by its longest backoff. */
const afterRepairMs = 150 * second
const maxRequestsPerMinute = 150

interface Schedule extends ApiWorld {
  /** The resources that fail at present. */
  readonly broken: Map<Resource, Breakage & { readonly sinceMs: number }>
  /** Until when each resource may lag, because of a fault that has ended. */
  readonly excusedUntilMs: Map<Resource, number>
  pick<T>(items: readonly T[]): T
  seconds(from: number, to: number): Promise<void>
  publish(): void
}

const served = ({ objects }: Schedule) => [...builtIn, ...customResources].filter(objects.isServed)
const excuse = ({ excusedUntilMs }: Schedule, resources: readonly Resource[], ms: number) => {
  for (const one of resources) excusedUntilMs.set(one, Math.max(excusedUntilMs.get(one) ?? 0, Date.now() + ms))
}

function breakOne(schedule: Schedule): string {
  const [target, [name, breakage]] = [schedule.pick(served(schedule)), schedule.pick(Object.entries(breakages))]
  schedule.broken.set(target, { ...breakage, sinceMs: Date.now() })
  schedule.server.intercept(target.path, breakage.interceptor)
  schedule.server.endWatches(target.path)
  return `${target.name} ${name}`
}

function repair(schedule: Schedule, target: Resource): void {
  schedule.broken.delete(target)
  schedule.server.intercept(target.path, null)
  if (schedule.random() < 0.7) schedule.server.restartCache(target.path)
  excuse(schedule, [target], afterRepairMs)
}

const compact = ({ server, objects }: Schedule) => server.expireBelow(objects.model.head, 'event')

/** Each fault resolves when it has ended. Those that affect all resources wait until recording must have recovered. */
const faults: Readonly<Record<string, (schedule: Schedule) => Promise<unknown> | unknown>> = {
  async serverRestarted(schedule) {
    const { balancer, server, random } = schedule
    balancer.isDown = true
    balancer.cut()
    await schedule.seconds(0, 40)
    server.restartCache()
    if (random() < 0.3) compact(schedule)
    server.refuse({ status: 429, times: Math.floor(random() * 20), headers: { 'retry-after': '1' } })
    balancer.isDown = false
    await sleep(afterOutageMs)
  },
  async recorderRestarted(schedule) {
    await schedule.stopRecording()
    await schedule.seconds(0, 60)
    if (schedule.random() < 0.5) compact(schedule)
    schedule.startRecording()
    for (const [target, breakage] of schedule.broken) schedule.broken.set(target, { ...breakage, sinceMs: Date.now() })
    await sleep(25 * second)
  },
  async frozen({ balancer }) {
    balancer.freeze()
    await sleep(afterOutageMs)
  },
  async connectionsCut({ balancer }) {
    balancer.cut()
    await sleep(20 * second)
  },
  async goAway({ server }) {
    for (let i = 0; i < 5; i++) {
      server.goAway()
      await sleep(3 * second)
    }
  },
  async allThrottled({ server, random }) {
    server.refuse({ status: 429, times: 5 + Math.floor(random() * 20), headers: { 'retry-after': '1' } })
    server.endWatches()
    await sleep(afterOutageMs)
  },
  /** A proxy holds back a watch, and then resets it. The next watch is served normally. */
  async stalledAndReset(schedule) {
    const { server, objects } = schedule
    const target = schedule.pick(served(schedule))
    server.stall(target.path, true)
    objects.put(target, 'held-back')
    objects.put(schedule.pick(served(schedule)), 'later')
    schedule.publish()
    await sleep(2 * second)
    server.endWatches(target.path)
    await schedule.seconds(33, 50)
    server.resetWatches(target.path, schedule.pick([constants.NGHTTP2_NO_ERROR, constants.NGHTTP2_INTERNAL_ERROR]))
    server.stall(target.path, false)
    excuse(schedule, [target], 20 * second)
  },
  cacheRestarted(schedule) {
    const target = schedule.pick(served(schedule))
    schedule.server.restartCache(target.path)
    excuse(schedule, [target], 20 * second)
  },
  async resourceBroken(schedule) {
    schedule.note(breakOne(schedule))
    await sleep(15 * second)
  },
  resourceRepaired(schedule) {
    for (const target of [...schedule.broken.keys()].slice(0, 1)) repair(schedule, target)
  },
  async definitionChanged(schedule) {
    const { objects, server, random } = schedule
    const target = schedule.pick(customResources)
    const wasServed = objects.isServed(target)
    if (wasServed) {
      repair(schedule, target)
      objects.uninstall(target)
      schedule.publish()
      server.endWatches(target.path)
      await schedule.seconds(0, 3)
    }
    if (wasServed && random() < 0.5) return
    objects.install(target)
    for (let i = 0; i < 4; i++) objects.put(target, `object-${i % 3}`)
    schedule.publish()
    server.restartCache(target.path)
    excuse(schedule, [target], 20 * second)
  },
}

export async function runApiSchedule(world: ApiWorld): Promise<string[]> {
  const { objects, server, random } = world
  const schedule: Schedule = {
    ...world,
    broken: new Map(),
    excusedUntilMs: new Map(),
    pick: (items) => items[Math.floor(random() * items.length)] as (typeof items)[number],
    seconds: (from, to) => sleep((from + random() * (to - from)) * second),
    publish: () => server.publishThrough(objects.model.head),
  }
  objects.install(schedule.pick(customResources))
  for (let i = 0; i < 30; i++) objects.writeRandomly()
  schedule.publish()
  while (random() < 0.35 && schedule.broken.size < 2) world.note(`at the start: ${breakOne(schedule)}`)
  const listedAtStart = new Set(allResources.filter((one) => !schedule.broken.has(one)))
  const startedMs = Date.now()
  world.startRecording()
  const writing = setInterval(() => {
    objects.writeRandomly()
    schedule.publish()
  }, 1_700)
  await sleep(25 * second)
  const violations = await checkProgress(schedule)
  for (let i = 0; i < faultsPerSeed; i++) {
    // Three failing core resources count as an outage of the server.
    const allowed = Object.entries(faults).filter(([name]) => name !== 'resourceBroken' || schedule.broken.size < 2)
    const [name, fault] = schedule.pick(allowed)
    world.note(`${name} at revision ${objects.model.head}`)
    await fault(schedule)
    await schedule.seconds(0, 10)
    violations.push(...(await checkProgress(schedule)))
  }
  for (const target of [...schedule.broken.keys()]) repair(schedule, target)
  await sleep(Math.max(0, ...[...schedule.excusedUntilMs.values()].map((ms) => ms - Date.now())))
  clearInterval(writing)
  violations.push(...(await checkProgress(schedule)))
  await sleep(15 * second)
  const perMinute = server.requests.length / ((Date.now() - startedMs) / 60_000)
  if (perMinute > maxRequestsPerMinute) violations.push(`${Math.round(perMinute)} requests were sent per minute`)
  return [...violations, ...(await compareObjects(world, listedAtStart))]
}

/** Checks that healthy resources keep up, and that the status names exactly the others. */
async function checkProgress(schedule: Schedule): Promise<string[]> {
  const { objects, reader, broken, excusedUntilMs } = schedule
  const healthy = served(schedule).filter((one) => !broken.has(one) && Date.now() >= (excusedUntilMs.get(one) ?? 0))
  const written = healthy.map((one) => ({ ...one, ...objects.put(one, 'canary') }))
  schedule.publish()
  await sleep(keepUpMs)
  const cluster = await recordedCluster(reader, schedule.cluster)
  const violations: string[] = []
  const { unreadable = [], state } = (cluster.snapshot?.document ?? {}) as {
    unreadable?: { resource: string; reason: string }[]
    state?: string
  }
  const reasonOf = (name: string) => unreadable.find(({ resource }) => resource === name)?.reason
  for (const { name, keyPrefix, tail, revision } of written) {
    const key = Buffer.from(keyPrefix + tail)
    const [newest] = await reader.changes(cluster, { key }, { order: 'desc', limit: 1, after: null })
    if (newest?.revision !== revision) violations.push(`${name} is healthy, but revision ${revision} is not stored`)
    if (reasonOf(name) !== undefined) violations.push(`${name} is healthy, but is reported as ${reasonOf(name)}`)
  }
  for (const [{ name }, { reason, sinceMs }] of broken) {
    if (Date.now() - sinceMs > 4 * 60 * second && reasonOf(name) !== reason)
      violations.push(`${name} is reported as ${reasonOf(name)} instead of ${reason}`)
  }
  if (state !== 'live') violations.push(`the state is ${state}`)
  for (const violation of violations) schedule.note(`VIOLATION: ${violation}`)
  return violations
}
