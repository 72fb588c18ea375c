import type { Browser } from 'playwright-core'
import { afterAll, beforeAll } from 'vitest'
import { launchBrowser } from '../../support/browser'
import type { Product } from '../../support/product'
import { addAuditedCluster, startRecordedProduct } from '../../support/recordedProduct'

export let product: Product
export let browser: Browser

/** Starts one product with the demo and the imported clusters `recorded` and `audited`. */
export function useDemo(): void {
  beforeAll(async () => {
    product = await startRecordedProduct()
    await addAuditedCluster(product)
    browser = await launchBrowser()
  })
  afterAll(async () => {
    await browser?.close()
    await product?.dispose()
  })
}
