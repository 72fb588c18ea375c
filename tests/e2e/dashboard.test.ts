// @module-tag gate
// @module-tag etcd
// @module-tag browser

import { readFile } from 'node:fs/promises'
import { Etcd3 } from 'etcd3'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { newTab, openTab } from '../support/browser/openTab'
import { expectChartsInWindow } from '../support/browser/overviewLayout'
import { sharedTab } from '../support/browser/sharedTab'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { isLongRun, shortOrLong } from '../support/longRun'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'
import { deployment } from '../unit/workloads/testObjects'

/** Tests the built product in Chromium, with a real three-member etcd. */

let etcd: EtcdCluster
let product: Product
let browser: Browser
let context: BrowserContext

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 3 })
  await etcd.etcdctl('put', '/app/config/payments.json', '{"pool":{"max":9},"mode":"live"}')
  await etcd.etcdctl('put', '/app/config/payments.json', '{"pool":{"max":18},"mode":"live"}')
  for (let i = 0; i < 20; i++) await etcd.etcdctl('put', `/app/items/${i}`, `value ${i}`)
  await etcd.etcdctl('put', '/registry/secrets/shop/login', 'canary-secret-value')
  await etcd.etcdctl('put', hostileKey, '"></script><script>document.title = `run`</script>')
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(',') })
  await until('live recording', async () => {
    const response = await fetch(`${product.address}/api/v1/health`).then(
      (r) => r.json() as Promise<{ collectors: { state: string }[] }>,
    )
    return response.collectors[0]?.state === 'live'
  })
  await until('the last key to be recorded', async () => {
    const response = await fetch(`${product.address}/api/v1/clusters/default/changes?prefix=/anybody/`)
    return (await response.json()).items?.length > 0
  })
  // The earlier writes have no times, so Revisions does not count them.
  for (let i = 0; i < 10; i++) await etcd.etcdctl('put', '/load/tick', String(i))
  browser = await launchBrowser()
  context = await browser.newContext()
})

afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await etcd?.stop()
})

/** A key with markup and a bidirectional override, which appears on every page that lists keys. */
const hostileKey = '/anybody/<img src=/none onerror="document.title=`run`">\u202egpj.exe'

const openPage = (path: string, scheme: 'dark' | 'light' = 'dark', width = 1440) =>
  openTab(context, `${product.address}${path}`, { size: { width, height: 900 }, isDark: scheme === 'dark' })

const screens = [
  { path: '/', title: 'Overview', readyText: /3 of 3 members healthy/ },
  ...shortOrLong([], [{ path: '/clusters', title: 'Overview', readyText: /3 of 3 members healthy/ }]),
  { path: '/c/default/metrics', title: 'Metrics', readyText: /Disk sync duration/ },
  { path: '/c/default/metrics?changed=true', title: 'Metrics', readyText: /No metrics to compare|before → during/ },
  { path: '/c/default/members', title: 'Members', readyText: /3 of 3 members healthy, tolerates 1 failure/ },
  { path: '/c/default/revisions', title: 'Revisions', readyText: /changes\/s/ },
  { path: '/c/default/workloads', title: 'Workloads', readyText: /No workloads at this time/ },
  { path: '/c/default/history', title: 'History', readyText: /app\/items/ },
  { path: '/history', title: 'History', readyText: /app\/items/ },
  { path: '/c/default/history/requests', title: 'History', readyText: /No audit events have been received/ },
  { path: '/c/default/history/users', title: 'History', readyText: /authentication disabled/ },
  { path: '/c/default/keys', title: 'Keys', readyText: /\d+ keys/ },
  { path: '/c/default/compare?from=2', title: 'Compare', readyText: /created/ },
  { path: '/c/default/record', title: 'Settings', readyText: /Complete: no gap/ },
  { path: '/c/default/members/log', title: 'Members', readyText: /etcd's log is not connected/ },
  { path: '/c/default/members/leases', title: 'Members', readyText: /etcd has no leases/ },
  { path: '/c/default/settings', title: 'Settings', readyText: /Kept: heartbeats 7 days/ },
  { path: '/c/default/settings/connect', title: 'Settings', readyText: /Connect your own cluster/ },
] as const

describe('every page', () => {
  let showPage: ReturnType<typeof sharedTab>
  beforeAll(async () => {
    const own = await browser.newContext()
    showPage = sharedTab(own, product.address)
    return () => own.close()
  })

  describe.each(screens)('$path', ({ path, title, readyText }) => {
    async function rendered(page: Page) {
      await page.locator('main').getByText(readyText).first().waitFor()
      await expect.poll(() => page.getByRole('heading', { level: 1 }).textContent()).toBe(title)
    }

    it('renders without errors or serious accessibility findings, and fits a phone in the light theme', async () => {
      const { page, errors } = await showPage(path)
      await page.setViewportSize({ width: 1440, height: 900 })
      await page.emulateMedia({ colorScheme: 'dark' })
      await rendered(page)
      expect(await seriousFindings(page)).toEqual([])
      await page.emulateMedia({ colorScheme: 'light' })
      expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)
      expect(errors).toEqual([])
    })

    // The test above only resizes a page, and this one loads it at phone size. The short run covers only the overview.
    if (isLongRun || path === '/') {
      it('loads in the light theme on a phone without errors or horizontal scrolling', async () => {
        const { page, errors } = await openPage(path, 'light', 360)
        await rendered(page)
        expect(errors).toEqual([])
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360)
      })
    }
  })
})

