import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Collector, startCollector } from '@/lib/collector'
import type { ClusterSettings } from '@/lib/config/settings'
import { systemClock } from '@/lib/core/clock'
import { AppError } from '@/lib/core/errors'
import { type SimulatedEtcd, startSimulatedEtcd } from '@/lib/simulation'
import { openReader, openWriter, type StoreReader, type StoreWriter } from '@/lib/store'
import { clusterSettings } from '../../support/collector/collectorHarness'
import { seededRandom } from '../../support/generators/seededRandom'
import { FaultInjector } from './faultInjector'
import { type Link, startLink } from './times/slowLink'
import { installVirtualTime, type VirtualTime } from './virtualTime'

/** One simulation: a simulated etcd and the production collector, running in virtual time. */
export interface World {
  readonly etcd: SimulatedEtcd
  readonly time: VirtualTime
  readonly random: () => number
  /** The fault injector of each member, keyed by member name. */
  readonly faultInjectors: ReadonlyMap<string, FaultInjector>
  /** The link to each member, if the plan has them. */
  readonly links: readonly Link[]
  readonly recorder: Recorder
  readonly store: StoreFaults
  /** Adds a line to the log that is shown if the seed fails. */
  note(line: string): void
}

export interface Recorder {
  start(): void
  stop(): Promise<void>
  /** Resolves once the collector's stored cursor has reached `revision`, in `epoch` or a later one. */
  recorded(revision: bigint, epoch: number): Promise<void>
}

/** The configuration of a simulation. `runWorld` supplies a default for each omitted field. */
export interface WorldPlan {
  readonly version?: string
  readonly isProxy?: boolean
  /** The one prefix that `reader` may read. By default, it may read every key. */
  readonly readable?: string
  /** The collector also records the same etcd under this many other names. */
  readonly otherClusters?: number
  readonly limitMs?: number
  readonly hasLinks?: boolean
  readonly fragmentBytes?: number
  readonly user?: 'reader' | 'root'
  /** The names of the members whose endpoints the collector is given. By default it is given all of them. */
  readonly configured?: readonly string[]
  readonly settings?: Partial<ClusterSettings>
  /** Injects a bug into the recorder, to verify that the checks detect it. */
  readonly breakWriter?: (writer: StoreWriter, etcd: SimulatedEtcd) => StoreWriter
}

export interface WorldResult<T> {
  readonly result: T
  /** The cluster's name in the store. */
  readonly cluster: string
  readonly log: readonly string[]
}

/**
 * A database that simulations share, because opening a database takes longer than running a simulation. Each simulation
 * records its own cluster.
 */
export interface SharedDatabase {
  readonly writer: StoreWriter
  readonly reader: StoreReader
  close(): Promise<void>
}

/** The store faults that a schedule can inject. */
export interface StoreFaults {
  /** Every write of changes fails, as on a full disk. */
  isFull: boolean
  slowMs: number
}

export const memberNames = ['m1', 'm2', 'm3']
const startMs = Date.UTC(2026, 0, 5, 12)
const limitMs = 30 * 60_000
/** After all faults have ended, recording must catch up within this time. */
const recordedWithinMs = 60_000

/** Uses a memory file system if there is one, because these tests do not cover fsync. */
const scratch = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()

