/** Times the requests of each screen's first visit. A real browser sends them, so they overlap as they do for a user. */
import type { Page, Request } from 'playwright-core'
import { launchBrowser } from '../support/browser/browser'
import { until } from '../support/until'
import { applicationOf } from './largeCluster'
import { report } from './measure'

const [[deploymentKey], , [podKey]] = applicationOf(0)
/** Each screen with the request that its main list or chart waits for. */
const screens: Record<string, RegExp> = {
  overview: /\/triage\?.*kubernetes=true/,
  workloads: /\/workloads\?.*limit=\d\d/,
  [`workloads/Deployment/${deploymentKey.split('/').slice(-2).join('/')}`]: /\/workloads\/Deployment\//,
  'workloads/releases': /\/releases\b/,
  'workloads/configuration': /\/pod-config\b/,
  history: /\/changes\?.*limit=\d\d/,
  [`history/object?key=${podKey}`]: /\/history\?/,
  'history/requests': /\/clients\b/,
  compare: /\/compare\?/,
  keys: /\/keys\?/,
  revisions: /\/activity\?/,
  members: /\/members\b/,
  'members/leases': /\/leases\b/,
  metrics: /\/series\?/,
  incidents: /\/incidents\b/,
  alerts: /\/alerts\?/,
  'alerts/rules': /\/alert-rules\b/,
  settings: /\/retention\b/,
  record: /\/changes\?/,
}
export const mainDataSeconds = 0.5
/** A screen has loaded when it has had no request for this long. */
const quietMs = 700

const endpointOf = (request: Request) => /\/api\/v1\/(?:clusters\/default\/)?([^?]*)/.exec(request.url())?.[1]

/** Opens a page and returns its API requests in the order of their start. Times are seconds since the navigation. */
async function requestsOf(page: Page, url: string, main: RegExp) {
  const pending = new Set<Request>()
  const finished: Request[] = []
  let lastMs = Number.POSITIVE_INFINITY
  page.on('request', (request) => {
    if (endpointOf(request) !== undefined && request.resourceType() === 'fetch') pending.add(request)
  })
  page.on('response', (response) => {
    if (response.headers()['content-type']?.startsWith('text/event-stream')) pending.delete(response.request())
  })
  page.on('requestfailed', (request) => pending.delete(request))
  page.on('requestfinished', (request) => {
    if (!pending.delete(request)) return
    // Live updates repeat requests for as long as the page is open.
    if (!finished.some((one) => endpointOf(one) === endpointOf(request))) lastMs = performance.now()
    finished.push(request)
  })
  const navigatedMs = (await page.goto(url)).request().timing().startTime
  await until(`${url} to load`, async () => {
    if (pending.size > 0 || performance.now() - lastMs <= quietMs) return false
    return (await page.getByRole('status', { name: 'Loading' }).count()) === 0
  })
  const timed = finished.map(async (request) => {
    const { startTime, requestStart, responseEnd } = request.timing()
    return {
      endpoint: endpointOf(request),
      isMain: main.test(request.url()) && (await request.response()).ok(),
      start: (startTime - navigatedMs) / 1000,
      end: (startTime + responseEnd - navigatedMs) / 1000,
      seconds: (responseEnd - requestStart) / 1000,
    }
  })
  return (await Promise.all(timed)).sort((a, b) => a.start - b.start)
}

/**
 * Visits each screen, which the product must not have served since it started. `mainData` runs from the page's first
 * API request to the response for its main list or chart, so it includes the requests that this one waits for.
 */
export async function timeFirstVisits(address: string) {
  const browser = await launchBrowser()
  const visits = []
  try {
    const context = await browser.newContext({ viewport: { width: 1440, height: 1400 } })
    for (const [path, pattern] of Object.entries(screens)) {
      const page = await context.newPage()
      const requests = await requestsOf(page, `${address}/c/default/${path}`, pattern)
      await page.close()
      const screen = path.split(/[/?]/, 2).join('/')
      if (process.env.LARGE_REQUESTS !== undefined) {
        const spans = requests.map(({ endpoint, start, end }) => `${endpoint} ${start.toFixed(2)}-${end.toFixed(2)}`)
        console.log(`  ${screen}: ${spans.join(', ')}`)
      }
      // A screen whose main request is missing or has failed misses every target.
      const main = requests.find(({ isMain }) => isMain) ?? { end: Infinity, seconds: Infinity }
      const [slowest] = requests.toSorted((a, b) => b.seconds - a.seconds)
      visits.push({ screen, mainData: main.end - requests[0].start, main, slowest })
    }
  } finally {
    await browser.close()
  }
  return visits
}

export async function reportFirstVisits(address: string, boundSeconds: number): Promise<void> {
  const visits = await timeFirstVisits(address)
  const [{ screen, slowest }] = visits.toSorted((a, b) => b.slowest.seconds - a.slowest.seconds)
  const goal = (bound: number) => ({ bound, sense: 'at most' }) as const
  report(
    'Slowest request of a first visit',
    slowest.seconds,
    ' s',
    goal(boundSeconds),
    `${slowest.endpoint} on ${screen}`,
  )
  for (const { screen, mainData, main, slowest } of visits) {
    const details = [
      `its request ${main.seconds.toFixed(2)} s`,
      `since the navigation ${main.end.toFixed(2)} s`,
      `slowest request ${slowest.seconds.toFixed(2)} s (${slowest.endpoint})`,
    ]
    report(`Main data of ${screen}`, mainData, ' s', goal(mainDataSeconds), details.join(', '))
  }
}
