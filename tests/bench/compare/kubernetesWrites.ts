import { spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { startEtcd } from '../../support/etcd/etcdServer'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { cpuSeconds, processesUnder } from '../measure'
import { replicate } from '../replicatedHistory'
import { alternate, type Figure, pick, type Version, waitUntilStored, withCleanup } from './versions'

const [perSecond, warmUpRounds, rounds] = [150, 3, 3]
export const roundSeconds = 12
/** One round contains a varying number of alert evaluations. Five rounds are a multiple of their periods. */
const sharedRounds = 5

/** Replays recorded Kubernetes writes one by one. Each version has its own etcd, which `etcdctl watch` also follows. */
export const kubernetesWrites = (versions: readonly Version[]): Promise<Figure[]> =>
  withCleanup(async (defer) => {
    const loads = []
    for (const version of versions) loads.push((await startLoad(version, defer)).round)
    // The warm-up is not measured, so the versions do it at the same time.
    for (let round = 0; round < warmUpRounds; round++) await Promise.all(loads.map((load) => load()))
    const results = await alternate(loads, rounds, (load) => load())
    const sharedCpu = versions.map(() => 0)
    for (let round = 0; round < sharedRounds; round++) {
      for (const [at, { cpu }] of (await Promise.all(loads.map((load) => load()))).entries()) sharedCpu[at] += cpu
    }
    return [
      {
        name: 'CPU at 150 Kubernetes writes per second, over etcdctl watch',
        rounds: pick(results, (r) => r.cpu / r.watchCpu),
        atMost: 4,
      },
      { name: '  % of a core', rounds: pick(results, (r) => (100 * r.cpu) / roundSeconds) },
      {
        name: '  % of a core, over one minute in which both versions run',
        rounds: sharedCpu.map((cpu) => [(100 * cpu) / (sharedRounds * roundSeconds)]),
        ratioAtMost: 1,
      },
    ]
  })

/** `round` writes for one round, and reports the CPU time of both watchers and of any further processes. */
export async function startLoad(version: Version, defer: (cleanup: () => unknown) => void) {
  const etcd = await startEtcd({ version: '3.5' })
  defer(etcd.stop)
  const [endpoint] = etcd.endpoints
  const client = new Etcd3({ hosts: endpoint })
  defer(() => client.close())
  const { etcdctl } = await etcdBinary('3.5')
  const watch = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix'], { stdio: 'ignore' })
  defer(() => watch.kill())
  const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
  defer(product.dispose)
  const events = replicate(readRecordedHistory(), Number.MAX_SAFE_INTEGER)
  const write = async () => {
    const { op, key, value } = events.next().value
    const { header } = await (op === 'put' ? client.put(key).value(value) : client.delete().key(key))
    return Number(header.revision)
  }
  await waitUntilStored(product, await write())

  const round = async (others: number[] = []) => {
    const watchers = [processesUnder(product.serverPid()), [watch.pid], ...others.map((pid) => [pid])]
    const before = watchers.map(cpuSeconds)
    const startedMs = performance.now()
    const writes: Promise<number>[] = []
    for (let i = 0; i < perSecond * roundSeconds; i++) {
      await sleep(Math.max(0, startedMs + (i * 1_000) / perSecond - performance.now()))
      writes.push(write())
    }
    const head = Math.max(...(await Promise.all(writes)))
    const [cpu, watchCpu, ...othersCpu] = watchers.map((pids, at) => cpuSeconds(pids) - before[at])
    // A version that stopped recording would otherwise look cheap.
    await waitUntilStored(product, head)
    return { cpu, watchCpu, othersCpu, head }
  }
  return { endpoint, round }
}