describe('an open page', () => {
  it('blocks inline event handlers in injected markup', async () => {
    const { page, errors } = await openPage('/')
    await page.getByRole('heading', { level: 1 }).waitFor()
    await page.evaluate(() =>
      document.body.insertAdjacentHTML('beforeend', '<img src="/none" onerror="document.title = `run`">'),
    )
    await expect.poll(() => errors.join()).toContain('script-src-attr stopped inline')
    expect(await page.title()).not.toBe('run')
  })

  it("fits the table of clusters at 1400 px if a leader has a cloud machine's name", async () => {
    const name = 'ip-10-120-112-200.ap-southeast-2.compute.internal.production.example.com'
    const page = await newTab(context)
    await page.setViewportSize({ width: 1400, height: 900 })
    await page.route('**/api/v1/clusters', async (route) => {
      const json = await (await route.fetch()).json()
      for (const { leader } of json.items) if (leader) leader.name = name
      await route.fulfill({ json })
    })
    await page.goto(`${product.address}/clusters`)
    const table = page.getByRole('region', { name: 'Clusters', exact: true })
    await table.getByText(name).waitFor()
    expect(await table.evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })

  it('shows a new change without a reload', async () => {
    const { page, errors } = await openPage('/c/default/history?prefix=%2Flive%2F')
    await page.getByRole('heading', { level: 1 }).waitFor()
    await etcd.etcdctl('put', '/live/first', 'x')
    await page.getByText('/live/first').first().waitFor()
    expect(errors).toEqual([])
  })

  it('resumes live updates after a server restart', async () => {
    const { page } = await openPage('/c/default/history?prefix=%2Flive%2F')
    await page.getByText('/live/first').first().waitFor()
    expect(await product.stop()).toBe(0)
    await etcd.etcdctl('put', '/live/while-away', 'x')
    await product.start()
    await page.getByText('/live/while-away').first().waitFor()
    await etcd.etcdctl('put', '/live/after', 'x')
    await page.getByText('/live/after').first().waitFor()
  })

  it('keeps its range in the URL, and supports the back button', async () => {
    const { page } = await openPage('/c/default/revisions?range=5m')
    await page
      .locator('main')
      .getByText(/changes\/s/)
      .first()
      .waitFor()
    await page.getByRole('radio', { name: 'Manager' }).click()
    await page.waitForURL(/by=manager/)
    await page.goBack()
    await page.waitForURL((url) => !url.search.includes('by='))
    expect(new URL(page.url()).searchParams.get('range')).toBe('5m')
  })
})

describe('the history of a value', () => {
  it('shows the diff of two versions', async () => {
    const { page, errors } = await openPage('/c/default/history/object?key=%2Fapp%2Fconfig%2Fpayments.json')
    const main = page.locator('main')
    await main
      .getByText(/"max": 9/)
      .first()
      .waitFor()
    await main
      .getByText(/"max": 18/)
      .first()
      .waitFor()
    expect(errors).toEqual([])
  })

  it('shows markup and bidirectional overrides as plain text', async () => {
    const { page, errors } = await openPage(`/c/default/history/object?key=${encodeURIComponent(hostileKey)}`)
    const main = page.locator('main')
    await main.getByText('onerror="document.title=`run`">\\u{202e}gpj.exe').first().waitFor()
    await main.getByText('</script><script>').first().waitFor()
    expect(await page.title()).not.toBe('run')
    expect(errors).toEqual([])
  })

  it('shows which version last changed each line, and links to it', async () => {
    const { page, errors } = await openPage('/c/default/history/object?key=%2Fapp%2Fconfig%2Fpayments.json&view=blame')
    const changed = page.locator('.blame .diff-row').filter({ hasText: '"max": 18' })
    await changed.waitFor()
    expect(await changed.getByRole('link').count()).toBe(1)
    await changed.getByRole('link').click()
    await page
      .locator('main')
      .getByText(/"max": 9/)
      .first()
      .waitFor()
    expect(errors).toEqual([])
  })

  it('compares the keyspace at two revisions, and links to the object', async () => {
    // Revision 2 wrote the first version. The second version, the items and the Secret were written later.
    const { page, errors } = await openPage('/c/default/compare?from=2&prefix=%2Fapp%2F')
    const main = page.locator('main')
    await main.getByText(/20 created, 1 changed/).waitFor()
    const row = main.getByRole('row').filter({ hasText: 'payments.json' })
    await row.getByText(/pool\.max 9/).waitFor()
    await row.click()
    await main
      .getByText(/"max": 18/)
      .first()
      .waitFor()
    expect(errors).toEqual([])
  })

  it('exports the keyspace as a file without secrets', async () => {
    const { page } = await openPage('/c/default/keys')
    await page.getByRole('treeitem').first().waitFor()
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('group', { name: 'Export' }).first().getByRole('link', { name: 'NDJSON' }).click(),
    ])
    expect(download.suggestedFilename()).toMatch(/\.ndjson$/)
    const lines = (await readFile(await download.path(), 'utf8')).trim().split('\n')
    const keys = lines.map((line) => (JSON.parse(line) as { key?: string }).key)
    expect(keys).toContain('/app/config/payments.json')

    // The actions apply to the selected row, including one that is selected by keyboard.
    await page.getByRole('tree', { name: 'Keys' }).press('End')
    const exportLink = page.getByRole('group', { name: 'Export' }).first().getByRole('link', { name: 'NDJSON' })
    await expect.poll(() => exportLink.getAttribute('href')).toContain('registry')
    // A URL with a key that is not in the tree must not select some other row.
    await page.goto(`${product.address}/c/default/keys?key=%2Fapp%2Fnone`)
    await page.getByRole('treeitem').first().waitFor()
    await expect.poll(() => exportLink.getAttribute('href')).not.toContain('anybody')
    for (const format of ['ndjson', 'yaml']) {
      const fullExport = await fetch(`${product.address}/api/v1/clusters/default/export?format=${format}`).then((r) =>
        r.text(),
      )
      expect(fullExport).toContain('login')
      expect(fullExport).not.toContain('canary-secret-value')
    }
  })

  it('verifies the hash chain on request, and checks a previous head hash', async () => {
    const { page, errors } = await openPage('/c/default/record')
    await page.getByRole('button', { name: 'Verify' }).click()
    await page.getByText(/The history is intact/).waitFor()
    const head = await page.locator('.proof-value code').innerText()
    await page.getByRole('textbox', { name: /Previous head hash/ }).fill(head)
    await page.getByRole('button', { name: 'Verify' }).click()
    await page.getByText(/is in the chain/).waitFor()
    await page.getByRole('textbox', { name: /Previous head hash/ }).fill('0'.repeat(64))
    await page.getByRole('button', { name: 'Verify' }).click()
    await page.getByText(/does not contain the previous head/).waitFor()
    expect(errors).toEqual([])
  })

  it('keeps a Secret out of pages, responses, the database and the log', async () => {
    const { page } = await openPage('/c/default/keys?key=%2Fregistry%2Fsecrets%2Fshop%2Flogin')
    await page
      .locator('main')
      .getByText(/redacted/)
      .first()
      .waitFor()
    expect(await page.content()).not.toContain('canary-secret-value')
    const value = await fetch(`${product.address}/api/v1/clusters/default/value?key=/registry/secrets/shop/login`)
    expect(await value.text()).not.toContain('canary-secret-value')
    for (const suffix of ['', '-wal']) {
      const file = await readFile(`${product.databaseUrl.replace('file:', '')}${suffix}`)
      expect(file.includes('canary-secret-value')).toBe(false)
    }
    expect(product.output.join('\n')).not.toContain('canary-secret-value')
  })
})

