/**
 * Measures the built UI on the demo, a history of 100,000 changes, and 30 days of metrics of five members. Every result
 * is a median. It takes about six minutes and needs an idle machine.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { dirname, join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { metricPanels } from '../../app/_screens/metrics/metricPanels'
import { median } from '../../lib/core/median'
import { launchBrowser } from '../support/browser/browser'
import { type Product, startProduct } from '../support/product/product'
import { quantile, report } from './measure'
import { openMetrics } from './openMetrics'
import { writeHistory } from './writeHistory'

const rows = 100_000
const screens = [
  '/',
  '/c/demo/overview',
  '/c/demo/metrics',
  '/c/demo/members',
  '/c/demo/members/leases',
  '/c/demo/revisions',
  '/c/demo/workloads',
  '/c/demo/history',
  '/c/demo/history/requests',
  '/c/demo/keys',
  '/c/demo/compare',
  '/c/demo/alerts',
  '/c/demo/record',
  '/c/demo/settings',
  '/c/demo/settings/connect',
]
const settleMs = 3_000
const idleSeconds = 15
const rounds = 3

interface Load {
  readonly path: string
  readonly scriptKiB: number
  readonly paintMs: number
  readonly shift: number
}

interface Watched {
  shift?: number
  paintMs?: number | undefined
}

const results: boolean[] = []
const product = await startProduct({ ETCDSCOPE_DEMO: '1' })
const browser = await launchBrowser()
try {
  await writeHistory({ databaseUrl: product.databaseUrl, cluster: 'long', changes: rows })
  // Scrolling is measured first, because retention soon removes the old heartbeats in this history.
  await waitForIdleCpu()
  const frames = await scrollFrameRate()
  results.push(
    report(
      `${rows} rows, scrolled`,
      frames,
      ' frames/s',
      { bound: 50, sense: 'at least' },
      'the slowest tenth of seconds',
    ),
  )
  const loads: Load[] = []
  // This warms up the server, whose first page is slower.
  await firstLoad(browser, product, '/')
  for (const path of screens) loads.push(await medianLoad(path))
  const maxBy = (of: (load: Load) => number) => loads.reduce((a, b) => (of(a) >= of(b) ? a : b))
  const script = maxBy(({ scriptKiB }) => scriptKiB)
  const paint = maxBy(({ paintMs }) => paintMs)
  const shift = maxBy(({ shift: value }) => value)
  results.push(
    report(
      'script on first load',
      script.scriptKiB,
      ' KiB',
      { bound: 450, sense: 'at most' },
      `${script.path}, compressed`,
    ),
    report('largest paint', paint.paintMs, ' ms', { bound: 1500, sense: 'at most' }, paint.path),
    report('layout shift', shift.shift, '', { bound: 0.05, sense: 'at most' }, shift.path),
  )
  for (const path of ['/c/demo/overview', '/c/demo/metrics', '/c/demo/overview?range=6h', '/c/demo/metrics?range=6h']) {
    results.push(
      report('an idle live tab', await idleShare(path), ' %', { bound: 5, sense: 'at most' }, `of a core, ${path}`),
    )
  }
  importMonth()
  results.push(
    report(
      'hover on Metrics',
      await hoverFrameRate(),
      ' frames/s',
      { bound: 50, sense: 'at least' },
      'five members, 30 days',
    ),
  )
} finally {
  await browser.close()
  await product.dispose()
}
if (results.includes(false)) process.exitCode = 1

/** Waits for the background work on the demo and the long history to end, as the goals assume an idle machine. */
async function waitForIdleCpu(): Promise<void> {
  const busyMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0)
  const [everyMs, atMost, tries] = [5_000, 0.6, 24]
  let share = Number.POSITIVE_INFINITY
  for (let i = 0; i < tries && share > atMost; i++) {
    const before = busyMs()
    await new Promise((resolve) => setTimeout(resolve, everyMs))
    share = (busyMs() - before) / everyMs
  }
  console.log(`      ${Math.round(share * 100)} % of a core are busy before the pages are loaded`)
}

async function medianLoad(path: string): Promise<Load> {
  const loads: Load[] = []
  for (let i = 0; i < rounds; i++) loads.push(await firstLoad(browser, product, path))
  const [scriptKiB, paintMs, shift] = ['scriptKiB', 'paintMs', 'shift'].map((name) =>
    median(loads.map((load) => load[name])),
  )
  console.log(`      ${path}: ${Math.round(scriptKiB)} KiB, ${Math.round(paintMs)} ms, shift ${shift.toFixed(3)}`)
  return { path, scriptKiB, paintMs, shift }
}

