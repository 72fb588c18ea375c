/** Times the requests of each screen's first visit. A real browser sends them, so they overlap as they do for a user. */
import type { Request } from 'playwright-core'
import { launchBrowser } from '../support/browser/browser'
import { until } from '../support/until'
import { applicationOf } from './largeCluster'
import { report } from './measure'

const [[deploymentKey], , [podKey]] = applicationOf(0)
const screens = [
  'overview',
  'workloads',
  `workloads/Deployment/${deploymentKey.split('/').slice(-2).join('/')}`,
  'workloads/releases',
  'workloads/configuration',
  'history',
  `history/object?key=${podKey}`,
  'history/requests',
  'compare',
  'keys',
  'revisions',
  'members',
  'members/leases',
  'metrics',
  'incidents',
  'alerts',
  'alerts/rules',
  'settings',
  'record',
]
/** A screen has loaded when it has had no request for this long. */
const quietMs = 700

/** Returns the slowest request of each screen, slowest first. The product must not have served them since it started. */
export async function timeFirstVisits(address: string) {
  const browser = await launchBrowser()
  const slowest: { name: string; seconds: number }[] = []
  try {
    const context = await browser.newContext({ viewport: { width: 1440, height: 1400 } })
    for (const screen of screens) {
      const page = await context.newPage()
      const pending = new Set<Request>()
      const timings = new Map<string, number>()
      let lastMs = Number.POSITIVE_INFINITY
      const endpointOf = (request: Request) => /\/api\/v1\/(?:clusters\/default\/)?([^?]*)/.exec(request.url())?.[1]
      page.on('request', (request) => {
        if (endpointOf(request) !== undefined && request.resourceType() === 'fetch') pending.add(request)
      })
      page.on('response', (response) => {
        if (response.headers()['content-type']?.startsWith('text/event-stream')) pending.delete(response.request())
      })
      page.on('requestfailed', (request) => pending.delete(request))
      page.on('requestfinished', (request) => {
        if (!pending.delete(request)) return
        const { requestStart, responseEnd } = request.timing()
        const name = endpointOf(request)
        // Live updates repeat requests for as long as the page is open.
        if (!timings.has(name)) lastMs = performance.now()
        timings.set(name, Math.max(timings.get(name) ?? 0, (responseEnd - requestStart) / 1000))
      })
      await page.goto(`${address}/c/default/${screen}`)
      await until(`${screen} to load`, async () => {
        const isLoading = (await page.getByRole('status', { name: 'Loading' }).count()) > 0
        return !isLoading && pending.size === 0 && performance.now() - lastMs > quietMs
      })
      const [[endpoint, seconds]] = [...timings].sort((a, b) => b[1] - a[1])
      slowest.push({ name: `${endpoint} on ${screen.split('?')[0]}`, seconds })
      await page.close()
    }
  } finally {
    await browser.close()
  }
  return slowest.sort((a, b) => b.seconds - a.seconds)
}

export async function reportFirstVisits(address: string, boundSeconds: number): Promise<void> {
  const [first, ...others] = await timeFirstVisits(address)
  report('Slowest request of a first visit', first.seconds, ' s', { bound: boundSeconds, sense: 'at most' }, first.name)
  for (const { name, seconds } of others) console.log(`        ${seconds.toFixed(2)} s  ${name}`)
}
