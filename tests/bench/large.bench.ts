/**
 * Measures the first read, the memory and the pages of one large cluster, with a real etcd and the complete product.
 *
 *   npm run bench large                          30,000 Pods, in about 60,000 objects
 *   LARGE_PODS=150000 npm run bench large
 *   LARGE_POSTGRESQL=1 npm run bench large       also copies the history to PostgreSQL, and measures the pages there
 *   LARGE_DIR=/some/folder npm run bench large   keeps etcd's data in `etcd`, and etcdscope's in `etcdscope`
 *
 * A kept folder is reused. Delete its `etcdscope` folder to measure the first read again.
 */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { copyDatabase } from '../../lib/store'
import { startEtcd } from '../support/etcd/etcdServer'
import { startPostgres } from '../support/postgresql/postgresServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { withCleanup } from './compare/versions'
import { reportFirstVisits } from './firstVisits'
import { applicationOf, loadLargeCluster } from './largeCluster'
import { changeLargeCluster, reportAlerts, reportPages } from './largePages'
import { cpuSeconds, processesUnder, programOf, pssMiB, report } from './measure'

const pods = Number(process.env.LARGE_PODS ?? 30_000)
const isLargest = pods > 30_000
const atMost = (bound: number) => ({ bound, sense: 'at most' }) as const
const memoryGoal = atMost(isLargest ? 2_048 : 700)
const deadlineMs = 3_600_000

const cluster = '/api/v1/clusters/default'
const [deploymentKey, deployment] = applicationOf(0)[0]
const requestSeconds = isLargest ? 1.5 : 1

await withCleanup(async (defer) => {
  const folder = path.resolve(process.env.LARGE_DIR ?? (await mkdtemp(path.join(tmpdir(), 'etcdscope-large-'))))
  if (process.env.LARGE_DIR === undefined) defer(() => rm(folder, { recursive: true, force: true }))
  const [etcdFolder, dataFolder] = [path.join(folder, 'etcd'), path.join(folder, 'etcdscope')]
  const [isLoaded, isRecorded] = [existsSync(etcdFolder), existsSync(dataFolder)]
  await mkdir(dataFolder, { recursive: true })
  const args = [`--data-dir=${etcdFolder}`, `--quota-backend-bytes=${8 * 1024 ** 3}`, '--snapshot-count=100']
  const etcd = await startEtcd({ version: '3.5', args })
  defer(etcd.stop)
  const client = new Etcd3({ hosts: etcd.endpoints[0] })
  defer(() => client.close())
  if (!isLoaded) await loadLargeCluster(client, pods)
  const objects = await client.getAll().count()
  const etcdMiB = Number((await client.maintenance.status()).dbSize) / 1024 ** 2
  console.log(`${objects} objects, of which ${pods} are copied Pods. etcd has ${Math.round(etcdMiB)} MiB.`)

  const databaseUrl = `file:${path.join(dataFolder, 'etcdscope.db')}`
  const startedMs = performance.now()
  const seconds = () => (performance.now() - startedMs) / 1000
  const product = await startProduct({
    ETCDCTL_ENDPOINTS: etcd.endpoints[0],
    DATABASE_URL: databaseUrl,
  })
  defer(product.dispose)
  const readyAfter = seconds()
  const memory = samplePss(product)
  defer(memory.stop)
  const get = async (url: string) => (await fetch(`${product.address}${url}`)).json()
  const workloads = () => get(`${cluster}/workloads?limit=1`)
  const cpu = () => `${cpuSeconds(processesUnder(product.serverPid())).toFixed(0)} s of CPU`
  const reportPeak = (name: string) => {
    const { total, detail } = memory.takePeak()
    report(`Peak memory (PSS) ${name}`, total, ' MiB', memoryGoal, detail)
  }
  /** Writes a Deployment and waits for its state, which requires the collector to have loaded all workloads. */
  const changeWorkload = async () => {
    const revision = Number((await client.put(deploymentKey).value(deployment)).header.revision)
    await until(
      'the change to be derived',
      async () => Number((await workloads()).derivedThrough) >= revision,
      deadlineMs,
    )
    return revision
  }

  await until('member health', async () => (await get(cluster)).quorum?.healthy === 1, deadlineMs)
  const ready = `after the server was ready, which took ${readyAfter.toFixed(1)} s`
  report('Time to member health', seconds() - readyAfter, ' s', atMost(1), ready)
  if (!isRecorded) {
    await until('a workload', async () => (await workloads()).items?.length > 0, deadlineMs)
    const firstAfter = seconds()
    await until('all workloads', async () => Number((await workloads()).derivedThrough) > 0, deadlineMs)
    const all = `all after ${seconds().toFixed(1)} s, with ${cpu()}`
    report('Time to the first workload', firstAfter, ' s', atMost(Math.max(20, pods / 500)), all)
    reportPeak('during the first read')
  }

  const beforeChanges = await changeWorkload()
  await changeLargeCluster(client, pods)
  await changeWorkload()
  await reportPages(product.address, 'SQLite', beforeChanges, isLargest ? requestSeconds : 0.5)
  const { total, detail } = memory.now()
  report('Memory (PSS) after the pages', total, ' MiB', memoryGoal, detail)
  reportPeak('during the pages')

  await product.stop()
  const sizes = await Promise.all((await readdir(dataFolder)).map((file) => stat(path.join(dataFolder, file))))
  console.log(`      The database has ${Math.round(sizes.reduce((sum, { size }) => sum + size, 0) / 1024 ** 2)} MiB.`)
  const stoppedAfter = seconds()
  memory.takePeak()
  await product.start()
  await changeWorkload()
  report('From a restart to the first derived change', seconds() - stoppedAfter, ' s', atMost(20), `with ${cpu()}`)
  reportPeak('after a restart')
  // The first cycles of the alert rules belong to the restart.
  await setTimeout(15_000)
  await reportFirstVisits(product.address, isLargest ? requestSeconds : 0.7)
  await product.stop()
  await reportAlerts(databaseUrl, 'SQLite', requestSeconds)

  if (process.env.LARGE_POSTGRESQL === undefined) return
  const postgres = await startPostgres()
  defer(postgres.dispose)
  await copyDatabase({ databaseUrl, to: postgres.url })
  const web = await startProduct({ ETCDSCOPE_ROLE: 'web', DATABASE_URL: postgres.url })
  defer(web.dispose)
  await reportPages(web.address, 'PostgreSQL', beforeChanges, requestSeconds)
  await web.stop()
  await reportAlerts(postgres.url, 'PostgreSQL', requestSeconds)
})

/** Samples the total memory (PSS) of the product's processes. They peak at different times, so peaks do not add up. */
function samplePss(product: Product) {
  const none = { total: 0, detail: '' }
  const now = () => {
    const parts = processesUnder(product.serverPid()).map((pid) => ({ name: programOf(pid), mib: pssMiB(pid) }))
    const detail = parts.map(({ name, mib }) => `${name} ${Math.round(mib)}`).join(', ')
    return { total: Math.round(parts.reduce((sum, { mib }) => sum + mib, 0)), detail }
  }
  let peak = none
  const sample = () => {
    try {
      const found = now()
      if (found.total > peak.total) peak = found
    } catch {
      // The product is being restarted.
    }
  }
  const timer = setInterval(sample, 500)
  const takePeak = () => {
    sample()
    const found = peak
    peak = none
    return found
  }
  return { now, takePeak, stop: () => clearInterval(timer) }
}
