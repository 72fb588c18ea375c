// @module-tag browser
// @module-tag etcd
// @module-tag nginx

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import path from 'node:path'
import type { Browser, Page, Request } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { makeCertificates } from '../support/network/certificates'
import { freePorts } from '../support/network/freePorts'
import { startNginx } from '../support/network/nginx'
import { type Product, startProduct } from '../support/product/product'
import { installUpgrade } from '../support/product/upgradedInstallation'
import { until } from '../support/until'

/** A browser in Berlin uses etcdscope through nginx, which ends TLS and sends users without a session elsewhere. */

let base = ''
let env: Record<string, string>
let etcd: EtcdCluster
let product: Product
let browser: Browser
let put: (key: string, value: string) => Promise<string>
let startProxy: () => ReturnType<typeof startNginx>
let stopProxy: () => Promise<void>

const signInPage = createServer((request, response) => {
  response.writeHead(200, { 'content-type': 'text/html', 'set-cookie': 'sso=ada; Path=/' })
  response.end(`<a href="${base}${request.url}">Continue as Ada</a>`)
})

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 3 })
  const { folder } = etcd
  const [port = 0, upstreamPort = 0, signInPort = 0] = await freePorts(3)
  base = `https://127.0.0.1:${port}`
  await once(signInPage.listen(signInPort, '127.0.0.1'), 'listening')
  const certificates = await makeCertificates(folder)
  const directives = `
    if ($cookie_sso = "") { return 302 http://127.0.0.1:${signInPort}$request_uri; }
    if ($cookie_sso = "revoked") { return 403; }
    proxy_set_header X-Forwarded-Email $cookie_sso@example.com;`
  startProxy = () => startNginx({ folder, port, upstreamPort, basePath: '', certificates, directives })
  stopProxy = await startProxy()
  const config = path.join(folder, 'etcdscope.yaml')
  const access = { proxyIdentity: { userHeader: 'X-Forwarded-Email' }, groups: [{ group: '*', role: 'editor' }] }
  const clusters = [{ name: 'prod', endpoints: etcd.endpoints }]
  writeFileSync(config, JSON.stringify({ externalUrl: base, trustedProxies: ['127.0.0.1'], access, clusters }))
  env = { ETCDSCOPE_CONFIG: config, PORT: String(upstreamPort), DATABASE_URL: `file:${folder}/data/etcdscope.db` }
  product = await startProduct(env)
  browser = await launchBrowser()
  const leaderName = await until('a live recording of three members', async () => {
    const [cluster] = (await api('/clusters')).items
    return cluster?.state === 'live' && cluster.quorum.healthy === 3 && cluster.leader?.name
  })
  const [leader, , follower] = etcd.members.toSorted(
    (a, b) => Number(b.name === leaderName) - Number(a.name === leaderName),
  )
  put = (key, value) => etcd.etcdctl(`--endpoints=${leader.endpoint}`, 'put', key, value)
  await put('/orchard/prices', '1')
  await untilRecorded('/orchard/prices')
  // An incident takes some time to open, so the member fails before the first test.
  await follower.kill('SIGKILL')
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await stopProxy?.()
  signInPage.close()
  await etcd?.stop()
})

async function api(route: string, body?: object) {
  const headers = { 'x-forwarded-email': 'ada@example.com', 'content-type': 'application/json' }
  const sent = body && { method: 'POST', body: JSON.stringify(body) }
  return (await fetch(`${product.address}/api/v1${route}`, { headers, ...sent })).json()
}

const untilRecorded = (key: string) =>
  until('the change', async () => (await api(`/clusters/prod/changes?prefix=${key}`)).items[0])

const setSession = (page: Page, value: string) =>
  page.context().addCookies([{ name: 'sso', value, domain: '127.0.0.1', path: '/' }])