async function firstLoad(on: Browser, { address }: Product, path: string): Promise<Load> {
  // A new context has an empty cache.
  const context = await on.newContext({ viewport: { width: 1440, height: 900 } })
  const page = await context.newPage()
  await page.addInitScript(() => {
    const seen = globalThis as Watched
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries() as (PerformanceEntry & { value: number; hadRecentInput: boolean })[]) {
        if (!entry.hadRecentInput) seen.shift = (seen.shift ?? 0) + entry.value
      }
    }).observe({ type: 'layout-shift', buffered: true })
    new PerformanceObserver((list) => {
      seen.paintMs = list.getEntries().at(-1)?.startTime
    }).observe({ type: 'largest-contentful-paint', buffered: true })
  })
  const sizes: Promise<number>[] = []
  page.on('requestfinished', (request) => {
    if (request.url().endsWith('.js')) sizes.push(request.sizes().then(({ responseBodySize }) => responseBodySize))
  })
  await page.goto(`${address}${path}`)
  await page.waitForTimeout(settleMs)
  const seen = await page.evaluate(() => {
    const { shift = 0, paintMs = 0 } = globalThis as Watched
    return { shift, paintMs }
  })
  const bytes = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0)
  await context.close()
  return { path, scriptKiB: bytes / 1024, paintMs: seen.paintMs, shift: seen.shift }
}

/** Returns the main thread's usage in percent of a core, without user input. */
async function idleShare(path: string): Promise<number> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  await page.goto(`${product.address}${path}`)
  await page.waitForTimeout(settleMs * 2)
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable')
  const busySeconds = async () => {
    const { metrics } = await session.send('Performance.getMetrics')
    return metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN
  }
  const shares: number[] = []
  for (let i = 0; i < rounds; i++) {
    const before = await busySeconds()
    await page.waitForTimeout(idleSeconds * 1000)
    shares.push((((await busySeconds()) - before) / idleSeconds) * 100)
  }
  await page.close()
  return median(shares)
}

async function scrollFrameRate(): Promise<number> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  await page.goto(`${product.address}/c/long/history?noise=1&range=2026-11-22T00:00:00Z..2026-11-24T00:00:00Z`)
  await page.getByRole('row').nth(5).waitFor()
  await loadAll(page)
  const scrolls: number[] = []
  for (let i = 0; i < rounds; i++) scrolls.push(quantile(await framesPerSecond(page), 0.1))
  await page.close()
  return median(scrolls)
}

function framesPerSecond(page: Page): Promise<number[]> {
  return page.evaluate(async () => {
    const grid = document.querySelector('[role=grid]')
    if (grid === null) throw new Error('there is no list')
    const counts: number[] = []
    const startedMs = performance.now()
    let secondMs = startedMs
    let frames = 0
    await new Promise<void>((resolve) => {
      const next = () => {
        frames++
        // This is fast scrolling at 10,000 pixels per second.
        grid.scrollTop -= 170
        const nowMs = performance.now()
        if (nowMs - secondMs >= 1000) {
          counts.push(frames / ((nowMs - secondMs) / 1000))
          secondMs = nowMs
          frames = 0
        }
        if (nowMs - startedMs > 10_000) resolve()
        else requestAnimationFrame(next)
      }
      requestAnimationFrame(next)
    })
    return counts
  })
}

/** Presses End repeatedly until no more rows have loaded for a few seconds. */
async function loadAll(page: Page): Promise<void> {
  const grid = page.getByRole('grid').first()
  const count = async () => Number(await grid.getAttribute('aria-rowcount'))
  await grid.focus()
  for (let known = 0, same = 0; same < 30; ) {
    await page.keyboard.press('End')
    await page.waitForTimeout(100)
    const now = await count()
    same = now === known ? same + 1 : 0
    known = now
  }
  console.log(`      ${await count()} rows in the list`)
}

function importMonth(): void {
  const file = join(dirname(product.databaseUrl.replace('file:', '')), 'metrics.txt')
  const names = (name: string) => metricPanels.slice(0, 10).some(({ query }) => query?.metric === name) && name !== 'up'
  const fromSeconds = Math.floor(Date.now() / 1000) - 30 * 86_400
  writeFileSync(file, openMetrics({ members: 5, scrapes: 30 * 360, scrapeSeconds: 240, fromSeconds, names }).text)
  const program = join(import.meta.dirname, '../../dist/etcdscope.js')
  const env = { ...process.env, DATABASE_URL: product.databaseUrl }
  execFileSync(process.execPath, [program, 'import-metrics', file, '--cluster', 'month'], { env })
}

/** Returns the frame rate while the mouse moves across a chart. */
async function hoverFrameRate(): Promise<number> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
  await page.goto(`${product.address}/c/month/metrics?range=30d`)
  const plot = page.getByRole('group', { name: 'DB size', exact: true })
  await plot.locator('.recharts-line-curve').nth(5).waitFor({ state: 'attached' })
  await waitForIdleCpu()
  const { x, y, width, height } = await plot.boundingBox()
  await page.evaluate('globalThis.frameCount = 0; (function count() { frameCount++; requestAnimationFrame(count) })()')
  const rates: number[] = []
  for (let i = 0; i < 2 * rounds + 1; i++) {
    const [before, startedMs] = [await page.evaluate<number>('frameCount'), performance.now()]
    await page.mouse.move(x + (i % 2 === 0 ? width - 2 : 2), y + height / 2, { steps: 120 })
    rates.push((((await page.evaluate<number>('frameCount')) - before) * 1000) / (performance.now() - startedMs))
  }
  await page.getByRole('tooltip').waitFor()
  await page.close()
  return median(rates)
}
