/**
 * Fits a model that predicts CPU and memory from the numbers of clusters, members, objects and writes. It then checks
 * the model on three other sizes. It takes about eleven minutes.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as passed } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { openReader } from '../../lib/store'
import { startEtcd } from '../support/etcd/etcdServer'
import { readRecordedHistory } from '../support/history/recordedHistory'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { withCleanup } from './compare/versions'
import { loadLargeCluster } from './largeCluster'
import { cpuSeconds, processesUnder, pssMiB, quantile, report } from './measure'
import { replicate } from './replicatedHistory'

const settleSeconds = 20
/** The first read of many objects leaves garbage and compilation work, which take longer to end. */
const settleLargeSeconds = 60
const measuredSeconds = 21

/** The number of clusters and the size of each. Every cluster receives writes, because Kubernetes is never idle. */
interface Size {
  readonly clusters: number
  readonly members: 1 | 3
  readonly pods: number
  readonly changesPerSecond: number
}

interface Usage extends Size {
  /** The objects of each cluster at the start. */
  readonly objects: number
  /** In percent of one core. */
  readonly cpu: number
  readonly memoryMiB: number
  readonly bytesPerChange: number
}

/** Writes evenly spaced changes until the signal aborts. */
async function write(client: Etcd3, perSecond: number, signal: AbortSignal): Promise<void> {
  const history = replicate(readRecordedHistory(), 1_000_000)
  const startedMs = Date.now()
  for (let index = 0; !signal.aborted; index++) {
    const waitMs = startedMs + (index * 1000) / perSecond - Date.now()
    if (waitMs > 0) await passed(waitMs)
    const { value: event } = history.next()
    if (event === undefined) return
    if (event.op === 'put') await client.put(event.key).value(event.value)
    else await client.delete().key(event.key)
  }
}

/** Measures resource usage at one size. A single new etcd is configured under several names to act as many clusters. */
const measureUsage = (size: Size): Promise<Usage> =>
  withCleanup(async (defer) => {
    const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-scale-'))
    defer(() => rm(folder, { recursive: true, force: true }))
    const etcd = await startEtcd({ version: '3.5', members: size.members })
    defer(etcd.stop)
    const client = new Etcd3({ hosts: [...etcd.endpoints] })
    defer(() => client.close())
    if (size.pods > 0) await loadLargeCluster(client, size.pods)
    const objects = await client.getAll().count()
    const config = path.join(folder, 'clusters.yaml')
    const names = Array.from({ length: size.clusters }, (_, at) => `c${at}`)
    const clusters = names.map((name) => ({ name, endpoints: etcd.endpoints }))
    await writeFile(config, JSON.stringify({ clusters }))
    const product = await startProduct({ ETCDSCOPE_CONFIG: config })
    defer(product.dispose)
    const reader = await openReader({ databaseUrl: product.databaseUrl })
    defer(() => reader.close())

    const { revision } = (await client.put('/loaded').value('1')).header
    const isDerived = async () => {
      const rows = await reader.clusters()
      const derived = await Promise.all(rows.map((row) => reader.derivedThrough(row, 1)))
      return derived.filter((one) => (one ?? 0n) >= BigInt(revision)).length === size.clusters
    }
    await until('the first read', isDerived, 600_000)
    const stop = new AbortController()
    const writing = write(client, size.changesPerSecond, stop.signal)
    defer(() => Promise.all([stop.abort(), writing]))
    await passed((size.pods >= 10_000 ? settleLargeSeconds : settleSeconds) * 1_000)

    const pids = processesUnder(product.serverPid() ?? 0)
    const totals = async () => {
      const rows = await reader.clusters()
      const changes = rows.reduce((sum, row) => sum + Number(row.epochs.at(-1)?.storedRevision ?? 0n), 0)
      return { changes, bytes: (await reader.usage()).usedBytes, cpu: cpuSeconds(pids), ms: performance.now() }
    }
    const before = await totals()
    const memory: number[] = []
    for (let second = 0; second < measuredSeconds; second += 3) {
      await passed(3_000)
      memory.push(pids.reduce((sum, pid) => sum + pssMiB(pid), 0))
    }
    const after = await totals()
    const cpu = (100_000 * (after.cpu - before.cpu)) / (after.ms - before.ms)
    const bytesPerChange = (after.bytes - before.bytes) / Math.max(1, after.changes - before.changes)
    const usage = { ...size, objects, cpu, memoryMiB: quantile(memory, 0.5), bytesPerChange }
    console.log(`      ${describe(usage)}`)
    return usage
  })

function describe({ clusters, members, objects, changesPerSecond, cpu, memoryMiB, bytesPerChange }: Usage): string {
  const size = `${clusters} × (${members} members, ${objects} objects, ${changesPerSecond} changes/s)`
  return `${size}: ${cpu.toFixed(1)} % of a core, ${Math.round(memoryMiB)} MiB, ${Math.round(bytesPerChange)} B per change`
}

// These sizes vary the clusters, members, write rate and objects, so that `fit` can isolate the cost of each.
const small: Size = { clusters: 1, members: 3, pods: 0, changesPerSecond: 2 }
const one = await measureUsage(small)
const many = await measureUsage({ ...small, clusters: 16 })
const singleMembers = await measureUsage({ ...small, clusters: 16, members: 1 })
const busy = await measureUsage({ ...small, clusters: 4, changesPerSecond: 60 })
const large = await measureUsage({ ...small, pods: 10_000 })

function fit(resource: 'cpu' | 'memoryMiB', unit: string): (size: Usage) => number {
  const smallCluster = (many[resource] - one[resource]) / (many.clusters - 1)
  const base = one[resource] - smallCluster
  const member = (many[resource] - singleMembers[resource]) / (many.clusters * (many.members - singleMembers.members))
  const change =
    (busy[resource] - base - busy.clusters * smallCluster) /
    (busy.clusters * (busy.changesPerSecond - small.changesPerSecond))
  const object = (large[resource] - one[resource]) / large.objects
  const cluster = smallCluster - small.members * member - small.changesPerSecond * change
  const terms = { base, cluster, member, 'change per second': change, '1,000 objects': 1_000 * object }
  const listed = Object.entries(terms).map(([name, value]) => `${name} ${value.toPrecision(3)}`)
  console.log(`      Model in ${unit}: ${listed.join(', ')}`)
  return ({ clusters, members, objects, changesPerSecond }) =>
    base + clusters * (cluster + members * member + objects * object + changesPerSecond * change)
}
const models = { cpu: fit('cpu', '% of a core'), memoryMiB: fit('memoryMiB', 'MiB') }

for (const size of [
  { ...small, pods: 20_000, changesPerSecond: 150 },
  { ...small, clusters: 8, pods: 500, changesPerSecond: 20 },
  { ...small, clusters: 20, changesPerSecond: 5 },
]) {
  const usage = await measureUsage(size)
  for (const resource of ['cpu', 'memoryMiB'] as const) {
    const predicted = models[resource](usage)
    const error = 100 * Math.abs(predicted / usage[resource] - 1)
    const detail = `predicted ${predicted.toFixed(1)}, measured ${usage[resource].toFixed(1)}`
    report(`Error of the model for ${resource}`, error, ' %', { bound: 25, sense: 'at most' }, detail)
  }
}