async function open(screen: string, clockErrorMs = 0, onRequest?: (request: Request) => void): Promise<Page> {
  const viewport = { width: 1440, height: 900 }
  const page = await browser.newPage({ ignoreHTTPSErrors: true, timezoneId: 'Europe/Berlin', viewport })
  onTestFinished(() => page.close())
  if (onRequest) page.on('request', onRequest)
  await setSession(page, 'ada')
  if (clockErrorMs !== 0) await page.clock.setSystemTime(Date.now() + clockErrorMs)
  await page.goto(`${base}/c/prod/${screen}`)
  return page
}

/** Collects the API requests from now on. The stream and the probe are expected to repeat, so they are kept apart. */
function watchRequests(page: Page) {
  const seen = { streams: 0, queries: [] as string[] }
  page.on('request', (request) => {
    const { origin, pathname, search } = new URL(request.url())
    if (origin !== base || !pathname.startsWith('/api/') || pathname === '/api/v1/clusters') return
    if (pathname === '/api/v1/stream') seen.streams++
    else seen.queries.push(`${pathname}${search}`)
  })
  return seen
}

const repeated = (urls: readonly string[]) => urls.filter((url) => urls.filter((one) => one === url).length > 2)
const row = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text }).first()
const sidebarLink = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name })
const param = (page: Page, name: string) => new URL(page.url()).searchParams.get(name) ?? ''

describe('time', () => {
  it.each([
    ['ten minutes slow', -600_000],
    ['two hours fast', 7_200_000],
  ])("uses the server's time in a browser that is %s", async (_name, errorMs) => {
    const page = await open('history?range=15m', errorMs)
    await row(page, 'prices').waitFor()
    const label = page.locator('.plot-gap-label', { hasText: 'Recording starts here' })
    const bar = page.locator('.recharts-bar-rectangle > *').first()
    const spaceBeforeBar = async () => {
      const [text, shape] = [await label.boundingBox(), await bar.boundingBox()]
      return text && shape ? shape.x - text.x - text.width : -1
    }
    await expect.poll(spaceBeforeBar).toBeGreaterThanOrEqual(0)

    await page.getByRole('button', { name: 'Auto-refresh' }).click()
    await page.getByRole('button', { name: 'Paused at' }).waitFor()
    expect(Math.abs(Date.parse(param(page, 'paused')) - Date.now())).toBeLessThan(Math.abs(errorMs) / 2)
    await row(page, 'prices').waitFor()
  })

  it('keeps a range in the repeated hour, and offers both offsets', async () => {
    const range = '2025-10-26T00:45:00Z..2025-10-26T01:15:00Z'
    const page = await open(`overview?range=${range}`)
    const shownRange = () =>
      param(page, 'range')
        .split('..')
        .map((time) => new Date(time).toISOString().slice(11, 16))
    const picker = page.getByRole('button', { name: '26 Oct 2025 02:45 GMT+2 to 26 Oct 2025 02:15 GMT+1' })
    const apply = page.getByRole('button', { name: 'Apply' })
    await page.getByRole('img', { name: 'Recording starts after this range' }).first().waitFor()
    expect(await page.getByRole('img', { name: 'Recording starts here' }).count()).toBe(0)
    await picker.click()
    await apply.click()
    await apply.waitFor({ state: 'detached' })
    expect(shownRange()).toEqual(['00:45', '01:15'])

    await picker.click()
    const end = page.getByLabel('To', { exact: true })
    expect((await end.boundingBox())?.width).toBeCloseTo((await apply.boundingBox())?.width ?? 0, 0)
    await end.fill('2025-10-26T02:50')
    await page.getByLabel('From: offset').getByText('GMT+1').click()
    await apply.click()
    await expect.poll(shownRange).toEqual(['01:45', '01:50'])
    await page.setViewportSize({ width: 390, height: 800 })
    await expect.poll(() => horizontalOverflow(page)).toBeLessThanOrEqual(0)
  })

  it('keeps the times of a silence whose reason is edited', async () => {
    // Daylight saving time ends at 01:00 UTC on the last Sunday of October.
    const year = new Date().getUTCFullYear() + 1
    const day = `${year}-10-${31 - new Date(`${year}-10-31`).getUTCDay()}`
    const times = { startsAt: `${day}T01:10:00.250Z`, endsAt: `${day}T01:50:00.000Z` }
    const matchers = [{ name: 'cluster', op: '=', value: 'prod' }]
    const created = await api('/silences', { matchers, author: 'ada', reason: 'Patching', ...times })
    expect(created).toMatchObject(times)
    const page = await open(`alerts/silences?silence=${created.id}`)
    await page.getByLabel('Reason (required)').fill('Kernel update')
    await page.getByRole('button', { name: 'Save' }).click()
    await expect.poll(async () => (await api('/silences')).items).toMatchObject([{ reason: 'Kernel update', ...times }])
  })
})

