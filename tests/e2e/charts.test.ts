// @module-tag gate
// @module-tag etcd
// @module-tag browser
// @module-tag prometheus

import { setTimeout as sleep } from 'node:timers/promises'
import { Etcd3 } from 'etcd3'
import type { Browser, BrowserContext, Locator } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { metricPanels } from '@/app/_screens/metrics/metricPanels'
import { electionsPerDay } from '@/app/_screens/metrics/prepareMetrics'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { type PrometheusServer, startPrometheus } from '../support/prometheus/prometheusServer'
import { until } from '../support/until'

/** Compares what etcdscope and Prometheus scrape from one etcd under load, and tests the charts in Chromium. */

let [etcd, product, prometheus, browser] = [] as unknown as [EtcdCluster, Product, PrometheusServer, Browser]
let clients: Etcd3[] = []
/** The time range of one chart step, which contains the entire load. */
const window = { fromMs: 0, toMs: 0 }

const api = async (path: string) => (await fetch(`${product.address}/api/v1/clusters/default/${path}`)).json()

const untilScrapedAfter = (ms: number) =>
  until('Prometheus to scrape every member', async () => {
    const scraped = await prometheus.query(`timestamp(up) > ${ms / 1000}`, Date.now())
    return scraped.size === 3
  })

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 3, args: ['--metrics=extensive'] })
  clients = etcd.endpoints.map((hosts) => new Etcd3({ hosts }))
  prometheus = await startPrometheus({ targets: etcd.endpoints.map((url) => new URL(url).host), intervalSeconds: 1 })
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), TZ: 'Asia/Tokyo' })
  for (const [index, client] of clients.entries()) {
    for (let i = 0; i < index; i++) await client.watch().prefix(`/none/${i}`).create()
  }
  await clients[1].lease(30).put('/leased').value('x')
  // Without a Kubernetes object, the overview has no chart of replicas.
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } }
  await clients[0].put('/registry/namespaces/default').value(JSON.stringify(namespace))
  const setupMs = Date.now()
  await until('both to have scraped', async () => {
    const [ours, theirs] = [
      await api('series?metric=process_cpu_seconds_total'),
      await prometheus.query('up == 1', Date.now()),
    ]
    return ours.series?.length === 3 && theirs.size === 3
  })
  browser = await launchBrowser()

  // The load must fit in one chart step, and a step starts at a multiple of its length. Any length from 38 to 57 s will
  // do, so the test picks the one whose next step ends first, which shortens the wait.
  // etcdscope's step begins with its previous scrape, which must not include the writes above.
  const earliestMs = Math.max(Date.now(), setupMs + 7_000)
  const steps = Array.from({ length: 20 }, (_, index) => (38 + index) * 1000)
  const windows = steps.map((ms) => ({
    fromMs: Math.ceil(earliestMs / ms) * ms,
    toMs: (Math.ceil(earliestMs / ms) + 1) * ms,
  }))
  Object.assign(window, windows.sort((a, b) => a.toMs - b.toMs)[0])
  await untilScrapedAfter(window.fromMs + 2_000)
  const statuses = await Promise.all(clients.map((client) => client.maintenance.status()))
  const leader = statuses.findIndex(({ leader, header }) => leader === header.member_id)
  const follower = (leader + 1) % 3
  const move = (from: number) => clients[from].maintenance.moveLeader({ targetID: statuses[follower].header.member_id })
  // A follower rejects this with FailedPrecondition, which counts as a failed RPC.
  for (let i = 0; i < 5; i++) await expect(move(follower)).rejects.toThrow(/not leader/)
  await move(leader)
  for (let i = 0; Date.now() < window.toMs - 20_000; i++) {
    const client = clients[i % 2]
    await client.put(`/load/${i % 50}`).value('x'.repeat(2_000))
    await client.get(`/load/${i % 50}`)
    await sleep(20)
  }
  await untilScrapedAfter(window.toMs + 1_000)
})

