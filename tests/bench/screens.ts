import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { launchBrowser } from '../support/browser/browser'
import { noisyPaths, startNoisyProduct } from '../support/product/noisyProduct'
import { startRecordedProduct } from '../support/product/recordedProduct'
import { until } from '../support/until'

/**
 * Takes screenshots of every page in both themes and at three widths, for visual review. `npm run screens` writes them
 * to `.cache/screens` with a gallery page. Its arguments are the names of the screens to take, if not all.
 */

const folder = join(import.meta.dirname, '../../.cache/screens')
const widths = [390, 1280, 1920]
const themes = ['light', 'dark'] as const
const failedRollout = 'workloads/Deployment/shop-prod/api?range=2026-11-22T11:53:00Z..2026-11-22T11:55:30Z'
const flags = encodeURIComponent('/registry/configmaps/shop-prod/feature-flags')
const allScreens: Readonly<Record<string, string>> = {
  clusters: '/',
  overview: '/c/demo/overview',
  incidents: '/c/demo/incidents',
  metrics: '/c/demo/metrics',
  members: '/c/demo/members',
  leases: '/c/demo/members/leases',
  revisions: '/c/demo/revisions',
  workloads: '/c/demo/workloads',
  'recorded-workloads': '/c/recorded/workloads',
  workload: `/c/recorded/${failedRollout}`,
  'stale-config': '/c/recorded/workloads/configuration',
  drift: '/c/recorded/workloads/drift',
  releases: '/c/demo/workloads/releases',
  history: '/c/demo/history',
  'all-history': '/history',
  'noisy-history': noisyPaths.history,
  'noisy-overview': noisyPaths.overview,
  'recorded-history': '/c/recorded/history',
  requests: '/c/demo/history/requests',
  object: `/c/recorded/history/object?key=${flags}`,
  keys: '/c/recorded/keys',
  compare: '/c/recorded/compare?from=200',
  alerts: '/c/demo/alerts',
  rules: '/c/demo/alerts/rules',
  'new-rule': '/c/demo/alerts/rules/new?for=leader-changes',
  silences: '/c/demo/alerts/silences',
  channels: '/c/demo/alerts/channels',
  'alert-history': '/c/demo/alerts/history',
  record: '/c/recorded/record',
  settings: '/c/demo/settings',
  general: '/c/demo/settings/general',
  connect: '/c/demo/settings/connect',
  people: '/c/demo/settings/people',
  log: '/c/demo/settings/log',
}
const settleMs = 2_000

const names = process.argv.slice(2)
const unknown = names.filter((name) => !Object.hasOwn(allScreens, name))
if (unknown.length > 0) {
  console.error(`Unknown screen: ${unknown.join(', ')}. The screens are ${Object.keys(allScreens).join(', ')}.`)
  process.exit(2)
}
const screens = Object.fromEntries(
  Object.entries(allScreens).filter(([name]) => names.length === 0 || names.includes(name)),
)

await rm(folder, { recursive: true, force: true })
await mkdir(folder, { recursive: true })
const isNoisy = (name: string) => name.startsWith('noisy-')
const noisy = Object.keys(screens).some(isNoisy) ? await startNoisyProduct() : null
const product = Object.keys(screens).every(isNoisy) ? null : await startRecordedProduct()
const browser = await launchBrowser()
try {
  const clusters = async () => (await fetch(`${product?.address}/api/v1/clusters`)).json()
  if (product !== null) await until('the demo', async () => !(await clusters()).demoStarting)
  for (const theme of themes) {
    const context = await browser.newContext({ colorScheme: theme, timezoneId: 'UTC' })
    const page = await context.newPage()
    for (const [name, path] of Object.entries(screens)) {
      await page.setViewportSize({ width: widths[0] ?? 390, height: 900 })
      await page.goto(`${(isNoisy(name) ? noisy : product)?.address}${path}`)
      if (isNoisy(name)) await page.getByText(/^4,000 keys created/).waitFor()
      for (const width of widths) {
        await page.setViewportSize({ width, height: 900 })
        await page.waitForTimeout(settleMs)
        await page.screenshot({ path: join(folder, `${name}-${theme}-${width}.png`) })
        const overflowPx = await page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth)
        if (overflowPx > 0) console.log(`${name} at ${width} px scrolls sideways by ${overflowPx} px`)
      }
    }
    await context.close()
  }
  await writeFile(join(folder, 'index.html'), gallery())
  console.log(`${Object.keys(screens).length * widths.length * themes.length} pictures: ${join(folder, 'index.html')}`)
} finally {
  await browser.close()
  await product?.dispose()
  await noisy?.dispose()
}

function gallery(): string {
  const rows = Object.keys(screens).map((name) => {
    const pictures = themes.flatMap((theme) =>
      widths.map(
        (width) => `<a href="${name}-${theme}-${width}.png"><img src="${name}-${theme}-${width}.png" alt=""></a>`,
      ),
    )
    return `<h2>${name}</h2><div>${pictures.join('')}</div>`
  })
  const style =
    'body{font:14px sans-serif}div{display:flex;gap:8px;overflow:auto}img{height:320px;border:1px solid #888}'
  return `<!doctype html><title>Screens</title><style>${style}</style>${rows.join('')}`
}