describe("a proxy's session that has expired", () => {
  it('asks for a sign-in, repeats no queries, and returns to the page', async () => {
    const page = await open('overview?range=15m')
    await page.locator('[data-stream=open]').waitFor()
    await page.context().clearCookies()
    await stopProxy()
    stopProxy = await startProxy()
    await page.getByText('Sign in again.').waitFor()
    const seen = watchRequests(page)
    await until('three attempts to reconnect', () => seen.streams >= 3)
    expect(repeated(seen.queries)).toEqual([])
    expect(await page.getByText('etcdscope is not responding.').count()).toBe(0)

    await page.getByRole('button', { name: 'Reload and sign in' }).click()
    await page.getByRole('link', { name: 'Continue as Ada' }).click()
    await page.locator('[data-stream=open]').waitFor()
    expect(page.url()).toBe(`${base}/c/prod/overview?range=15m`)
  })

  it('ignores a stream that is still open, and catches up after a sign-in elsewhere', async () => {
    const sent: Request[] = []
    const page = await open('history?range=15m', 0, (request) => sent.push(request))
    await page.locator('[data-stream=open]').waitFor()
    await row(page, 'prices').waitFor()
    await setSession(page, 'revoked')
    // A late answer to a request with the old session would make the page assume that it is signed in again.
    await Promise.all(sent.filter((one) => one.url().includes('/api/')).map((one) => one.response()))
    await put('/orchard/prices', '2')
    await page.getByText('Sign in again.').waitFor()
    const seen = watchRequests(page)
    for (const name of ['apples', 'pears', 'plums', 'quinces']) {
      await put(`/orchard/${name}`, '1')
      await untilRecorded(`/orchard/${name}`)
    }
    expect(repeated(seen.queries)).toEqual([])

    await setSession(page, 'ada')
    await row(page, 'quinces').waitFor()
    await page.getByText('Sign in again.').waitFor({ state: 'detached' })
  })
})

it('marks Members and Incidents in the sidebar while a member is down', async () => {
  const page = await open('keys')
  await sidebarLink(page, 'Members').getByTitle('1 unhealthy member').waitFor()
  await sidebarLink(page, 'Incidents').getByTitle('open incident').waitFor()
})

it('offers a reload after an upgrade, also in a paused tab', async () => {
  const live = await open('history')
  const paused = await open(`history?paused=${new Date().toISOString()}`)
  for (const page of [live, paused]) await row(page, 'prices').waitFor()
  const note = live.getByText('etcdscope was updated.')
  expect(await note.count()).toBe(0)

  const checkout = path.join(etcd.folder, 'upgrade')
  installUpgrade(checkout)
  await product.dispose()
  product = await startProduct(env, { checkout })

  await sidebarLink(paused, 'Keys').click()
  const failure = paused.getByRole('alert').filter({ hasText: 'Reload to open this page' })
  await failure.getByRole('button', { name: 'Reload' }).click()
  await paused.getByRole('treeitem').first().waitFor()
  expect(await paused.getByText('etcdscope was updated.').count()).toBe(0)

  await note.waitFor()
  await live.getByRole('status').getByRole('button', { name: 'Reload' }).click()
  await note.waitFor({ state: 'detached' })
})