afterAll(async () => {
  await browser?.close()
  for (const client of clients) client.close()
  await product?.dispose()
  await prometheus?.stop()
  await etcd?.stop()
})

describe('metrics compared with the PromQL of the standard etcd dashboard', () => {
  const rate = (selector: string) => `sum by (instance) (rate(${selector}[$w]))`
  // A few samples decide a 99th percentile. `rate` can add those from before the window, because it extrapolates each
  // bucket of a young counter back to zero. The difference between two scrapes is exact.
  const p99 = (name: string, labels = '') =>
    `histogram_quantile(0.99, sum by (instance, le) (${name}_bucket${labels} - ${name}_bucket${labels} offset $w))`
  const streams = (service: string) => {
    const sum = (name: string) =>
      `sum by (instance) (${name}{grpc_service="etcdserverpb.${service}",grpc_type="bidi_stream"})`
    return `${sum('grpc_server_started_total')} - ${sum('grpc_server_handled_total')}`
  }
  const failures = 'Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded'
  const promql = {
    up: 'up',
    'has-leader': 'etcd_server_has_leader',
    'rpc-rate': rate('grpc_server_started_total{grpc_type="unary"}'),
    'rpc-failures': rate(`grpc_server_handled_total{grpc_type="unary",grpc_code=~"${failures}"}`),
    'watch-streams': streams('Watch'),
    'lease-streams': streams('Lease'),
    'db-size': 'etcd_mvcc_db_total_size_in_bytes',
    'wal-fsync': p99('etcd_disk_wal_fsync_duration_seconds'),
    'backend-commit': p99('etcd_disk_backend_commit_duration_seconds'),
    memory: 'process_resident_memory_bytes',
    'client-in': rate('etcd_network_client_grpc_received_bytes_total'),
    'client-out': rate('etcd_network_client_grpc_sent_bytes_total'),
    'peer-in': rate('etcd_network_peer_received_bytes_total'),
    'peer-out': rate('etcd_network_peer_sent_bytes_total'),
    'proposals-committed': rate('etcd_server_proposals_committed_total'),
    'proposals-applied': rate('etcd_server_proposals_applied_total'),
    'proposals-failed': rate('etcd_server_proposals_failed_total'),
    'proposals-pending': 'etcd_server_proposals_pending',
    'peer-rtt': p99('etcd_network_peer_round_trip_time_seconds'),
    cpu: rate('process_cpu_seconds_total'),
    'request-latency': p99('grpc_server_handling_seconds', '{grpc_type="unary"}'),
    'slow-applies': rate('etcd_server_slow_apply_total'),
    watchers: 'etcd_debugging_mvcc_watcher_total',
    'file-descriptors': 'process_open_fds',
    revisions: rate('etcd_debugging_mvcc_current_revision'),
  }

  /**
   * etcdscope scrapes every 5 s, so its step can start and end up to 5 s early. Prometheus is therefore queried with
   * several shifted windows, and etcdscope's value must be within 15 % of the range of those results.
   */
  it.each(Object.entries(promql))('reports the same %s for each member', async (id, expression) => {
    const { query = { metric: 'etcdscope_revisions_total', agg: 'rate' } } =
      metricPanels.find((one) => one.id === id) ?? {}
    // Gauges are compared after the load, because two scrapes of a moving gauge see different values.
    const isGauge = !expression.includes('$w')
    const toMs = isGauge ? Math.floor(window.toMs / 10_000) * 10_000 : window.toMs
    const lengthMs = isGauge ? 10_000 : window.toMs - window.fromMs
    const search = { ...query, by: 'member', from: toMs - lengthMs, to: toMs, step: `${lengthMs}ms` }
    const { series } = await api(`series?${new URLSearchParams(Object.entries(search).filter(([, value]) => value))}`)
    const expected: Map<string, number>[] = []
    for (const endShift of isGauge ? [0, 2, 4, 6, 8, 10] : [0, 3, 6]) {
      for (const startShift of isGauge ? [0] : [0, 2, 4, 7]) {
        const seconds = lengthMs / 1000 - endShift + startShift
        expected.push(await prometheus.query(expression.replace('$w', `${seconds}s`), toMs - endShift * 1000))
      }
    }
    expect(series).toHaveLength(3)
    for (const { labels, points } of series) {
      const instance = new URL(etcd.endpoints[etcd.members.findIndex(({ name }) => name === labels.member)]).host
      const values = expected.map((one) => one.get(instance)).filter(Number.isFinite)
      expect(points).toHaveLength(1)
      expect(values).not.toEqual([])
      expect(points[0][1], labels.member).toBeGreaterThanOrEqual(Math.min(...values) * 0.85)
      expect(points[0][1], labels.member).toBeLessThanOrEqual(Math.max(...values) * 1.15)
    }
  })

  it('reports the same number of leader elections per day', async () => {
    const { items } = await api('leader-changes?from=-24h')
    const ours = electionsPerDay(
      items.map(({ at }) => Date.parse(at)),
      window,
    )
    const seconds = (window.toMs - window.fromMs) / 1000
    const theirs = await prometheus.query(`changes(etcd_server_leader_changes_seen_total[${seconds}s])`, window.toMs)
    expect(Math.max(...theirs.values())).toBeGreaterThan(0)
    expect(ours.at(-1)[1] - ours[0][1]).toBe(Math.max(...theirs.values()))
  })
})

