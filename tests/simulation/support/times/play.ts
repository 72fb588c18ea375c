import { systemClock } from '@/lib/core/clock'
import type { StoreReader } from '@/lib/store'
import type { ApiWorld } from '../api/apiWorld'
import { builtIn } from '../api/objects'
import type { World } from '../runWorld'
import { download, scopeOf } from './ask'

/** Writes to a cluster while its recording stops and starts, and keeps the plain model: each write with its true time. */

export interface Write {
  readonly key: string
  readonly revision: bigint
  readonly atMs: number
  readonly isDelete: boolean
}

export interface Stop {
  readonly fromMs: number
  readonly toMs: number
  readonly isCompacted: boolean
}

export interface Source {
  readonly prefix: string
  readonly random: () => number
  write(name: string, isDelete: boolean): Promise<bigint>
  /** Removes the revisions before the newest one. */
  compact?(): Promise<void>
  start(): void
  stop(): Promise<void>
}

export function etcdSource({ etcd: { cluster }, recorder, random }: World): Source {
  const propose = async (work) => {
    while (cluster.leader === null) await systemClock.sleep(100)
    let revision = 0n
    await cluster.propose(cluster.leader, ({ keyspace }) => {
      const commit = work(keyspace) ?? null
      revision = keyspace.revision
      return { commit, response: null }
    })
    return revision
  }
  return {
    ...recorder,
    prefix: '/app/',
    random,
    write: (name, isDelete) =>
      propose((keyspace) =>
        keyspace.write((transaction) => {
          if (isDelete) transaction.delete(`/app/${name}`)
          else transaction.put(Buffer.from(`/app/${name}`), Buffer.from(`at ${keyspace.revision}`), 0n)
        }),
      ),
    compact: async () => void (await propose((keyspace) => keyspace.compact(keyspace.revision))),
  }
}

/** Only a creation has a timestamp here. */
export function apiSource({ objects, server, random, startRecording, stopRecording }: ApiWorld): Source {
  const configMaps = builtIn[3]
  server.publishThrough(objects.model.head)
  return {
    prefix: '/registry/configmaps/shop/',
    random,
    start: startRecording,
    stop: stopRecording,
    async write(name, isDelete) {
      if (isDelete) objects.delete(configMaps, name)
      else objects.put(configMaps, name)
      server.publishThrough(objects.model.head)
      return BigInt(objects.model.head)
    },
  }
}

/** The scheduled export runs after every phase, so also during each stop. */
export async function play(source: Source, reader: StoreReader, cluster: string) {
  const { random, prefix } = source
  const writes: Write[] = []
  const stops: Stop[] = []
  const exported: string[] = []
  const live = new Set<string>()
  let after = 'start'

  async function writeSome(count: number) {
    for (let left = count; left > 0; left--) {
      await systemClock.sleep(200 + random() * 8_000)
      const name = `key-${Math.floor(random() * 5)}`
      const isDelete = live.has(name) && random() < 0.3
      if (isDelete) live.delete(name)
      else live.add(name)
      writes.push({ key: prefix + name, isDelete, revision: await source.write(name, isDelete), atMs: Date.now() })
    }
    await systemClock.sleep(3_000 + random() * 30_000)
  }

  async function runExport() {
    const query = { cluster, prefix, after, to: '-2s', format: 'ndjson' }
    const [header, ...rows] = await download(scopeOf(reader, Date.now()), 'exportChanges', query)
    exported.push(...rows.filter(({ type }) => type === 'change').map(({ revision, key }) => `${revision} ${key}`))
    after = header.position
  }

  source.start()
  await systemClock.sleep(20_000)
  await writeSome(4)
  const fromMs = writes[0].atMs
  for (let round = 0; round < 4; round++) {
    await source.stop()
    const stoppedMs = Date.now()
    await writeSome(Math.floor(random() * 6))
    const isCompacted = source.compact !== undefined && random() < 0.25
    if (isCompacted) await source.compact()
    await runExport()
    source.start()
    await systemClock.sleep(5_000)
    stops.push({ fromMs: stoppedMs, toMs: Date.now(), isCompacted })
    await writeSome(Math.floor(random() * 4))
    await runExport()
  }
  await systemClock.sleep(20_000)
  await runExport()
  return { cluster, prefix, writes, stops, exported, fromMs, toMs: Date.now() - 15_000, nowMs: Date.now() }
}

export type Played = Awaited<ReturnType<typeof play>>
