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
import { copyDatabase } from '../../lib/store'
import { startPostgres } from '../support/postgresql/postgresServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'
import { withCleanup } from './compare/versions'
import { reportFirstVisits } from './firstVisits'
import { loadLargeCluster } from './largeCluster'
import { changeLargeCluster, reportAlerts, reportPages } from './largePages'
import {
  changeWorkload,
  deadlineMs,
  largePods as pods,
  samplePss,
  settleMs,
  startLargeEtcd,
  untilAnyWorkload,
  untilDerived,
} from './largeProduct'
import { cpuSeconds, processesUnder, report } from './measure'

const isLargest = pods > 30_000
const atMost = (bound: number) => ({ bound, sense: 'at most' }) as const
const memoryGoal = atMost(isLargest ? 2_048 : 700)

const cluster = '/api/v1/clusters/default'
const requestSeconds = isLargest ? 1.5 : 1

await withCleanup(async (defer) => {
  const folder = path.resolve(process.env.LARGE_DIR ?? (await mkdtemp(path.join(tmpdir(), 'etcdscope-large-'))))
  if (process.env.LARGE_DIR === undefined) defer(() => rm(folder, { recursive: true, force: true }))
  const [etcdFolder, dataFolder] = [path.join(folder, 'etcd'), path.join(folder, 'etcdscope')]
  const [isLoaded, isRecorded] = [existsSync(etcdFolder), existsSync(dataFolder)]
  await mkdir(dataFolder, { recursive: true })
  const { endpoint, client } = await startLargeEtcd(defer, `--data-dir=${etcdFolder}`)
  if (!isLoaded) await loadLargeCluster(client, pods)
  const objects = await client.getAll().count()
  const etcdMiB = Number((await client.maintenance.status()).dbSize) / 1024 ** 2
  console.log(`${objects} objects, of which ${pods} are copied Pods. etcd has ${Math.round(etcdMiB)} MiB.`)

  const databaseUrl = `file:${path.join(dataFolder, 'etcdscope.db')}`
  const startedMs = performance.now()
  const seconds = () => (performance.now() - startedMs) / 1000
  const product = await startProduct({
    ETCDCTL_ENDPOINTS: endpoint,
    DATABASE_URL: databaseUrl,
  })
  defer(product.dispose)
  const readyAfter = seconds()
  const memory = samplePss(product)
  defer(memory.stop)
  const get = async (url: string) => (await fetch(`${product.address}${url}`)).json()
  const cpu = () => `${cpuSeconds(processesUnder(product.serverPid())).toFixed(0)} s of CPU`
  const reportPeak = (name: string) => {
    const { total, detail } = memory.takePeak()
    report(`Peak memory (PSS) ${name}`, total, ' MiB', memoryGoal, detail)
  }

  await until('member health', async () => (await get(cluster)).quorum?.healthy === 1, deadlineMs)
  const ready = `after the server was ready, which took ${readyAfter.toFixed(1)} s`
  report('Time to member health', seconds() - readyAfter, ' s', atMost(1), ready)
  if (!isRecorded) {
    await untilAnyWorkload(product)
    const firstAfter = seconds()
    await untilDerived(product)
    const all = `all after ${seconds().toFixed(1)} s, with ${cpu()}`
    report('Time to the first workload', firstAfter, ' s', atMost(Math.max(20, pods / 500)), all)
    reportPeak('during the first read')
  }

  const beforeChanges = await changeWorkload(client, product)
  await changeLargeCluster(client, pods)
  await changeWorkload(client, product)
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
  await changeWorkload(client, product)
  report('From a restart to the first derived change', seconds() - stoppedAfter, ' s', atMost(20), `with ${cpu()}`)
  reportPeak('after a restart')
  await setTimeout(settleMs)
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
