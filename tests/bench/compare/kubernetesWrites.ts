import { spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { startEtcd } from '../../support/etcd/etcdServer'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { cpuSeconds, processesUnder } from '../measure'
import { replicate } from '../replicatedHistory'
import { type Figure, together, type Version, waitUntilStored, withCleanup } from './versions'

const perSecond = 150
const warmUpSeconds = 30
/** The periodic jobs have intervals that divide a minute. A median of shorter rounds would leave out the rarer jobs. */
export const roundSeconds = 60
const rounds = Number(process.env.BENCH_ROUNDS ?? 3)

/** Replays recorded Kubernetes writes one by one into one etcd, which all versions and `etcdctl watch` follow. */
export const kubernetesWrites = (versions: readonly Version[]): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    const { round } = await startLoad(versions, defer)
    await round(warmUpSeconds)
    const results = []
    for (let at = 0; at < rounds; at++) results.push(await round(roundSeconds))
    return [
      {
        name: 'CPU at 150 Kubernetes writes per second, % of a core',
        rounds: versions.map((_, at) => results.map(({ cpu }) => (100 * cpu[at]) / roundSeconds)),
        ratioAtMost: 1,
      },
      {
        name: '  Over etcdctl watch',
        rounds: versions.map((_, at) => results.map(({ cpu, watchCpu }) => cpu[at] / watchCpu)),
        atMost: 4,
      },
    ]
  })

/** `round` writes for some time, and reports the CPU time of each version, of etcdctl and of any further processes. */
export async function startLoad(versions: readonly Version[], defer: (cleanup: () => unknown) => void) {
  const etcd = await startEtcd({ version: '3.5' })
  defer(etcd.stop)
  const [endpoint] = etcd.endpoints
  const client = new Etcd3({ hosts: endpoint })
  defer(() => client.close())
  const { etcdctl } = await etcdBinary('3.5')
  const watch = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix'], { stdio: 'ignore' })
  defer(() => watch.kill())
  // The versions start together, so that their periodic jobs examine the same state of the cluster.
  const started = await together(versions, 1, async (version) => {
    const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
    defer(product.dispose)
    return product
  })
  const products = started.flat()
  const waitForAll = (revision: number) => Promise.all(products.map((one) => waitUntilStored(one, revision)))
  const events = replicate(readRecordedHistory(), Number.MAX_SAFE_INTEGER)
  const write = async () => {
    const { op, key, value } = events.next().value
    const { header } = await (op === 'put' ? client.put(key).value(value) : client.delete().key(key))
    return Number(header.revision)
  }
  await waitForAll(await write())

  const round = async (seconds: number, others: number[] = []) => {
    const watchers = [
      [watch.pid],
      ...products.map((one) => processesUnder(one.serverPid())),
      ...others.map((pid) => [pid]),
    ]
    const before = watchers.map(cpuSeconds)
    const startedMs = performance.now()
    const writes: Promise<number>[] = []
    for (let i = 0; i < perSecond * seconds; i++) {
      await sleep(Math.max(0, startedMs + (i * 1_000) / perSecond - performance.now()))
      writes.push(write())
    }
    const head = Math.max(...(await Promise.all(writes)))
    const [watchCpu, ...cpu] = watchers.map((pids, at) => cpuSeconds(pids) - before[at])
    // A version that stopped recording would otherwise look cheap.
    await waitForAll(head)
    return { cpu: cpu.slice(0, products.length), watchCpu, othersCpu: cpu.slice(products.length), head }
  }
  return { endpoint, round }
}
