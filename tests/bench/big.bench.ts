/**
 * Runs each load at a tenth of its size and at full size, with a real etcd and the complete product. Time must grow at
 * most linearly, memory must stay bounded, and every change must be stored.
 *
 *   npm run bench big                       takes several minutes
 *   BIG_ONLY=first BIG_ENGINE=postgresql npm run bench big
 *   BIG_ONLY=values BIG_VALUES=5400 npm run bench big     uses an 8 GiB etcd and 30 GB of temporary files
 */
import { openReader } from '../../lib/store'
import { headRevision } from '../support/etcd/etcdOracle'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { openTables } from '../support/history/databaseTables'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { discardLoad, prepareLoad, runLoad } from './benchProcess'
import { report, storedRevision, watchMemory } from './measure'

type Write = (etcd: EtcdCluster, size: number) => Promise<unknown>

interface Load {
  readonly name: string
  readonly size: number
  /** Writes data that is compacted before etcdscope starts. Without `live`, the initial keyspace read is timed. */
  readonly before?: Write
  readonly live?: Write
}

const puts =
  (mode: string, pace: number, valueBytes: number): Write =>
  (etcd, size) =>
    runLoad(etcd.endpoints[0] ?? '', mode, size, pace, valueBytes)

const loads: readonly Load[] = [
  { name: 'first read, keys of 1 KiB', size: 1_000_000, before: puts('bulk', 0, 1024) },
  { name: 'values of 1.5 MiB', size: Number(process.env.BIG_VALUES ?? 600), before: puts('random', 2, 1_570_000) },
  { name: 'burst of 20,000 a second', size: 200_000, live: puts('bulk', 20_000, 1024) },
  {
    name: 'one delete-range',
    size: 100_000,
    before: puts('bulk', 0, 1024),
    live: (etcd) => etcd.etcdctl('del', 'bulk/', '--prefix'),
  },
]
/** The full load is ten times as large, so it may take ten times as long, plus a margin for variation between runs. */
const growthGoal = {
  bound: 13,
  sense: 'at most',
  why: 'Likely cause (not measured): a tenth fits in the etcd, database and OS caches, while the full size is read from disk.',
} as const
const deadlineMs = 900_000

await prepareLoad()
const server = process.env.BIG_ENGINE === 'postgresql' ? await startPostgres() : null
const results: boolean[] = []
try {
  for (const load of loads.filter(({ name }) => name.includes(process.env.BIG_ONLY ?? ''))) {
    const [tenth, full] = [await measure(load, load.size / 10), await measure(load, load.size)]
    const took = `${load.size} in ${full.seconds.toFixed(1)} s, a tenth in ${tenth.seconds.toFixed(1)} s`
    const growth = full.seconds / tenth.seconds
    const memory = `of the collector; for a tenth ${Math.round(tenth.peakMiB)} MiB`
    results.push(
      report(`${load.name}: time over a tenth`, growth, '×', growthGoal, took),
      report(`${load.name}: memory`, full.peakMiB, ' MiB', { bound: 600, sense: 'at most' }, memory),
    )
  }
} finally {
  await server?.dispose()
  await discardLoad()
}
process.exitCode = results.every(Boolean) ? 0 : 1

async function measure({ before, live }: Load, size: number): Promise<{ seconds: number; peakMiB: number }> {
  const cleanups: (() => Promise<unknown>)[] = []
  try {
    const args = [`--quota-backend-bytes=${10 * 1024 ** 3}`, '--snapshot-count=1000']
    const etcd = await startEtcd({ version: '3.5', members: 1, args })
    cleanups.push(() => etcd.stop())
    await before?.(etcd, size)
    await etcd.etcdctl('put', 'last', 'one')
    // `--physical` waits for the compaction to finish. An 8 GiB etcd may not respond for minutes while it compacts.
    await etcd.etcdctl('compact', '--physical', '--command-timeout=10m', String(await headRevision(etcd)))
    const postgresEnv = server === null ? null : { DATABASE_URL: await createDatabase(server.url) }
    const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints[0] ?? '', ...postgresEnv })
    cleanups.push(product.dispose)
    const databaseUrl = postgresEnv?.DATABASE_URL ?? product.databaseUrl
    const reader = await openReader({ databaseUrl })
    const pid = await until('the collector', () => product.collectorPid())
    const memory = watchMemory({ collector: () => pid })
    cleanups.push(
      () => reader.close(),
      async () => memory(),
    )
    const stored = async () => {
      const head = Number(await headRevision(etcd))
      await until('all of it to be stored', async () => (await storedRevision(reader)) >= head, deadlineMs)
    }
    await stored()
    // Timing starts when the first epoch begins, which excludes the program's startup.
    let fromMs = (await reader.clusters())[0]?.epochs[0]?.startedMs ?? Number.NaN
    if (live !== undefined) {
      fromMs = Date.now()
      await live(etcd, size)
      await stored()
    }
    const found = { seconds: (Date.now() - fromMs) / 1000, peakMiB: memory().collector ?? Number.NaN }
    for (const line of product.output) if (/stalled|throttling|failed|not /.test(line)) console.log(`      ${line}`)
    const tables = openTables(databaseUrl)
    const [changes, written] = [tables.cell('SELECT count(*) FROM change'), 1 + size * (before && live ? 2 : 1)]
    tables.close()
    if (changes !== written) throw new Error(`${written} changes were written, and ${changes} recorded`)
    return found
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
  }
}
