import type { Browser, BrowserContext } from 'playwright-core'
import { afterAll, beforeAll } from 'vitest'
import { launchBrowser } from '../../support/browser/browser'
import { newTab, openTab, type TabOptions } from '../../support/browser/openTab'
import { sharedTab } from '../../support/browser/sharedTab'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type Product, startProduct } from '../../support/product/product'
import { addAuditedCluster, addRecordedCluster } from '../../support/product/recordedProduct'

export let product: Product
export let context: BrowserContext
/** Shows a screen in the shared tab. Use `openPage` to test loading, or to change the size, theme or routes. */
export let showPage: ReturnType<typeof sharedTab>
let browser: Browser

/** Starts the demo on real etcd members. The tests begin while it is still generating its history. */
export function useDemo(): void {
  beforeAll(async () => {
    browser = await launchBrowser()
    context = await browser.newContext({ viewport: { width: 1440, height: 900 }, timezoneId: 'UTC' })
    product = await startProduct({ ETCDSCOPE_DEMO: '1', ETCD_BIN: (await etcdBinary('3.5')).etcd })
    showPage = sharedTab(context, product.address)
  })
  afterAll(async () => {
    await browser?.close()
    await product?.dispose()
  })
}

/** Adds the clusters `recorded` and `audited`. */
export async function importClusters(): Promise<void> {
  await addRecordedCluster(product)
  await addAuditedCluster(product)
}

export const newPage = () => newTab(context)
export const openPage = (path: string, options?: TabOptions) => openTab(context, `${product.address}${path}`, options)

export const getFromDemo = async (path: string) =>
  (await fetch(`${product.address}/api/v1/clusters/demo${path}`)).json()
