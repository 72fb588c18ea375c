import type { Browser } from 'playwright-core'
import { afterAll, beforeAll } from 'vitest'
import { launchBrowser } from '../../support/browser/browser'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type Product, startProduct } from '../../support/product/product'
import { addAuditedCluster, addRecordedCluster } from '../../support/product/recordedProduct'
import { until } from '../../support/until'

export let product: Product
export let browser: Browser

/** Starts one product with the demo and the imported clusters `recorded` and `audited`. */
export function useDemo(): void {
  beforeAll(async () => {
    // etcd 3.5 announces a shutdown, so a crash can be recognized even if the collector polls late.
    product = await startProduct({ ETCDSCOPE_DEMO: '1', ETCD_BIN: (await etcdBinary('3.5')).etcd })
    // The imports come after the leader loss, because their write lock would get it recorded as not observed.
    await waitForLeaderLoss()
    await addRecordedCluster(product)
    await addAuditedCluster(product)
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await product?.dispose()
  })
}

/**
 * Waits for the unplanned leader change that the demo causes 25 s after every start. Restarts the demo if a busy
 * machine left the change unclassified.
 */
async function waitForLeaderLoss(): Promise<void> {
  for (let from = Date.now(); ; from = Date.now()) {
    const { classification } = await until('the demo to lose its leader', async () => {
      const response = await fetch(`${product.address}/api/v1/clusters/demo/leader-changes?from=${from}`)
      return (await response.json()).items?.find(({ fromMemberId }) => fromMemberId !== null)
    })
    if (classification === 'unplanned') return
    await product.stop()
    await product.start()
  }
}
