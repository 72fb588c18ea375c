import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { launchBrowser } from '../support/browser/browser'
import { startProduct } from '../support/product/product'
import { followGuides } from './manual/followGuides'
import { saveScreenshot, settleMs } from './manual/saveScreenshot'

/**
 * Follows docs/getting-started/tutorial.md and the guides' examples in Chromium, and writes their screenshots to
 * docs/images. It fails if the UI lacks a label, or if the tutorial's bold labels differ from the ones used here.
 *
 *   npm run build && node --import @oxc-node/core/register tests/bench/tutorial.ts
 */

const docs = join(import.meta.dirname, '../../docs')
const tutorial = await readFile(join(docs, 'getting-started/tutorial.md'), 'utf8')
const unvisited = new Set([...tutorial.matchAll(/\*\*(.+?)\*\*/g)].map(([, text]) => text))

function label(text: string): string {
  if (!tutorial.includes(`**${text}**`)) throw new Error(`The tutorial does not mention "${text}".`)
  unvisited.delete(text)
  return text
}

async function followTutorial(page: Page): Promise<void> {
  const main = page.getByRole('main')
  const navigate = (navigation: string, text: string) =>
    page
      .getByRole('navigation', { name: navigation })
      .getByRole('link', { name: label(text) })
      .click()
  const select = (text: string) =>
    main
      .getByRole('link', { name: label(text) })
      .or(main.getByRole('button', { name: text }))
      .first()
      .click()
  const see = (text: string) => main.getByText(label(text)).first().waitFor()
  const screenshot = (name: string) => saveScreenshot(page, name)

  await page.getByRole('complementary', { name: 'Demo' }).waitFor()
  // The one-hour range keeps the period before the demo's history out of the screenshot.
  await page.goto(`${product.address}/?range=1h`)
  await main.getByRole('link', { name: 'shop/checkout', exact: true }).waitFor()
  await main.getByText('PAYMENTS_URL').first().waitFor()
  await main.locator('.recharts-curve').first().waitFor({ state: 'attached' })
  await page.getByText('Recording', { exact: true }).first().waitFor()
  // A busy machine can slow the demo's members while it starts.
  await main.getByText('3 of 3 members healthy').first().waitFor()
  await screenshot('overview')
  await page.goto(product.address)

  await navigate('Main', 'Members')
  await main
    .getByRole('grid', { name: label('Leader changes') })
    .getByText(label('Slow WAL fsync'))
    .first()
    .click()
  await select('Open leader change')
  await page.waitForURL(/members\/incidents/)
  await see('Likely causes')
  await screenshot('tutorial-incident')
  await select('Suspected: slow disk on demo-1')
  await page.waitForURL(/demo\/incidents/)

  await navigate('Main', 'Workloads')
  await main
    .getByRole('grid', { name: 'Workloads' })
    .getByRole('link', { name: label('checkout') })
    .click()
  await main
    .getByRole('region', { name: label('Cause') })
    .getByText('ben@shop.example')
    .waitFor()
  await screenshot('tutorial-workload')

  await navigate('Main', 'History')
  await main.getByRole('search').getByRole('textbox').fill('checkout-config')
  await page.waitForURL(/checkout-config/)
  await page.waitForTimeout(settleMs)
  await main
    .getByRole('row', { name: label('ConfigMap') })
    .filter({ hasText: 'ben@shop.example' })
    .first()
    .click()
  await page.getByRole('term').getByText(label('Author'), { exact: true }).waitFor()
  await screenshot('tutorial-change')
  await select('Open diff')
  await page.waitForURL(/history\/object/)

  await navigate('Main', 'Alerts')
  await navigate('Alerts', 'Rules')
  await select('New rule')
  await select('Leader churn')
  await main.getByText(new RegExp(`^${label('Would have fired')}`)).waitFor()
  await screenshot('tutorial-rule')
  await select('Save rule')
  await page.waitForURL(({ pathname }) => !pathname.endsWith('/new'))
  await navigate('Alerts', 'Firing')
  await main
    .getByRole('link', { name: label('Leader churn') })
    .first()
    .waitFor()
  if (unvisited.size > 0) throw new Error(`These tutorial labels were not visited: ${[...unvisited].join(', ')}.`)
}

// An empty PATH hides etcd, so the demo simulates its members as it does for a new user.
const product = await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '' })
try {
  const browser = await launchBrowser()
  try {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, timezoneId: 'UTC' })
    await page.goto(product.address)
    await followTutorial(page)
    await followGuides(page, product.address)
    console.log(`Completed the tutorial and the examples. The screenshots are in ${join(docs, 'images')}.`)
  } finally {
    await browser.close()
  }
} finally {
  await product.dispose()
}
