import { systemClock } from '@/lib/core/clock'
import type { StoreReader } from '@/lib/store'
import type { ApiWorld } from '../api/apiWorld'
import { builtIn } from '../api/objects'
import type { World } from '../runWorld'
import { ask, askAll, download, scopeOf } from './ask'
import type { Played, Source, Stop, Write } from './play'

/** Writes to a cluster while its events are delayed, although no connection is closed. */

/** Delays the events for this long, and resolves when that is over. */
export type Delay = (ms: number) => Promise<void>

/** A delay that grows leaves no silence, so the watch never moves to another member. */
const lasting = (set: (ms: number) => void, grows: boolean) => async (ms: number) => {
  for (let delayMs = 500; grows && delayMs < ms; delayMs += 500) {
    set(delayMs)
    await systemClock.sleep(1_000)
  }
  set(ms)
  await systemClock.sleep(ms + 8_000)
  set(0)
}

export function etcdDelays(
  { links, etcd }: World,
  reader: StoreReader,
  cluster: string,
  grows: boolean,
): Record<string, Delay> {
  async function watched() {
    const { endpoint } = (await reader.cluster(cluster)).snapshot.document
    return links.findIndex(({ port }) => endpoint.endsWith(`:${port}`))
  }
  const hang = (some: typeof links, ms: number) => {
    for (const link of some) link.hang(ms)
    return systemClock.sleep(ms)
  }
  return {
    hang: (ms) => hang(links, ms),
    'frozen member': async (ms) => hang([links[await watched()]], ms),
    'slow link': lasting((ms) => {
      for (const link of links) link.delay(ms)
    }, grows),
    async backlog(ms) {
      const { members } = etcd.cluster
      const member = members[await watched()]
      // The writes go through the leader, and must not wait.
      if (etcd.cluster.leader === member) etcd.cluster.moveLeader(members.find((one) => one !== member))
      await lasting((lagMs) => member.setLag(lagMs), grows)(ms)
    },
  }
}

export function apiDelays({ link, server }: ApiWorld, grows: boolean): Record<string, Delay> {
  return {
    hang(ms) {
      link.hang(ms)
      return systemClock.sleep(ms)
    },
    backlog: lasting(link.delay, grows),
    async 'stalled watch'(ms) {
      server.stall(builtIn[3].path, true)
      await systemClock.sleep(ms)
      server.stall(builtIn[3].path, false)
    },
  }
}

/** Renews two Leases as a control plane does. The clocks of their holders are wrong. */
export async function renewLeases(
  { objects: { model }, server }: ApiWorld,
  signal: AbortSignal,
  takeoverMs = Infinity,
) {
  const startMs = Date.now()
  for (let type = 'ADDED'; !signal.aborted; type = 'MODIFIED') {
    const [holderIdentity, aheadMs] = Date.now() - startMs < takeoverMs ? ['node', 0] : ['other', 25_000]
    for (const [name, skewMs] of Object.entries({ 'kube-controller-manager': 90_000, 'kube-scheduler': -45_000 })) {
      const renewTime = new Date(Date.now() + skewMs + aheadMs).toISOString()
      const spec = { holderIdentity, leaseDurationSeconds: 15, renewTime }
      const metadata = { name, namespace: 'kube-system', uid: name }
      model.write(builtIn[5].path, type, { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata, spec })
    }
    server.publishThrough(model.head)
    await systemClock.sleep(2_010, signal)
  }
}

/** Writes a key outside `/app/` every second. A renewal repeats its value. */
export async function writeNoise({ etcd: { cluster } }: World, noise: 'edits' | 'renewals', signal: AbortSignal) {
  while (await systemClock.sleep(1_000, signal).then(() => !signal.aborted)) {
    if (cluster.leader === null) continue
    const [key, value] = [
      Buffer.from('/other/key'),
      Buffer.from(noise === 'edits' ? String(Math.sin(Date.now())) : 'up'),
    ]
    await cluster.propose(cluster.leader, ({ keyspace }) => ({
      commit: keyspace.write((transaction) => void transaction.put(key, value, 0n)) ?? null,
      response: null,
    }))
  }
}

export interface Schedule {
  readonly delays: readonly { readonly name: string; readonly ms: number; readonly run: Delay }[]
  /** The longest time between two writes. */
  readonly writeEveryMs: number
  /** The time without a fault, before the first delay and after each one. */
  readonly calmMs: number
}

