import type { Page } from 'playwright-core'
import { launchBrowser } from '../support/browser/browser'
import { mainTasks, startDemoAfterMonthEnd } from '../support/browser/followMainTasks'
import { followTutorial } from '../support/browser/followTutorial'
import { type Product, startProduct } from '../support/product/product'
import { followGuides } from './manual/followGuides'
import { saveScreenshot } from './manual/saveScreenshot'

/**
 * Follows the tutorial and the guides in Chromium, and writes their screenshots to docs/images.
 *
 *   npm run build && node --import @oxc-node/core/register tests/bench/tutorial.ts
 */

async function showOverview(page: Page, product: Product): Promise<void> {
  const main = page.getByRole('main')
  await page.getByRole('complementary', { name: 'Demo' }).waitFor()
  // The one-hour range keeps the period before the demo's history out of the screenshot.
  await page.goto(`${product.address}/?range=1h`)
  await main.getByRole('link', { name: 'shop/checkout', exact: true }).waitFor()
  await main.getByText('PAYMENTS_URL').first().waitFor()
  await main.locator('.recharts-curve').first().waitFor({ state: 'attached' })
  await page.getByText('Recording', { exact: true }).first().waitFor()
  // A busy machine can slow the demo's members while it starts.
  await main.getByText('3 of 3 members healthy').first().waitFor()
  await saveScreenshot(page, 'overview')
  await page.goto(product.address)
}

async function visit(product: Product, follow: (page: Page, product: Product) => Promise<void>): Promise<void> {
  try {
    const browser = await launchBrowser()
    try {
      const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, timezoneId: 'UTC' })
      await follow(page, product)
    } finally {
      await browser.close()
    }
  } finally {
    await product.dispose()
  }
}

await visit(await startDemoAfterMonthEnd(), async (page, product) => {
  for (const follow of Object.values(mainTasks)) {
    await page.goto(product.address)
    await follow(page, (name) => saveScreenshot(page, name))
  }
})
// An empty PATH hides etcd, so the demo simulates its members as it does for a new user.
await visit(await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '' }), async (page, product) => {
  await page.goto(product.address)
  await showOverview(page, product)
  await followGuides(page, product.address)
  await page.goto(product.address)
  await followTutorial(page, (name) => saveScreenshot(page, name))
})
console.log('Completed the tutorial and the guides. The screenshots are in docs/images.')