describe("charts in a browser outside the server's time zone", () => {
  const iso = (ms: number) => new Date(ms).toISOString()
  const clock = (ms: number, timeZone: string) => new Date(ms).toLocaleTimeString('en-GB', { timeZone })

  let context: BrowserContext
  beforeAll(async () => {
    context = await browser.newContext({ viewport: { width: 1440, height: 900 }, timezoneId: 'America/New_York' })
  })

  async function open(path: string) {
    const range = `${path.includes('?') ? '&' : '?'}range=${iso(window.fromMs)}..${iso(window.toMs)}`
    const { page, errors } = await openTab(context, `${product.address}${path}${range}`)
    onTestFinished(async () => {
      await page.evaluate(() => localStorage.clear())
      expect(errors).toEqual([])
    })
    const plot = (name: string) => page.getByRole('group', { name, exact: true })
    const moveTo = async (area: Locator, share: number) => {
      const { x, y, width, height } = await area.boundingBox()
      await page.mouse.move(x + share * width, y + 0.7 * height, { steps: 3 })
    }
    const param = (name: string) => new URL(page.url()).searchParams.get(name)
    return { page, plot, moveTo, param }
  }
  const lines = (area: Locator) => area.locator('.recharts-line-curve:not([stroke=none])')

  it('shows the key numbers and three aligned charts above the fold, and opens the history on a click', async () => {
    const { page, plot, moveTo } = await open('/?desired=replicas')
    await page.getByRole('link', { name: /etcd health 3 of 3 members healthy/ }).waitFor()
    await page.getByText(/^1 (planned|unknown) in this range/).waitFor()
    await lines(plot('Revisions per second')).waitFor({ state: 'attached' })
    await page.getByRole('button', { name: /^\/load\S* (> )?\d+%/ }).waitFor()
    const names = ['Revisions per second', 'Leader timeline', 'Desired versus actual replicas']
    const boxes = await Promise.all(names.map((name) => plot(name).boundingBox()))
    expect(new Set(boxes.map(({ x, width }) => `${x} ${width}`)).size).toBe(1)
    expect(boxes[2].y + boxes[2].height).toBeLessThan(900)
    await moveTo(plot('Revisions per second'), 0.3)
    await page.mouse.down()
    await page.mouse.up()
    await page.waitForURL(/history.*zoom=/)
    await page.getByText('/load/').first().waitFor()
    await page.getByRole('button', { name: 'Show noise', pressed: true }).waitFor()
    await page
      .getByRole('group', { name: 'Writes by resource' })
      .getByRole('button', { name: /^\/load/ })
      .waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor()
  })

  it('shows no leader changes for a time range that starts after the last change', async () => {
    const { page } = await open(`/c/default/overview?zoom=${iso(window.toMs - 15_000)}..${iso(window.toMs)}`)
    await page.getByText(/^None observed in this range/).waitFor()
  })

  it('shows a PromQL error below the expression until it is corrected', async () => {
    // `open` is not used, because it fails on the console error for the rejected request.
    const page = await browser.newPage()
    onTestFinished(() => page.close())
    await page.goto(`${product.address}/c/default/alerts/rules/new`)
    await page.getByRole('radio', { name: 'PromQL' }).click()
    const error = page.getByRole('alert').filter({ hasText: 'At 1:6, ">" is not expected here.' })
    await page.getByLabel('PromQL expression').fill('up > > 1')
    await error.waitFor()
    await page.getByLabel('PromQL expression').fill('up > 1')
    await error.waitFor({ state: 'detached' })
  })

  it('provides a tooltip, a shared crosshair, zoom, legend toggles and an enlarged view', async () => {
    const { page, plot, moveTo, param } = await open('/c/default/metrics')
    const size = plot('DB size')
    await expect.poll(() => lines(size).count()).toBe(3)
    await moveTo(size, 0.6)
    await expect.poll(() => page.getByRole('tooltip').innerText()).toMatch(/(\d [KM]iB.*){3}/s)
    await expect.poll(() => plot('Up').locator('.plot-cursor').count()).toBe(1)

    await page.mouse.down()
    await moveTo(size, 0.7)
    await page.mouse.up()
    await page.getByRole('button', { name: 'Reset zoom' }).waitFor()
    const lengthOf = (span: string) => span.split('..').reduce((from, at) => Date.parse(at) - from, 0)
    const share = () => lengthOf(param('zoom')) / (window.toMs - window.fromMs)
    const [fromMs, toMs] = param('zoom').split('..').map(Date.parse)
    const msAt = (position: number) => window.fromMs + position * (window.toMs - window.fromMs)
    // The zoom has the buckets of five seconds that the drag touched. A pixel is about 0.1 s.
    for (const addedMs of [msAt(0.6) - fromMs, toMs - msAt(0.7)]) expect(Math.abs(addedMs - 2_500)).toBeLessThan(2_800)
    expect([fromMs % 5_000, toMs % 5_000]).toEqual([0, 0])
    const zoomedShare = share()
    const zoomed = await page.locator('.range-btn').innerText()
    await page.getByRole('button', { name: 'Zoom out' }).click()
    // The URL changes before the page does, so the test also waits for the range button.
    await expect.poll(() => page.locator('.range-btn').innerText()).not.toBe(zoomed)
    await expect.poll(share).toBeCloseTo(2 * zoomedShare, 1)
    await page.getByRole('button', { name: 'Reset zoom' }).click()
    await size.locator('.plot-mark').first().waitFor({ state: 'attached' })
    await expect.poll(() => param('zoom')).toBeNull()

    await page.getByRole('region', { name: 'DB size' }).getByRole('button', { name: etcd.members[1].name }).click()
    await expect.poll(() => lines(size).count()).toBe(1)
    await moveTo(size, 0.5)
    await page.getByRole('button', { name: 'Enlarge: DB size' }).click()
    const dialog = page.getByRole('dialog', { name: 'DB size' })
    await dialog.locator('[data-axis=y]', { hasText: 'iB' }).first().waitFor()
    await dialog
      .getByRole('button', { name: /term \d+/ })
      .first()
      .waitFor()
    await expect.poll(() => lines(dialog).count()).toBe(1)
  })

  it('moves the cursor and zooms by keyboard', async () => {
    const { page, plot } = await open('/c/default/metrics')
    await expect.poll(() => lines(plot('Up')).count()).toBe(3)
    await plot('Up').press('Shift+ArrowLeft')
    await page.getByRole('tooltip').getByText('100%').first().waitFor()
    await plot('Up').press('+')
    await page.waitForURL(/zoom=/)
  })

  it("opens a member's charts from its row", async () => {
    const { page, plot, param } = await open('/c/default/members')
    await page.getByRole('grid', { name: 'Members' }).getByRole('gridcell').first().click()
    await page.waitForURL(/metrics/)
    expect(param('only')).toMatch(/^\w+$/)
    await expect.poll(() => lines(plot('DB size')).count()).toBe(1)
  })

  it('uses one named time zone for the range and the axes, and switches both to UTC', async () => {
    const { page, plot } = await open('/c/default/metrics')
    const picker = page.locator('.range-btn')
    const expectZone = async (timeZone: string, name: RegExp) => {
      await expect.poll(() => picker.innerText()).toMatch(name)
      expect(await picker.innerText()).toContain(clock(window.fromMs, timeZone).slice(0, 5))
      const minutes = [window.fromMs, window.toMs].map((ms) => clock(ms, timeZone).slice(0, 5))
      const tick = async () => (await plot('Up').locator('[data-axis=x]').first().textContent()).slice(0, 5)
      await expect.poll(tick).toBeOneOf(minutes)
    }
    await expectZone('America/New_York', /E[SD]T/)
    await page.getByRole('button', { name: 'Fixed range' }).waitFor()
    await picker.click()
    await page.getByRole('radio', { name: 'UTC' }).click()
    await expectZone('UTC', /UTC/)
    await page.reload()
    await expectZone('UTC', /UTC/)
  })

  it('keeps the text that is typed while the search opens, and finds a chart', async () => {
    const { page, plot } = await open('/')
    await plot('Leader timeline').waitFor()
    await page.keyboard.press('Control+k')
    await page.keyboard.type('memory')
    await expect.poll(() => page.getByRole('combobox').inputValue()).toBe('memory')
    await page.getByRole('option', { name: /^Memory/ }).click()
    await expect.poll(() => lines(plot('Memory')).count()).toBe(3)
  })

  it('charts any metric and creates an alert from it with a draggable threshold', async () => {
    const { page, plot } = await open('/c/default/metrics')
    await page.getByLabel('Metric', { exact: true }).fill('go_goroutines')
    await expect.poll(() => lines(plot('go_goroutines')).count()).toBe(3)
    await page.getByRole('link', { name: 'Create alert: go_goroutines' }).click()
    await page.getByText(/^Would have fired|^Would not have fired/).waitFor()
    const handle = page.getByRole('slider', { name: 'Threshold, warning' })
    await expect.poll(async () => Number(await handle.getAttribute('aria-valuemax'))).toBeGreaterThan(50)
    await handle.hover()
    await page.mouse.down()
    const { x, y } = await handle.boundingBox()
    await page.mouse.move(x + 5, y - 140, { steps: 4 })
    await page.mouse.up()
    const threshold = page.getByRole('textbox', { name: 'Threshold', exact: true })
    await expect.poll(async () => Number(await threshold.inputValue())).toBeGreaterThan(10)
    await page.getByRole('button', { name: 'Save rule' }).click()
    await page.waitForURL(/alerts\/rules(?!\/new)/)
  })

  it('offers to add the members that are missing from the endpoints in the connection test', async () => {
    const { page } = await open('/c/default/settings/connect')
    await page.getByRole('textbox', { name: 'Endpoints' }).fill(etcd.endpoints[0])
    await page.getByRole('button', { name: 'Test connection' }).click()
    await page.getByRole('button', { name: 'Add them and test again' }).click()
    await page.getByRole('button', { name: 'Record this cluster' }).waitFor()
    const listed = page.getByRole('textbox', { name: 'Endpoints' })
    for (const url of etcd.endpoints) await expect.poll(() => listed.inputValue()).toContain(url)
    expect(await page.getByRole('region', { name: 'Other members' }).count()).toBe(0)
  })
})
