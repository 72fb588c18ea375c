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

it('counts the edits without the series, as the overview does for the time that it has not loaded', async () => {
  const totalOf = async (more: string) => {
    const query = `from=2026-01-01T09:00:00Z&prefix=/jobs/&significance=spec,metadata${more}`
    const { items } = await (await fetch(`${product.address}/api/v1/clusters/aged/change-times?${query}`)).json()
    return items.reduce((sum, { changes = 1 }) => sum + changes, 0)
  }
  expect([await totalOf(''), await totalOf('&onlyUpdatesUnder=/jobs/results/')]).toEqual([4_001, 1])
})

it('shows the end of each key in a window of 1280 pixels', async () => {
  const narrow = await browser.newPage({ viewport: { width: 1280, height: 900 } })
  await narrow.goto(`${product.address}${noisyPaths.history}`)
  await narrow.getByText(noisyEdits[0][1]).waitFor()
  const cutOff = await narrow
    .locator('.name-parts > :first-child')
    .evaluateAll((names) =>
      names.flatMap((one) =>
        one.scrollWidth > one.clientWidth || one.scrollHeight > one.clientHeight + 1 ? one.textContent : [],
      ),
    )
  expect(cutOff).toEqual([])
})