export async function openSharedDatabase(server?: string): Promise<SharedDatabase> {
  const folder = mkdtempSync(path.join(scratch, 'etcdscope-worlds-'))
  const databaseUrl = server ?? `file:${path.join(folder, 'record.db')}`
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const reader = await openReader({ databaseUrl })
  return {
    writer,
    reader,
    async close() {
      await reader.close()
      await writer.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

export async function runWorld<T>(
  database: SharedDatabase,
  seed: number,
  plan: WorldPlan,
  scenario: (world: World) => Promise<T>,
): Promise<WorldResult<T>> {
  const cluster = `seed-${seed}`
  const log: string[] = []
  const random = seededRandom(seed)
  const time = installVirtualTime({ startMs, random })
  let last = ''
  const note = (message: string) => {
    if (message !== last) log.push(`${(time.elapsedMs() / 1_000).toFixed(3)} ${message}`)
    last = message
  }
  const inWorld = async () => {
    const faultInjectors = new Map(memberNames.map((name) => [name, new FaultInjector(random, plan.isProxy ?? false)]))
    const etcd = await startSimulatedEtcd({
      names: memberNames,
      clock: systemClock,
      random,
      version: plan.version ?? '3.5.21',
      ...(plan.fragmentBytes === undefined ? {} : { fragmentBytes: plan.fragmentBytes }),
      faultsOf: (name) => faultInjectors.get(name) ?? new FaultInjector(random, false),
    })
    if (plan.user !== undefined) enableAuth(etcd, plan.readable)
    const links = plan.hasLinks
      ? await Promise.all(etcd.endpoints.map((url) => startLink(Number(new URL(url).port))))
      : []
    const endpoints = plan.hasLinks ? links.map(({ port }) => `http://127.0.0.1:${port}`) : etcd.endpoints
    // The members advertise their links, or the collector would discover a way around them.
    for (const [at, { config }] of etcd.cluster.members.entries()) Object.assign(config, { clientUrl: endpoints[at] })
    const store = { isFull: false, slowMs: 0 }
    const faultyWriter = withStoreFaults(database.writer, store)
    const recorder = createRecorder(
      database.writer,
      plan.breakWriter?.(faultyWriter, etcd) ?? faultyWriter,
      cluster,
      note,
      {
        ...clusterSettings(endpoints.filter((_, i) => plan.configured?.includes(memberNames[i] ?? '') ?? true)),
        statusIntervalMs: 1_000,
        metricsIntervalMs: 10_000,
        auth: plan.user === undefined ? null : { user: plan.user, password: 'secret' },
        ...plan.settings,
      },
      plan.otherClusters,
    )
    recorder.start()
    try {
      return await scenario({ etcd, time, random, faultInjectors, links, recorder, store, note })
    } finally {
      await recorder.stop()
      await Promise.all(links.map((link) => link.stop()))
      await etcd.close()
    }
  }
  try {
    return { result: await time.run(inWorld(), plan.limitMs ?? limitMs), cluster, log }
  } catch (error) {
    throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${log.join('\n')}`)
  } finally {
    time.end()
  }
}

function createRecorder(
  store: StoreWriter,
  writer: StoreWriter,
  name: string,
  log: (message: string) => void,
  settings: ClusterSettings,
  otherClusters = 0,
): Recorder {
  let collector: Collector | null = null
  return {
    start() {
      collector ??= startCollector({
        clusters: [name, ...Array.from({ length: otherClusters }, (_, at) => `${name}-${at}`)].map((one) => ({
          ...settings,
          name: one,
        })),
        writer,
        fingerprintKey: Buffer.alloc(32, 7),
        secretKey: Buffer.alloc(32, 8),
        clock: systemClock,
        log,
      })
    },
    async stop() {
      const was = collector
      collector = null
      await was?.stop()
    },
    async recorded(revision, epoch) {
      const cluster = await store.ensureCluster(name, 'etcd', false)
      for (const endMs = performance.now() + recordedWithinMs; ;) {
        const cursor = await store.cursor(cluster)
        if (cursor.epoch >= epoch && cursor.revision >= revision) return
        if (performance.now() > endMs) {
          throw new Error(`The cursor is at ${cursor.epoch}:${cursor.revision}, below ${epoch}:${revision}.`)
        }
        await systemClock.sleep(50)
      }
    },
  }
}

/** Simulates a slow or full disk. Only history writes are affected, so that the status can still report the problem. */
function withStoreFaults(writer: StoreWriter, faults: StoreFaults): StoreWriter {
  const injectFaults = async () => {
    if (faults.slowMs > 0) await systemClock.sleep(faults.slowMs)
    if (faults.isFull) throw new AppError('STORE_UNWRITABLE', 'The disk of the record is full.')
  }
  return beforeWrites(writer, injectFaults)
}

/**
 * Returns a writer that calls `before` ahead of each history write. The result is a Proxy, because a copy of the writer
 * would be stale after a database failover.
 */
export function beforeWrites(writer: StoreWriter, before: () => Promise<void> | void): StoreWriter {
  const overrides: Pick<StoreWriter, 'append' | 'appendResync'> = {
    async append(batch) {
      await before()
      return await writer.append(batch)
    },
    async appendResync(batch) {
      await before()
      return await writer.appendResync(batch)
    },
  }
  return new Proxy(writer, { get: (_, name) => Reflect.get(overrides, name) ?? Reflect.get(writer, name) })
}

/** Enables authentication with two users: `root`, and the read-only `reader` that the manual recommends. */
function enableAuth({ auth }: SimulatedEtcd, prefix = ''): void {
  const rangeEnd = prefix === '' ? new Uint8Array(1) : Buffer.from(prefix.replace(/\/$/, '0'))
  auth.roles.set('reads', [{ type: 0, key: Buffer.from(prefix), rangeEnd }])
  auth.users.set('root', { password: 'secret', roles: new Set(['root']) })
  auth.users.set('reader', { password: 'secret', roles: new Set(['reads']) })
  auth.enable()
}
