// @module-tag browser

import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { noisyEdits } from '../support/history/noisyCluster'
import { noisyPaths, startNoisyProduct } from '../support/product/noisyProduct'

/** A program's 4,000 new keys take one row, so that the edits among them need no scrolling. */

let product: Awaited<ReturnType<typeof startNoisyProduct>>
let browser: Browser
let page: Page

beforeAll(async () => {
  product = await startNoisyProduct()
  browser = await launchBrowser()
  page = await browser.newPage({ viewport: { width: 1920, height: 900 } })
})
afterAll(() => Promise.all([browser?.close(), product?.dispose()]))

it.each(['history', 'allHistory'])('shows the seven edits and one row for the series on %s', async (screen) => {
  await page.goto(`${product.address}${noisyPaths[screen]}`)
  await page.getByText(/^4,000 keys created/).waitFor()
  for (const [, key] of noisyEdits) {
    const box = await page.getByRole('row').filter({ hasText: key }).boundingBox()
    expect(box.y + box.height, key).toBeLessThan(900)
  }
})

it('lists the newest edits on the overview, and the series after them', async () => {
  await page.goto(`${product.address}${noisyPaths.overview}`)
  const panel = page.locator('section', { has: page.getByRole('heading', { name: /^Recent/ }) }).last()
  await panel.getByText(/keys created/).waitFor()
  await panel.getByText(noisyEdits[3][1]).waitFor()
  expect(await panel.innerText()).toMatch(/payments\/provider.*legacy-search.*rate-limit.*new-basket.*keys created/s)
})
