import type { Browser, BrowserContext, Page } from 'playwright-core'
import { afterAll, beforeAll, onTestFinished } from 'vitest'
import { launchBrowser, watchErrors } from '../../support/browser/browser'
import { sharedTab } from '../../support/browser/sharedTab'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { type Product, startProduct } from '../../support/product/product'
import { addAuditedCluster, addRecordedCluster } from '../../support/product/recordedProduct'

export let product: Product
/** All pages share this context, so that scripts are downloaded and compiled only once. */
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

/** Opens a page that is closed even if the test fails, because an open page keeps fetching data. */
export async function newPage(): Promise<Page> {
  const page = await context.newPage()
  onTestFinished(() => page.close())
  return page
}

export async function openPage(
  path: string,
  options: { readonly size?: { width: number; height: number }; readonly isDark?: boolean } = {},
): Promise<{ page: Page; errors: string[] }> {
  const page = await newPage()
  if (options.size) await page.setViewportSize(options.size)
  if (options.isDark) await page.emulateMedia({ colorScheme: 'dark' })
  const errors = watchErrors(page)
  await page.goto(`${product.address}${path}`)
  return { page, errors }
}

export const getFromDemo = async (path: string) =>
  (await fetch(`${product.address}/api/v1/clusters/demo${path}`)).json()
