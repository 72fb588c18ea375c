import { spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { startEtcd } from '../../support/etcd/etcdServer'
import { readRecordedHistory } from '../../support/history/recordedHistory'
import { until } from '../../support/until'
import { cpuSeconds, processesUnder, totalPssMiB, writtenBytes } from '../measure'
import { healthOf, waitUntilStored } from '../productApi'
import { replicate } from '../replicatedHistory'
import type { Bench, Figures } from '../scenario'
import { roundSeconds, rounds, settleSeconds } from '../settings'
import { together } from '../versions'

const perSecond = 150

/** Replays recorded Kubernetes writes one by one into one etcd, which all versions and `etcdctl watch` follow. */
export async function* kubernetesWrites(bench: Bench): Figures {
  const round = await startLoad(bench)
  await round(settleSeconds(30))
  const [results] = await together([roundSeconds], rounds, round)
  for (const [cost, name, unit] of [
    ['cpu', 'CPU', '% of a core'],
    ['memory', 'memory', 'MiB'],
    ['bytes', 'disk per change', 'bytes'],
  ] as const) {
    yield {
      name: `${perSecond} Kubernetes writes per second: ${name}`,
      unit,
      rounds: bench.versions.map((_, at) => results.map(({ ofProducts }) => ofProducts[at][cost])),
      peer: { name: '`etcdctl watch`', rounds: results.map(({ ofWatch }) => ofWatch[cost]) },
    }
  }
}

/** Returns a function that writes for some time, and reports the costs of etcdctl and of each version. */
async function startLoad({ versions, defer }: Bench) {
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
  let putBytes = 0
  const write = async () => {
    const { op, key, value } = events.next().value
    putBytes += value.length
    const { header } = await (op === 'put' ? client.put(key).value(value) : client.delete().key(key))
    return Number(header.revision)
  }
  await waitForAll(await write())

  const storedBytes = async () => [
    writtenBytes(watch.pid),
    ...(await Promise.all(products.map(healthOf))).map(({ store }) => store.sizeBytes),
  ]

  return async (seconds: number) => {
    const watchers = [[watch.pid], ...products.map((product) => processesUnder(product.serverPid()))]
    const bytesBefore = await storedBytes()
    const cpuBefore = watchers.map(cpuSeconds)
    const startedMs = performance.now()
    const writes: Promise<number>[] = []
    for (let i = 0; i < perSecond * seconds; i++) {
      await sleep(Math.max(0, startedMs + (i * 1_000) / perSecond - performance.now()))
      writes.push(write())
    }
    const head = Math.max(...(await Promise.all(writes)))
    const cpuAfter = watchers.map(cpuSeconds)
    const memory = watchers.map(totalPssMiB)
    // A version or peer that stopped following would otherwise look cheap.
    await waitForAll(head)
    await until('etcdctl to print every value', () => writtenBytes(watch.pid) >= putBytes)
    const bytesAfter = await storedBytes()
    const [ofWatch, ...ofProducts] = watchers.map((_, at) => ({
      cpu: (100 * (cpuAfter[at] - cpuBefore[at])) / seconds,
      memory: memory[at],
      bytes: (bytesAfter[at] - bytesBefore[at]) / writes.length,
    }))
    return { ofWatch, ofProducts }
  }
}
