import { openReader } from '../../lib/store'
import { headRevision } from '../support/etcd/etcdOracle'
import { startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { discardLoad, prepareLoad, runLoad } from './benchProcess'
import { drainWithEtcdctl } from './etcdctlWatch'
import { report, storedRevision, watchMemory } from './measure'
import { size } from './size'

/** Compares a durable backfill of 200,000 events of 1 KiB with `etcdctl watch --rev=1`, which stores nothing. */

const [, events] = size.catchUp
const goal = {
  bound: 5,
  sense: 'at least',
  why: 'etcdctl is limited by etcd, which rescans the remaining history for every 1,000 revisions. The collector is limited by one core, because the hash chain is sequential. etcdctl gets faster when the same bytes are in fewer revisions.',
} as const

await prepareLoad()
const version = '3.5'
const etcd = await startEtcd({ version, members: 1, args: ['--quota-backend-bytes=4294967296'] })
let product: Product | undefined
try {
  const endpoint = etcd.endpoints[0] ?? ''
  await runLoad(endpoint, ...size.catchUp)
  const head = Number(await headRevision(etcd))

  const peerSeconds = await drainWithEtcdctl(endpoint, events)
  const startedMs = performance.now()
  product = await startProduct({ ETCDCTL_ENDPOINTS: endpoint })
  const collectorPid = await until('the collector process', product.collectorPid)
  const memory = watchMemory({ web: product.serverPid, collector: () => collectorPid })
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  const firstMs = await until(
    'the first stored revision',
    async () => ((await storedRevision(reader)) > 0 ? performance.now() : null),
    60_000,
  )
  await until('the complete history', async () => (await storedRevision(reader)) >= head, 600_000)
  const endMs = performance.now()
  const peak = memory()
  await reader.close()
  const seconds = (endMs - firstMs) / 1000
  const withStart = (endMs - startedMs) / 1000
  const met = report(
    'catch-up over etcdctl watch',
    peerSeconds / seconds,
    '×',
    goal,
    `${events} events: etcdctl ${peerSeconds.toFixed(1)} s, durable ${seconds.toFixed(1)} s (${Math.round(events / seconds)}/s; ${withStart.toFixed(1)} s with the start of the program); peak MiB ${JSON.stringify(peak)}`,
  )
  const small = report(
    'memory during the catch-up',
    Math.max(peak.web ?? 0, peak.collector ?? 0),
    ' MiB',
    {
      bound: 400,
      sense: 'at most',
      why: 'etcd sends 1,000 revisions per batch, regardless of their size, and three batches are in flight.',
    },
    'the larger of the two processes',
  )
  process.exitCode = met && small ? 0 : 1
} finally {
  await product?.dispose()
  await etcd.stop()
  await discardLoad()
}
