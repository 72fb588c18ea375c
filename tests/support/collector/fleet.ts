import { type ChildProcess, spawn } from 'node:child_process'
import { openReader, type StoreReader } from '../../../lib/store'
import { etcdBinary } from '../etcd/etcdBinaries'
import { type EtcdctlEvent, etcdctlEvents, headRevision } from '../etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../etcd/etcdServer'
import { recordedCluster, recordedEvents } from '../history/readHistory'
import { createDatabase, type PostgresServer, startPostgres } from '../postgresql/postgresServer'
import { until } from '../until'
import { bundleCollector } from './collectorBundle'

/** Collector processes that share one PostgreSQL database and a set of etcd clusters. */
export interface Fleet {
  readonly server: PostgresServer
  readonly databaseUrl: string
  readonly reader: StoreReader
  readonly clusters: ReadonlyMap<string, EtcdCluster>
  /** The running collectors, oldest first. */
  readonly collectors: ReadonlySet<ChildProcess>
  /** Starts a collector. `through` overrides the database URL. The collector's clock runs `aheadMs` fast. */
  startCollector(through?: string, aheadMs?: number): ChildProcess
  /** Kills a collector with SIGKILL. */
  end(collector: ChildProcess): Promise<void>
  /** Waits until each cluster is recorded up to its current head. */
  waitForHeads(withinMs?: number): Promise<void>
  /** Returns each cluster's events from etcd and from the database. They are equal if none was lost or duplicated. */
  compare(): Promise<readonly Comparison[]>
  dispose(): Promise<void>
}

type Comparison = { readonly name: string; readonly witnessed: EtcdctlEvent[]; readonly recorded: EtcdctlEvent[] }

export async function startFleet(names: readonly string[]): Promise<Fleet> {
  const server = await startPostgres()
  const fleet = await startFleetOn(await createDatabase(server.url), names)
  return { ...fleet, server, dispose: () => fleet.dispose().then(() => server.dispose()) }
}

/** Starts the fleet with one collector, which creates the tables. */
export async function startFleetOn(databaseUrl: string, names: readonly string[]): Promise<Omit<Fleet, 'server'>> {
  const clusters = new Map<string, EtcdCluster>()
  for (const name of names) clusters.set(name, await startEtcd({ version: '3.5', members: 1 }))
  const bundle = await bundleCollector()
  const collectors = new Set<ChildProcess>()

  const collect = (through = databaseUrl, aheadMs = 0) => {
    const args = [...clusters].map(([name, { endpoints }]) => `${name}=${endpoints.join(',')}`)
    const child = spawn(process.execPath, [bundle.file, through, ...args], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...process.env, CLOCK_AHEAD_MS: String(aheadMs) },
    })
    // The collector would block once an unread pipe is full.
    child.stderr.resume()
    collectors.add(child)
    child.once('exit', () => collectors.delete(child))
    return child
  }
  const end = async (child: ChildProcess) => {
    const exited = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGKILL')
    await exited
  }
  collect()
  const reader = await openReader({ databaseUrl, waitMs: 120_000 })
  const storedOf = async (name: string) => (await reader.cluster(name))?.epochs.at(-1)?.storedRevision ?? 0n

  return {
    databaseUrl,
    reader,
    clusters,
    collectors,
    startCollector: collect,
    end,
    async waitForHeads(withinMs) {
      for (const [name, etcd] of clusters) {
        const head = await headRevision(etcd)
        await until(
          `${name} to be recorded up to its head`,
          async () => (await storedOf(name).catch(() => 0n)) >= head,
          withinMs,
        )
      }
    },
    async compare() {
      const { etcdctl } = await etcdBinary('3.5')
      const found: Comparison[] = []
      for (const [name, etcd] of clusters) {
        const cluster = await recordedCluster(reader, name)
        const head = await headRevision(etcd)
        const recorded = (await recordedEvents(reader, cluster, 1)).filter((event) => event.revision <= head)
        found.push({ name, recorded, witnessed: await etcdctlEvents(etcd, etcdctl, 1n, head) })
      }
      return found
    },
    async dispose() {
      await Promise.all([...collectors].map(end))
      await reader.close()
      await Promise.all([...clusters.values()].map((etcd) => etcd.stop()))
      await bundle.remove()
    },
  }
}
