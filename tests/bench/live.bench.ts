import { openReader } from '../../lib/store'
import { headRevision } from '../support/etcd/etcdOracle'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { discardLoad, prepareLoad, runLoad } from './benchProcess'
import { withEtcdctlWatch } from './etcdctlWatch'
import { quantile, report, storedRevision, watchMemory } from './measure'
import { size, startSizedEtcd } from './size'

/**
 * Compares etcd's maximum put rate in two setups: with etcdscope attached, and with `etcdctl watch --prefix ''`. The
 * runs alternate on new etcd instances, so that machine noise affects both.
 */

const rounds = 3
const seconds = 8
const clients = 400

await prepareLoad()
const rates = { etcdscope: [] as number[], etcdctl: [] as number[] }
const backlogSeconds: number[] = []
const peaks: number[] = []
for (let round = 0; round < rounds; round++) {
  rates.etcdctl.push(await withEtcdctl())
  rates.etcdscope.push(await withEtcdscope())
}
await discardLoad()
const ratio = quantile(rates.etcdscope, 0.5) / quantile(rates.etcdctl, 0.5)
const met = report(
  'live put rate over etcdctl watch',
  ratio,
  '×',
  {
    bound: 0.97,
    sense: 'at least',
    why: 'etcd, its clients and the collector share the CPU and the disk here, so storing changes slows etcd down.',
  },
  `puts/s etcdscope ${rates.etcdscope.map(Math.round)}, etcdctl ${rates.etcdctl.map(Math.round)}`,
)
const drained = report(
  'time to drain the backlog after the load',
  Math.max(...backlogSeconds),
  ' s',
  { bound: seconds, sense: 'at most' },
  'all of it durable',
)
const small = report(
  'memory during the load',
  Math.max(...peaks),
  ' MiB',
  { bound: 400, sense: 'at most' },
  'the larger of web and collector',
)
process.exitCode = met && drained && small ? 0 : 1

function withEtcdctl(): Promise<number> {
  return withEtcdctlWatch(async ({ endpoint }) => {
    const load = await runLoad(endpoint, 'saturate', seconds, clients, size.valueBytes)
    return load.puts / load.seconds
  })
}

async function withEtcdscope(): Promise<number> {
  const { etcd, endpoint, head: first } = await startSizedEtcd()
  const product = await startProduct({ ETCDCTL_ENDPOINTS: endpoint })
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  try {
    await until('recording to be live', async () => (await storedRevision(reader)) >= first, 300_000)
    // Startup is not measured, so this waits until every process is working.
    await until('the rules to be evaluated', () => isEvaluating(product.address), 30_000)
    const collectorPid = await product.collectorPid()
    const memory = watchMemory({ web: product.serverPid, collector: () => collectorPid })
    const load = await runLoad(endpoint, 'saturate', seconds, clients, size.valueBytes)
    const endMs = performance.now()
    const head = await headRevision(etcd)
    await until('the backlog to be stored', async () => (await storedRevision(reader)) >= Number(head), 120_000)
    backlogSeconds.push((performance.now() - endMs) / 1000)
    peaks.push(...Object.values(memory()))
    return load.puts / load.seconds
  } finally {
    await reader.close()
    await product.dispose()
    await etcd.stop()
  }
}

async function isEvaluating(address: string): Promise<boolean> {
  const response = await fetch(`${address}/api/v1/alert-rules`)
  const { items } = (await response.json()) as { items: { evaluatedAt: string | null }[] }
  return items.some(({ evaluatedAt }) => evaluatedAt !== null)
}
