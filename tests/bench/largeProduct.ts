/** Starts and observes the etcd and the product of the benchmarks with one large cluster. */
import { setTimeout } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import { startEtcd } from '../support/etcd/etcdServer'
import type { Product } from '../support/product/product'
import { until } from '../support/until'
import { applicationOf } from './largeCluster'
import { processesUnder, programOf, pssMiB } from './measure'

export const largePods = Number(process.env.LARGE_PODS ?? 30_000)
export const deadlineMs = 3_600_000
/** The first cycles of the alert rules belong to a restart. They have ended after this time. */
export const settleMs = 15_000

export async function startLargeEtcd(defer: (cleanup: () => unknown) => void, ...more: string[]) {
  const args = [`--quota-backend-bytes=${8 * 1024 ** 3}`, '--snapshot-count=100', ...more]
  const etcd = await startEtcd({ version: '3.5', args })
  defer(etcd.stop)
  const client = new Etcd3({ hosts: etcd.endpoints[0] })
  defer(() => client.close())
  return { endpoint: etcd.endpoints[0], client }
}

const firstWorkload = async ({ address }: Product) =>
  (await fetch(`${address}/api/v1/clusters/default/workloads?limit=1`)).json()

export const untilAnyWorkload = (product: Product) =>
  until('a workload', async () => (await firstWorkload(product)).items?.length > 0, deadlineMs)

/** Asks once per second, so that the requests take little CPU time from the work that is awaited. */
export async function untilDerived(product: Product, revision = 1): Promise<void> {
  const isDerived = async () => Number((await firstWorkload(product)).derivedThrough) >= revision
  await until(
    `revision ${revision} to be derived`,
    async () => (await isDerived()) || setTimeout(1_000, false),
    deadlineMs,
  )
}

/** Writes a Deployment and waits for its state, which requires the collector to have loaded all workloads. */
export async function changeWorkload(client: Etcd3, product: Product): Promise<number> {
  const [[key, deployment]] = applicationOf(0)
  const revision = Number((await client.put(key).value(deployment)).header.revision)
  await untilDerived(product, revision)
  return revision
}

/** Samples the total memory (PSS) of the product's processes. They peak at different times, so peaks do not add up. */
export function samplePss(product: Product) {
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
