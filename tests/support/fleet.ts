import { type ChildProcess, spawn } from 'node:child_process'
import { openReader, type RecordReader } from '../../lib/store'
import { bundleCollector } from './collectorBundle'
import { etcdBinary } from './etcdBinaries'
import { headRevision, type WitnessEvent, witnessEvents } from './etcdOracle'
import { type EtcdCluster, startEtcd } from './etcdServer'
import { createDatabase, type PostgresServer, startPostgres } from './postgresServer'
import { recordedCluster, recordedEvents } from './recordReading'
import { until } from './until'

/** Collectors that are processes of their own, over one PostgreSQL, and the clusters that they share. */
export interface Fleet {
  readonly server: PostgresServer
  readonly databaseUrl: string
  readonly reader: RecordReader
  readonly clusters: ReadonlyMap<string, EtcdCluster>
  /** Those that run, the oldest first. */
  readonly collectors: ReadonlySet<ChildProcess>
  /** `through`: another way to the same database; `aheadMs`: of its machine's clock. */
  collect(through?: string, aheadMs?: number): ChildProcess
  /** As when its machine fails. */
  end(collector: ChildProcess): Promise<void>
  /** Waits until each cluster is recorded as far as it is written now. */
  reached(withinMs: number): Promise<void>
  /** What each cluster's etcd says that happened, and what the record says: equal where nothing is lost or doubled. */
  compare(): Promise<
    readonly { readonly name: string; readonly told: WitnessEvent[]; readonly recorded: WitnessEvent[] }[]
  >
  dispose(): Promise<void>
}

/** With one collector, that makes the tables. */
export async function startFleet(names: readonly string[]): Promise<Fleet> {
  const server = await startPostgres()
  const databaseUrl = await createDatabase(server.url)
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
    // What nobody reads would stop it once the pipe is full.
    child.stderr.resume()
    collectors.add(child)
    child.once('exit', () => collectors.delete(child))
    return child
  }
  const end = async (child: ChildProcess) => {
    const gone = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGKILL')
    await gone
  }
  collect()
  const reader = await openReader({ databaseUrl, waitMs: 30_000 })
  const storedOf = async (name: string) => (await reader.cluster(name))?.epochs.at(-1)?.storedRevision ?? 0n

  return {
    server,
    databaseUrl,
    reader,
    clusters,
    collectors,
    collect,
    end,
    async reached(withinMs) {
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
      const found = []
      for (const [name, etcd] of clusters) {
        const cluster = await recordedCluster(reader, name)
        const head = await headRevision(etcd)
        const recorded = (await recordedEvents(reader, cluster, 1)).filter((event) => event.revision <= head)
        found.push({ name, recorded, told: await witnessEvents(etcd, etcdctl, 1n, head) })
      }
      return found
    },
    async dispose() {
      await Promise.all([...collectors].map(end))
      await reader.close()
      await server.dispose()
      await Promise.all([...clusters.values()].map((etcd) => etcd.stop()))
      await bundle.remove()
    },
  }
}