export async function playDelays(source: Source, reader: StoreReader, cluster: string, schedule: Schedule) {
  const { random, prefix } = source
  const writes: Write[] = []
  const stops: (Stop & { name: string })[] = []
  /** Every second, whether a comparison with the present has a caveat, and since when it lacks a write. */
  const presents: { atMs: number; caveats: object[]; hasCaveat: boolean; missingSinceMs: number | undefined }[] = []
  const done = new AbortController()

  async function write() {
    const name = `key-${Math.floor(random() * 5)}`
    writes.push({ key: prefix + name, isDelete: false, revision: await source.write(name, false), atMs: Date.now() })
  }
  async function checkPresent() {
    const atMs = Date.now()
    const from = String(writes[0].revision)
    const { caveats } = await ask(scopeOf(reader, atMs), 'compare', { cluster, prefix, from, to: 'now' })
    const [newest] = (await ask(scopeOf(reader, atMs), 'changes', { cluster, prefix, limit: 1 })).items
    const missingSinceMs = writes.find(({ revision }) => revision > BigInt(newest.revision))?.atMs
    presents.push({ atMs, caveats, hasCaveat: caveats.some(({ kind }) => kind === 'outdated'), missingSinceMs })
  }
  async function repeat(work: () => Promise<void>, pauseMs: () => number) {
    while (await systemClock.sleep(pauseMs(), done.signal).then(() => !done.signal.aborted)) await work()
  }

  source.start()
  await systemClock.sleep(20_000)
  await write()
  await systemClock.sleep(3_000)
  const loops = [repeat(write, () => 200 + random() * schedule.writeEveryMs), repeat(checkPresent, () => 1_000)]
  await systemClock.sleep(schedule.calmMs)
  for (const { name, ms, run } of schedule.delays) {
    const fromMs = Date.now()
    await run(ms)
    // A connection that was given up is opened again after a backoff.
    stops.push({ name: `${name} of ${ms} ms`, fromMs, toMs: Date.now() + 12_000, isCompacted: false })
    await systemClock.sleep(schedule.calmMs + random() * 1_000)
  }
  done.abort()
  await Promise.all(loops)
  await systemClock.sleep(20_000)
  const query = { cluster, prefix, after: 'start', to: '-2s', format: 'ndjson' }
  const rows = await download(scopeOf(reader, Date.now()), 'exportChanges', query)
  const exported = rows.filter(({ type }) => type === 'change').map(({ revision, key }) => `${revision} ${key}`)
  const span = { fromMs: writes[0].atMs, toMs: Date.now() - 20_000, nowMs: Date.now() }
  return { cluster, prefix, writes, stops, exported, presents, ...span }
}

/** Compares each stored time with the true one. An exact time may be wrong by `exactMs`. */
export async function wrongTimes(
  reader: StoreReader,
  { cluster, prefix, writes, stops, nowMs }: Played,
  exactMs: number,
) {
  const { items } = await askAll(scopeOf(reader, nowMs), 'changes', { cluster, prefix })
  const blurs: { fromMs: number; toMs: number }[] = []
  const wrong = writes.flatMap(({ revision, atMs }) => {
    const { at, atSource, writtenBetween } = items.find((one) => one.revision === String(revision))
    const stop = stops.find(({ fromMs, toMs }) => fromMs - exactMs <= atMs && atMs <= toMs)
    const what = `Revision ${revision}, written ${stop ? `${atMs - stop.fromMs} ms into a ${stop.name}` : 'in calm'},`
    if (atSource !== 'observed' && stop === undefined) return `${what} is not exact`
    const [fromMs, toMs] = [writtenBetween?.from ?? at, writtenBetween?.to ?? at].map((one) => Date.parse(one) - atMs)
    if (!writtenBetween) blurs.push({ fromMs: atMs + Math.min(0, fromMs), toMs: atMs + Math.max(0, toMs) })
    const slackMs = writtenBetween ? 100 : exactMs
    return fromMs > slackMs || toMs < -slackMs ? `${what} is ${atSource} at ${fromMs} to ${toMs} ms after that` : []
  })
  return { wrong, blurs, intervals: items.filter(({ writtenBetween }) => writtenBetween).length }
}
