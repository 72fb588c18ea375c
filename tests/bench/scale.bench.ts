/**
 * Fits the resource model of docs/operations/sizing-and-retention.md, which predicts usage from the number of members
 * and the change rate. It then checks the model on three other sizes. The changes come from replicatedHistory.ts.
 *
 *   npm run bench scale      takes about nine minutes and needs an idle machine
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { openReader } from '../../lib/store'
import { startEtcd } from '../support/etcd/etcdServer'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { startProduct } from '../support/product/product'
import { cpuSeconds, processesUnder, report, residentMiB } from './measure'
import { replicate } from './replicatedHistory'

const members = 3
const settleMs = 35_000
const measuredSeconds = 30
const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-scale-'))
const history = replicate(readRecordedHistory(), 1_000_000)

interface Size {
  readonly clusters: number
  /** The rate per cluster. */
  readonly changesPerSecond: number
}

interface Usage extends Size {
  /** CPU usage as a fraction of one core. */
  readonly share: number
  readonly memoryMiB: number
  readonly bytesEach: number
}

/** Writes evenly spaced changes until the signal aborts. */
async function write(client: Etcd3, perSecond: number, signal: AbortSignal): Promise<void> {
  const startedMs = Date.now()
  for (let index = 0; !signal.aborted && perSecond > 0; index++) {
    const waitMs = startedMs + (index * 1000) / perSecond - Date.now()
    if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs))
    const { value: event } = history.next()
    if (event === undefined) return
    if (event.op === 'put') await client.put(event.key).value(event.value)
    else await client.delete().key(event.key)
  }
}

/** Measures resource usage at one size. A single new etcd is configured under several names to act as many clusters. */
async function measureUsage({ clusters, changesPerSecond }: Size): Promise<Usage> {
  const etcd = await startEtcd({ version: '3.5', members })
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  const config = path.join(folder, `${clusters}-${changesPerSecond}.yaml`)
  const listed = Array.from({ length: clusters }, (_, at) => `  - { name: c${at}, endpoints: [ ${etcd.endpoints} ] }`)
  await writeFile(config, `clusters:\n${listed.join('\n')}\n`)
  const product = await startProduct({ ETCDSCOPE_CONFIG: config })
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  const stop = new AbortController()
  const writing = write(client, changesPerSecond, stop.signal)
  const totals = async () => {
    const rows = await reader.clusters()
    const revisions = rows.reduce((sum, row) => sum + Number(row.epochs.at(-1)?.storedRevision ?? 0n), 0)
    return { revisions, bytes: (await reader.usage()).usedBytes }
  }
  try {
    await new Promise((resolve) => setTimeout(resolve, settleMs))
    const pids = processesUnder(product.serverPid() ?? 0)
    const [before, from] = [await totals(), cpuSeconds(pids)]
    await new Promise((resolve) => setTimeout(resolve, measuredSeconds * 1_000))
    const share = (cpuSeconds(pids) - from) / measuredSeconds
    const after = await totals()
    return {
      clusters,
      changesPerSecond,
      share,
      memoryMiB: pids.reduce((sum, pid) => sum + residentMiB(pid), 0),
      bytesEach: (after.bytes - before.bytes) / Math.max(1, after.revisions - before.revisions),
    }
  } finally {
    stop.abort()
    await writing
    await reader.close()
    await product.dispose()
    client.close()
    await etcd.stop()
  }
}

const percent = (share: number) => `${(share * 100).toFixed(1)} %`

try {
  const one = await measureUsage({ clusters: 1, changesPerSecond: 0 })
  const many = await measureUsage({ clusters: 16, changesPerSecond: 0 })
  const eachMember = (many.share - one.share) / ((many.clusters - one.clusters) * members)
  const base = one.share - eachMember * members
  const busy = await measureUsage({ clusters: 4, changesPerSecond: 60 })
  const eachChange =
    (busy.share - base - eachMember * busy.clusters * members) / (busy.clusters * busy.changesPerSecond)
  console.log(
    `      at rest ${percent(base)} of a core, each member ${percent(eachMember)}, each change ${Math.round(eachChange * 1e6)} µs and ${Math.round(busy.bytesEach)} B on disk`,
  )
  console.log(
    `      memory ${Math.round(one.memoryMiB)} MiB with one cluster, ${Math.round(many.memoryMiB)} MiB with ${many.clusters}`,
  )
  const results: boolean[] = []
  for (const size of [
    { clusters: 1, changesPerSecond: 150 },
    { clusters: 8, changesPerSecond: 20 },
    { clusters: 24, changesPerSecond: 10 },
  ]) {
    const { share, memoryMiB, bytesEach } = await measureUsage(size)
    const changes = size.clusters * size.changesPerSecond
    const predicted = base + eachMember * size.clusters * members + eachChange * changes
    const detail = `${size.clusters} clusters with ${size.changesPerSecond} changes/s: ${percent(share)} of a core, ${percent(predicted)} by the model; ${Math.round(memoryMiB)} MiB, ${Math.round(bytesEach)} B a change`
    results.push(report('measured over the model', share / predicted, '×', { bound: 1.25, sense: 'at most' }, detail))
  }
  if (results.includes(false)) process.exitCode = 1
} finally {
  await rm(folder, { recursive: true, force: true })
}
