import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Etcd3 } from 'etcd3'
import type { Product } from '../../support/product/product'
import { mainDataSeconds, timeFirstVisits } from '../firstVisits'
import { loadLargeCluster } from '../largeCluster'
import { changeLargeCluster } from '../largePages'
import {
  changeWorkload,
  largePods,
  samplePss,
  settleMs,
  startLargeEtcd,
  untilAnyWorkload,
  untilDerived,
} from '../largeProduct'
import { cpuSeconds, processesUnder } from '../measure'
import { type Figure, pick, together, type Version, withCleanup } from './versions'

const rounds = Number(process.env.BENCH_ROUNDS ?? 3)

export const large = (versions: readonly Version[]): Promise<Figure[]> =>
  process.env.LARGE_DIR === undefined ? readAndVisit(versions) : visitCopies(versions, process.env.LARGE_DIR)

/** Each version reads one large cluster once, and is then restarted and visited in each round. */
const readAndVisit = (versions: readonly Version[]): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    const { endpoint, client } = await startLargeEtcd(defer)
    await loadLargeCluster(client, largePods)
    const reads = await together(versions, 1, async (version) => {
      const startedMs = performance.now()
      const seconds = () => (performance.now() - startedMs) / 1000
      const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
      defer(product.dispose)
      const memory = samplePss(product)
      defer(memory.stop)
      const first = await untilAnyWorkload(product).then(seconds)
      const all = await untilDerived(product).then(seconds)
      const cpu = cpuSeconds(processesUnder(product.serverPid()))
      const peak = memory.takePeak().total
      // This gives the deriver the time to write its checkpoint.
      await sleep(settleMs)
      await product.stop()
      return { product, memory, first, all, cpu, peak }
    })
    return [
      {
        name: `First workload listed, with ${largePods} Pods, s`,
        rounds: pick(reads, (r) => r.first),
        ratioAtMost: 0.25,
      },
      { name: '  All workloads derived, s', rounds: pick(reads, (r) => r.all) },
      { name: '  CPU time until then, s', rounds: pick(reads, (r) => r.cpu) },
      { name: 'Peak memory (PSS) during the first read, MiB', rounds: pick(reads, (r) => r.peak), ratioAtMost: 1 },
      ...(await visit(reads.flat(), client)),
    ]
  })

/** Skips the first read. Each version gets a copy of the recording that `npm run bench large` has kept in a folder. */
const visitCopies = (versions: readonly Version[], kept: string): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    async function copyOf(name: string): Promise<string> {
      const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-large-'))
      defer(() => rm(folder, { recursive: true, force: true }))
      await cp(path.join(kept, name), folder, { recursive: true })
      return folder
    }
    const { endpoint, client } = await startLargeEtcd(defer, `--data-dir=${await copyOf('etcd')}`)
    const subjects = await together(versions, 1, async (version) => {
      const databaseUrl = `file:${path.join(await copyOf('etcdscope'), 'etcdscope.db')}`
      // This start applies the version's migrations.
      const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint, DATABASE_URL: databaseUrl })
      defer(product.dispose)
      await product.stop()
      const memory = samplePss(product)
      defer(memory.stop)
      return { product, memory }
    })
    return visit(subjects.flat(), client)
  })

async function visit(
  subjects: { product: Product; memory: ReturnType<typeof samplePss> }[],
  client: Etcd3,
): Promise<Figure[]> {
  await changeLargeCluster(client, largePods)
  const results = await together(subjects, rounds, async ({ product, memory }) => {
    memory.takePeak()
    await product.start()
    await changeWorkload(client, product)
    await sleep(settleMs)
    const visits = await timeFirstVisits(product.address)
    const peak = memory.takePeak().total
    await product.stop()
    return { visits, peak }
  })
  const longest = (kind: 'main' | 'slowest') =>
    pick(results, (r) => Math.max(...r.visits.map((one) => one[kind].seconds)))
  return [
    { name: 'Slowest request of a first visit, s', rounds: longest('slowest'), ratioAtMost: 0.33 },
    { name: 'Slowest request for a main list or chart, s', rounds: longest('main') },
    ...results[0][0].visits.map(({ screen }, at) => ({
      name: `Main data of ${screen}, s`,
      rounds: pick(results, (r) => r.visits[at].mainData),
      atMost: mainDataSeconds,
    })),
    {
      name: 'Peak memory (PSS) of a restart and the visits, MiB',
      rounds: pick(results, (r) => r.peak),
      ratioAtMost: 1,
    },
  ]
}
