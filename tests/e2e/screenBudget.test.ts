// @module-tag browser
// @module-tag gate

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { handlers } from '@/lib/api/handlers'
import { endpoints } from '@/lib/contract'
import { dayMs, hourMs } from '@/lib/core/time/lengths'
import { openReader } from '@/lib/store'
import { startWorkCounter } from '../simulation/support/budget/workCounter'
import { launchBrowser } from '../support/browser/browser'
import { firstViewOf, mainScreens } from '../support/browser/screenCost'
import { smallCluster } from '../support/history/agedCluster'
import { agedName, writeAgedHistory } from '../support/history/agedHistory'
import { type Product, startProduct } from '../support/product/product'
import { untilValue } from '../support/until'

/** A commit that raises one of these numbers must say why. Lower a number when the work has become less. */
const budgets = {
  overview: { requests: 22, kB: 92, rows: 2370 },
  revisions: { requests: 15, kB: 83, rows: 2393 },
  workloads: { requests: 9, kB: 54, rows: 1826 },
  deployment: { requests: 10, kB: 69, rows: 2117 },
  cronJob: { requests: 10, kB: 56, rows: 2436 },
  history: { requests: 12, kB: 87, rows: 1517 },
  search: { requests: 13, kB: 153, rows: 2708 },
  keys: { requests: 8, kB: 6, rows: 391 },
}

const toMs = Date.parse('2026-01-01T00:00:00Z')
const fromMs = toMs - dayMs
const range = `${new Date(fromMs).toISOString()}..${new Date(toMs - hourMs).toISOString()}`
const screens = mainScreens({ deployment: 'Deployment/shop/storefront', cronJob: 'CronJob/data/backup' })
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-screens-'))
const databaseUrl = `file:${join(folder, 'etcdscope.db')}`
const caller = { name: null, role: 'admin', clusters: null, namespaces: null }
let product: Product
let browser: Browser
let page: Page

beforeAll(async () => {
  await writeAgedHistory(databaseUrl, smallCluster(fromMs, toMs), fromMs, toMs)
  const config = join(folder, 'etcdscope.yaml')
  writeFileSync(config, 'clusters: []')
  product = await startProduct({ DATABASE_URL: databaseUrl, ETCDSCOPE_CONFIG: config })
  // The collector archives the cluster after the server is ready. A page that sees this happen repeats its queries.
  const stateOf = async () => (await (await fetch(`${product.address}/api/v1/clusters`)).json()).items[0].state
  await untilValue('the cluster to be archived', stateOf, (state) => state === 'archived')
  browser = await launchBrowser()
  page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
}, 300_000)
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  rmSync(folder, { recursive: true })
})

function urlOf(path: string): string {
  const url = new URL(`${product.address}/c/${agedName}/${path}`)
  url.searchParams.set('range', range)
  return url.href
}

/** Repeats the requests about the cluster in this process, with empty caches. */
async function rowsReadBy(urls: Iterable<string>): Promise<number> {
  const reader = await openReader({ databaseUrl })
  const counter = await startWorkCounter()
  for (const { pathname, searchParams } of [...urls].sort().map((url) => new URL(url, product.address))) {
    for (const [name, { path, method = 'GET', query }] of Object.entries(endpoints)) {
      const params = new RegExp(`^${path.replace(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`).exec(pathname)
      if (method !== 'GET' || params === null || !/\/(clusters\/.*|changes)$/.test(path)) continue
      const input = { ...params.groups, ...query.parse(Object.fromEntries(searchParams)) }
      await (await handlers[name]())({ reader, caller, nowMs: toMs, version: 'test' }, input)
    }
  }
  const { rowsRead } = await counter.take()
  await counter.stop()
  await reader.close()
  return rowsRead
}

it.each(Object.entries(budgets))('keeps the first view of %s within its budget', async (name, budget) => {
  const responses = await firstViewOf(page, urlOf(screens[name].path), screens[name])
  const bytes = [...responses.values()].reduce((sum, size) => sum + size)
  const counts = { kB: Math.ceil(bytes / 1000), rows: await rowsReadBy(responses.keys()) }
  // A prefetch that differs from the screen's own query is one request more.
  expect.soft(responses.size, [...responses.keys()].join('\n')).toBeLessThanOrEqual(budget.requests)
  for (const [unit, count] of Object.entries(counts)) {
    expect.soft(count, `${unit}, with a tenth to spare`).toBeLessThanOrEqual(1.1 * budget[unit])
    expect.soft(count, `${unit}. Lower the budget`).toBeGreaterThanOrEqual(0.8 * budget[unit])
  }
})

it.each([
  ['history', /\/aged\/changes\?.*limit=100/],
  ['search', /\/aged\/changes\?.*q=image/],
  ['overview', /\/aged\/activity\?/],
])('starts the queries of %s on a first visit before any component has loaded', async (name, query) => {
  const { rootMainFiles } = JSON.parse(
    readFileSync(join(import.meta.dirname, '../../.next/build-manifest.json'), 'utf8'),
  )
  await using visitor = await browser.newPage()
  const isOfComponents = ({ pathname }: URL) =>
    pathname.endsWith('.js') && !rootMainFiles.some((file: string) => pathname.endsWith(file))
  await visitor.route(isOfComponents, () => {})
  const [response] = await Promise.all([
    visitor.waitForResponse(query),
    visitor.goto(urlOf(screens[name].path), { waitUntil: 'commit' }),
  ])
  expect([response.status(), await visitor.locator('main').count()]).toEqual([200, 0])
})

it('names the cluster on a phone, and starts the changes in the upper half', async () => {
  await using phone = await browser.newPage({ viewport: { width: 390, height: 844 } })
  await phone.goto(urlOf('history'))
  expect((await phone.locator(screens.history.drawn).boundingBox()).y).toBeLessThan(844 / 2)
  await phone.getByRole('heading', { name: `${agedName} History`, level: 1 }).waitFor()
})

it("loads a screen's data while the pointer is on its link, and not again after the click", async () => {
  await page.goto(urlOf('keys'))
  await page.locator(screens.keys.drawn).first().waitFor()
  const requests: string[] = []
  page.on('request', (request) => request.url().includes('/ledger?by=key') && requests.push(request.url()))
  const link = page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Revisions' })
  await Promise.all([page.waitForResponse(/\/ledger\?by=key/), link.hover()])
  await link.click()
  await page.locator(screens.revisions.drawn).first().waitFor({ state: 'attached' })
  expect(requests).toHaveLength(1)
})

it('loads the rest of a workload when the user asks for it', async () => {
  await page.goto(urlOf(screens.cronJob.path))
  const showAll = page.getByRole('button', { name: /^Show all \d+ pods$/ })
  const count = Number(/\d+/.exec(await showAll.innerText())[0])
  expect(await page.locator('.pod-lanes .lane').count()).toBe(16)
  await showAll.click()
  await expect.poll(() => page.locator('.pod-lanes .lane').count()).toBe(count)

  await page.goto(urlOf(screens.cronJob.path))
  await page.getByText('Ownership', { exact: true }).click()
  await page.getByRole('button', { name: /^Show \d+ deleted$/ }).waitFor()
})
