import { setTimeout as sleep } from 'node:timers/promises'
import { timeFirstVisits } from '../firstVisits'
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

/** Each version reads one large cluster once, and is then restarted and visited in each round. */
export const large = (versions: readonly Version[]): Promise<Figure[]> =>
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
      return { version, product, memory, first, all, cpu, peak }
    })
    await changeLargeCluster(client, largePods)
    const visits = await together(reads.flat(), rounds, async ({ version, product, memory }) => {
      memory.takePeak()
      await product.start()
      await changeWorkload(client, product)
      await sleep(settleMs)
      const slowest = await timeFirstVisits(product.address)
      const peak = memory.takePeak().total
      await product.stop()
      const named = slowest.slice(0, 3).map(({ name, seconds }) => `${name} ${seconds.toFixed(2)} s`)
      console.log(`  ${version.name}: ${named.join(', ')}`)
      return { seconds: slowest[0].seconds, peak }
    })
    return [
      {
        name: `First workload listed, with ${largePods} Pods, s`,
        rounds: pick(reads, (r) => r.first),
        ratioAtMost: 0.25,
      },
      { name: '  All workloads derived, s', rounds: pick(reads, (r) => r.all) },
      { name: '  CPU time until then, s', rounds: pick(reads, (r) => r.cpu) },
      { name: 'Slowest request of a first visit, s', rounds: pick(visits, (r) => r.seconds), ratioAtMost: 0.33 },
      { name: 'Peak memory (PSS) during the first read, MiB', rounds: pick(reads, (r) => r.peak), ratioAtMost: 1 },
      {
        name: 'Peak memory (PSS) of a restart and the visits, MiB',
        rounds: pick(visits, (r) => r.peak),
        ratioAtMost: 1,
      },
    ]
  })
