import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { mainScreens } from '../../support/browser/screenCost'
import { startEtcd } from '../../support/etcd/etcdServer'
import type { Product } from '../../support/product/product'
import { until } from '../../support/until'
import { asOfFigures } from '../asOf'
import { clickFigures, timeFirstClicks } from '../firstClicks'
import { applicationOf, changeLargeCluster, loadLargeCluster } from '../largeCluster'
import { processesUnder, retryAfterExit, totalPssMiB } from '../measure'
import { getJson, healthOf } from '../productApi'
import type { Bench, Figures } from '../scenario'
import { largePods, rounds, settleSeconds } from '../settings'
import { pick, together } from '../versions'

const deadlineMs = Math.max(600_000, 20 * largePods)
const [[deploymentKey, deployment]] = applicationOf(0)
const screens = mainScreens({ Deployment: `Deployment/${deploymentKey.split('/').slice(-2).join('/')}` })
// No image changes in this cluster, so the search is for the annotation that `changeLargeCluster` writes.
screens.search = { ...screens.search, path: 'history?q=changed' }

/** Each version reads one large cluster once, and is then restarted and visited in each round. */
export async function* large({ versions, defer }: Bench): Figures {
  const etcd = await startEtcd({
    version: '3.5',
    args: [`--quota-backend-bytes=${8 * 1024 ** 3}`, '--snapshot-count=100'],
  })
  defer(etcd.stop)
  const [endpoint] = etcd.endpoints
  const client = new Etcd3({ hosts: endpoint })
  defer(() => client.close())
  await loadLargeCluster(client, largePods)
  const objects = (await client.getAll().count()).toLocaleString('en')
  const changeWorkload = async () => Number((await client.put(deploymentKey).value(deployment)).header.revision)
  const title = `${largePods.toLocaleString('en')} Pods`

  const reads = await together(versions, 1, async (version) => {
    const startedMs = performance.now()
    const product = await version.start({ ETCDCTL_ENDPOINTS: endpoint })
    defer(product.dispose)
    const peak = await peakMiBDuring(product, untilDerived(product, 1))
    const seconds = (performance.now() - startedMs) / 1000
    return { product, seconds, peak, bytes: (await healthOf(product)).store.sizeBytes }
  })
  yield { name: `${title}: first read of ${objects} objects`, unit: 's', rounds: pick(reads, ({ seconds }) => seconds) }
  yield { name: `${title}: peak memory of the first read`, unit: 'MiB', rounds: pick(reads, ({ peak }) => peak) }
  yield { name: `${title}: disk after the first read`, unit: 'MB', rounds: pick(reads, ({ bytes }) => bytes / 1e6) }

  const products = reads.map(([{ product }]) => product)
  await changeLargeCluster(client, largePods)
  await together(products, 1, async (product) => untilDerived(product, await changeWorkload()))
  // This gives the deriver the time to write its checkpoint.
  await sleep(settleSeconds(15) * 1000)
  const databases = products.map(({ databaseUrl }, at) => ({
    version: versions[at],
    env: { DATABASE_URL: databaseUrl },
  }))
  yield* await asOfFigures(title, databases, 'now', 'team-7')
  const visits = await together(products, rounds, async (product) => {
    await product.stop()
    const startedMs = performance.now()
    await product.start()
    // Deriving a change requires the collector to have loaded all workloads.
    await untilDerived(product, await changeWorkload())
    const seconds = (performance.now() - startedMs) / 1000
    await sleep(settleSeconds(15) * 1000)
    const clicks = timeFirstClicks(`${product.address}/c/default`, screens)
    return { seconds, peak: await peakMiBDuring(product, clicks), clicks: await clicks }
  })
  yield {
    name: `${title}: restart until workloads are current`,
    unit: 's',
    rounds: pick(visits, ({ seconds }) => seconds),
  }
  yield { name: `${title}: peak memory while browsing`, unit: 'MiB', rounds: pick(visits, ({ peak }) => peak) }
  yield* clickFigures(
    title,
    visits.map((all) => all.map(({ clicks }) => clicks)),
  )
}

/** Polls about once per second, so that the requests take little CPU time from the work that is awaited. */
async function untilDerived(product: Product, revision: number): Promise<void> {
  const isDerived = async () => {
    const { items, derivedThrough } = await getJson(product, 'clusters/default/workloads?limit=1')
    return (items?.length > 0 && Number(derivedThrough) >= revision) || sleep(750, false)
  }
  await until(`revision ${revision} to be derived`, isDerived, deadlineMs)
}

/** Samples the total memory of the product's processes. They peak at different times, so their peaks do not add up. */
async function peakMiBDuring(product: Product, work: Promise<unknown>): Promise<number> {
  const ended = work.then(() => true)
  let peak = 0
  for (let hasEnded = false; !hasEnded;) {
    hasEnded = await Promise.race([ended, sleep(500, false)])
    peak = Math.max(
      peak,
      retryAfterExit(() => totalPssMiB(processesUnder(product.serverPid()))),
    )
  }
  return peak
}