it('shows what was written while its screen was closed, without a further write', async () => {
  const { page } = await openPage('/c/default/history?range=1h', 'light')
  await page.getByText('/app/items/…').first().waitFor()
  const go = (name: string) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()
  await go('Keys')
  await page
    .getByText(/\d+ keys(?! created)/)
    .first()
    .waitFor()
  await etcd.etcdctl('put', '/meanwhile', '1')
  await page.getByRole('main').getByText('meanwhile').first().waitFor()
  await go('History')
  await page.locator('.history-log').getByText('/meanwhile').first().waitFor()
})

// This test runs last, because it fills the cluster.
it('names the short workloads among thousands on an overview that fits a laptop', async () => {
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  onTestFinished(() => client.close())
  const write = (names: string[], ready: number, deadline = false) =>
    client.kv.txn({
      success: names.map((name) => {
        const object = deployment(name, { generation: 1, replicas: 4, ready, deadline })
        const key = `/registry/deployments/${object.metadata.namespace}/${name}`
        return { request_put: { key: Buffer.from(key), value: Buffer.from(JSON.stringify(object)) } }
      }),
    })
  const names = Array.from({ length: 2000 }, (_, index) => `app-${index}`)
  while (names.length > 0) await write(names.splice(0, 100), 4)
  await write(['app-700'], 1, true)
  await write(['app-1400'], 2, true)
  await write(['app-1999'], 3)

  const { page, errors } = await openPage('/c/default/overview', 'light')
  await page.getByRole('link', { name: /^Workloads 3 of 2,000 not converged/ }).waitFor()
  const charts = page.getByRole('region', { name: 'Charts' })
  await charts.getByText(/^Most written in this range: deployments/).waitFor()
  await charts.getByText(/app-700 Degraded, 1 of 4 ready/).waitFor()
  await expectChartsInWindow(page, { problems: 2, workloadLanes: 3 })
  const ends = await charts.locator('.overview-workloads .lane-end').allInnerTexts()
  expect(ends.sort()).toEqual(['1 of 4 ready', '2 of 4 ready', '3 of 4 ready'])
  expect(errors).toEqual([])
})
