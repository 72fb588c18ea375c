/**
 * Measures how soon the overview shows a killed leader while etcdscope loads 150 MB and every core is saturated. It
 * calls the overview's own query, on the product's database.
 */
import { spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { listClusters } from '../../lib/query/service/clusters'
import { openReader } from '../../lib/store'
import { startEtcd } from '../support/etcd/etcdServer'
import { bytesOf, seededRandom } from '../support/generators/seededRandom'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { report } from './measure'

const [values, valueBytes] = [1_500, 100_000]
const deadlineMs = 600_000
const busyProcesses = 2 * availableParallelism()

const etcd = await startEtcd({ version: '3.5', members: 3 })
const client = new Etcd3({ hosts: [...etcd.endpoints] })
const cleanUp: (() => unknown)[] = [() => etcd.stop(), () => client.close()]

try {
  const random = seededRandom(1)
  for (let from = 0; from < values; from += 10) {
    const put = (at: number) =>
      at % 2 === 0
        ? client.put(`/large/${at}`).value(bytesOf(random, valueBytes / 2).toString('hex'))
        : client.put(`/large/${at}`).value(bytesOf(random, 0.75 * valueBytes).toString('base64'))
    await Promise.all(Array.from({ length: 10 }, (_, at) => put(from + at).exec()))
  }
  const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join() })
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  cleanUp.push(
    () => product.dispose(),
    () => reader.close(),
  )
  for (let count = 0; count < busyProcesses; count++) {
    const busy = spawn(process.execPath, ['-e', 'const parent = process.ppid; while (process.ppid === parent);'])
    cleanUp.push(() => busy.kill())
  }

  const overview = async () => (await listClusters({ reader, nowMs: Date.now(), version: 'bench' })).items[0]
  const loading = await until(
    'the first values to be stored',
    async () => {
      const cluster = await overview()
      return cluster?.leader && cluster.quorum.responding === 3 && BigInt(cluster.storedRevision ?? 0) > 20n
        ? cluster
        : null
    },
    deadlineMs,
  )
  const killedMs = performance.now()
  await etcd.members.find(({ name }) => name === loading.leader.name).kill('SIGKILL')

  let shown: { afterMs: number; storedRevision: string } | null = null
  let [polls, stopped, maxLagMs] = [0, 0, 0]
  for (let stored = 0; shown === null || stored <= values; polls++) {
    if (performance.now() - killedMs > deadlineMs) throw new Error(product.output.join('\n'))
    const { state, leader, quorum, lagMs, storedRevision } = await overview()
    // A stale status (`stopped`) also shows no leader. That must not count as detecting the killed leader.
    if (state === 'stopped') stopped++
    else if (leader?.name !== loading.leader.name || quorum.responding < 3) {
      shown ??= { afterMs: performance.now() - killedMs, storedRevision }
    }
    maxLagMs = Math.max(maxLagMs, lagMs ?? 0)
    stored = Number(storedRevision)
    await sleep(200)
  }
  const atMost = (bound: number) => ({ bound, sense: 'at most' as const })
  const met = [
    report(
      'Killed leader on the overview',
      shown.afterMs / 1_000,
      ' s',
      atMost(5),
      `at revision ${shown.storedRevision} of ${values + 1}`,
    ),
    report(
      'Collector shown as stopped',
      stopped,
      ' polls',
      atMost(0),
      `of ${polls}, up to ${Math.round(maxLagMs / 1_000)} s behind`,
    ),
  ]
  process.exitCode = met.every(Boolean) ? 0 : 1
} finally {
  for (const step of cleanUp.toReversed()) await step()
}
