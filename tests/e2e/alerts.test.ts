// @module-tag etcd
// @module-tag browser

import { readdir, readFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import type { Browser, BrowserContext } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { horizontalOverflow } from '../support/browser/horizontalOverflow'
import { openTab } from '../support/browser/openTab'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Tests the alerting pages in Chromium, with the built product, a real etcd and a local webhook receiver. */

interface WebhookPayload {
  readonly reason: string
  readonly alerts: readonly { readonly status: string; readonly labels: Readonly<Record<string, string>> }[]
}

let etcd: EtcdCluster
let product: Product
let browser: Browser
let context: BrowserContext
let receiver: Server
let receiverUrl = ''
const received: WebhookPayload[] = []

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  receiver = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      received.push(JSON.parse(Buffer.concat(chunks).toString('utf8')))
      response.end('ok')
    })
  })
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve))
  receiverUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/hook`
  product = await startProduct({
    ETCDCTL_ENDPOINTS: etcd.endpoints.join(','),
    ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
  })
  await until('live recording', async () => {
    const response = await fetch(`${product.address}/api/v1/health`).then(
      (r) => r.json() as Promise<{ collectors: { state: string }[] }>,
    )
    return response.collectors[0]?.state === 'live'
  })
  browser = await launchBrowser()
  context = await browser.newContext()
})

afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await etcd?.stop()
  receiver?.closeAllConnections()
  receiver?.close()
})

const openPage = (route: string, width = 1440) =>
  openTab(context, `${product.address}${route}`, { size: { width, height: 900 }, isDark: true })

const screens = [
  { path: '/c/default/alerts', readyText: /alerts? fires? on default|No alerts are firing on default/ },
  { path: '/c/default/alerts/firing', readyText: /firing on default/ },
  { path: '/c/default/alerts/rules', readyText: /Quorum lost/ },
  { path: '/c/default/alerts/rules/new', readyText: /Would (not )?have fired/ },
  { path: '/c/default/alerts/silences', readyText: /silence/i },
  { path: '/c/default/alerts/channels', readyText: /channel/i },
  { path: '/c/default/alerts/history', readyText: /History/ },
] as const

describe.each(screens)('the page $path', ({ path: route, readyText: words }) => {
  it('renders without errors or serious axe findings, and fits a phone', async () => {
    const { page, errors } = await openPage(route)
    await page.locator('main').getByText(words).first().waitFor()
    expect(errors).toEqual([])
    expect(await seriousFindings(page)).toEqual([])
    expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)
  })
})

const firingKeys = () =>
  received.flatMap(({ alerts }) => alerts.flatMap(({ status, labels }) => (status === 'firing' ? [labels.key] : [])))

describe('a channel', () => {
  beforeAll(async () => {
    const rule = {
      name: 'LiveKey',
      measure: { kind: 'changes', where: { prefix: '/live/' }, by: ['key'], windowMs: 600_000 },
      comparison: '>',
      thresholds: [{ severity: 'critical', value: 0 }],
    }
    const created = await fetch(`${product.address}/api/v1/alert-rules`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(rule),
    })
    expect(created.status).toBe(200)
  })

  it('is created in a form with field errors, can be tested, and never reveals its secret', async () => {
    const { page } = await openPage('/c/default/alerts')
    await page.getByRole('link', { name: 'Add a channel' }).click()
    const form = page.getByRole('complementary', { name: 'Channel' })
    await form.getByLabel('Name').and(page.locator(':focus')).waitFor()
    await page.keyboard.type('on call')
    await form.getByLabel('URL').fill('receiver')
    await form.getByRole('button', { name: 'Create' }).click()
    await form.getByText('enter a URL that begins with http').waitFor()
    expect(await form.getByLabel('URL').getAttribute('aria-invalid')).toBe('true')
    await form.getByLabel('URL').fill(receiverUrl)
    await form.getByText('More settings for Webhook').click()
    await form.getByLabel('Signing secret').fill('canary-signing-secret')
    await form.getByText('Grouping and templates').click()
    await form.getByLabel('Group interval').fill('0 s')
    await form.getByRole('button', { name: 'Create' }).click()
    await form.getByRole('button', { name: 'Send a test to on call' }).click()
    await form.getByText('127.0.0.1 returned HTTP 200').waitFor()
    // On a busy machine, the channel can also receive a built-in alert about slow reads.
    expect(received.filter(({ reason }) => reason === 'test')).toHaveLength(1)
    expect(await form.getByLabel('Signing secret').inputValue()).toBe('')
    expect(await seriousFindings(page)).toEqual([])
    await page.reload()
    await page.getByText('Working').first().waitFor()
    expect(await page.content()).not.toContain('canary-signing-secret')
    const folder = path.dirname(product.databaseUrl.slice('file:'.length))
    const files = await Promise.all((await readdir(folder)).map((name) => readFile(path.join(folder, name), 'latin1')))
    expect(files.join('')).toContain('on call')
    expect(files.join('')).not.toContain('canary-signing-secret')
  })

  it('is notified of a change, and is listed on the alert', async () => {
    await etcd.etcdctl('put', '/live/first', 'x')
    await until('the message', () => firingKeys().includes('/live/first'))
    const notification = await until('the alert to list the notification', async () => {
      const response = await fetch(`${product.address}/api/v1/alerts?rule=LiveKey`)
      const { items } = (await response.json()) as { items: { notified: { channel: string; state: string }[] }[] }
      return items[0]?.notified.find(({ state }) => state === 'sent') ?? null
    })
    expect(notification.channel).toBe('on call')
  })

  it('is limited to the rule that it is added from, and is tested by the same form', async () => {
    const { page, errors } = await openPage('/c/default/alerts/rules/etcdUnexplainedLeaderChurn')
    await page.getByRole('button', { name: 'Add a channel' }).click()
    const form = page.getByRole('complementary', { name: 'Channel' })
    await form.getByText('of the rule “Leader churn” on all clusters, and no other alerts').waitFor()
    await form.getByRole('textbox', { name: 'Name' }).fill('churn')
    await form.getByLabel('URL').fill(receiverUrl)
    expect(await seriousFindings(page)).toEqual([])
    await form.getByRole('button', { name: 'Create and test' }).click()
    await form.getByText('127.0.0.1 returned HTTP 200').waitFor()
    expect(received.filter(({ alerts }) => alerts[0].labels.channel === 'churn')).toHaveLength(1)
    const { items } = await (await fetch(`${product.address}/api/v1/channels`)).json()
    expect(items.find(({ name }) => name === 'churn').matchers).toEqual([
      { name: 'alertname', op: '=', value: 'etcdUnexplainedLeaderChurn' },
    ])
    expect(errors).toEqual([])
  })

  it('has a form that fits a phone without horizontal scrolling', async () => {
    const { page, errors } = await openPage('/c/default/alerts/channels?channel=new', 360)
    await page.getByRole('button', { name: 'Create' }).waitFor()
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360)
    expect(errors).toEqual([])
  })
})

describe('a silence', () => {
  it("is prefilled with the alert's labels, and drops the changes that are made until it ends", async () => {
    const labels = encodeURIComponent(JSON.stringify({ alertname: 'LiveKey', key: '/live/second' }))
    const { page } = await openPage(`/c/default/alerts/silences?new=${labels}`)
    const form = page.getByRole('complementary', { name: 'Silence' })
    await form.getByRole('button', { name: 'Silence' }).click()
    await form.getByText('is required').first().waitFor()
    await form.getByLabel('Reason').fill('rack move')
    await form.getByLabel('Your name').fill('ann')
    await form.getByRole('button', { name: 'Silence' }).click()
    await page.getByText('1 silence is active').waitFor()

    await etcd.etcdctl('put', '/live/second', 'x')
    await page.getByText('1 alert is silenced').waitFor()
    await etcd.etcdctl('put', '/live/third', 'x')
    await until('a later one', () => firingKeys().includes('/live/third'))
    expect(firingKeys()).not.toContain('/live/second')
    expect(await seriousFindings(page)).toEqual([])

    await page.getByText('rack move').click()
    await form.getByRole('button', { name: 'End now' }).click()
    await page.getByRole('alertdialog').getByRole('button', { name: 'End now' }).click()
    await page.getByRole('heading', { name: 'Nothing is silenced' }).waitFor()
    await etcd.etcdctl('put', '/live/fourth', 'x')
    await until('a change after the silence', () => firingKeys().includes('/live/fourth'))
    expect(firingKeys()).not.toContain('/live/second')
    await etcd.etcdctl('put', '/live/second', 'y')
    await until('a further change of the silenced key', () => firingKeys().includes('/live/second'))
  })

  it('covers this cluster, or a rule by its title, without a typed matcher', async () => {
    const { page } = await openPage('/c/default/alerts/silences')
    await page.getByRole('button', { name: 'New silence' }).first().click()
    const form = page.getByRole('complementary', { name: 'Silence' })
    const values = () => form.getByLabel('Value').evaluateAll((inputs) => inputs.map(({ value }) => value))
    await expect.poll(values).toEqual(['default'])
    await form.getByRole('radio', { name: 'one rule' }).click()
    await form.getByRole('combobox', { name: 'Rule' }).click()
    await page.getByRole('option', { name: 'Quorum lost' }).click()
    await expect.poll(values).toEqual(['etcdInsufficientMembers', 'default'])
    await form.getByRole('radio', { name: 'this cluster' }).click()
    await form.getByLabel('Reason').fill('upgrade')
    await form.getByLabel('Your name').fill('ann')
    await form.getByRole('button', { name: 'Silence' }).click()
    await page
      .getByText(/alerts? (is|are) silenced\./)
      .filter({ hasNotText: 'No alert' })
      .waitFor()
    await page.getByText('cluster="default"', { exact: true }).click()
    await form.getByRole('button', { name: 'End now' }).click()
    await page.getByRole('alertdialog').getByRole('button', { name: 'End now' }).click()
    await page.getByRole('heading', { name: 'Nothing is silenced' }).waitFor()
  })

  it('repeats weekly until it is ended', async () => {
    const labels = encodeURIComponent(JSON.stringify({ alertname: 'Patching' }))
    const { page } = await openPage(`/c/default/alerts/silences?new=${labels}`)
    const form = page.getByRole('complementary', { name: 'Silence' })
    await form.getByLabel('Reason (required)').fill('patch window')
    await form.getByLabel('Your name (required)').fill('ann')
    await form.getByRole('button', { name: 'Add weekly hours' }).click()
    await form.getByLabel('Silent from').fill('21:30')
    await form.getByLabel('Time zone').fill('Berlin')
    await form.getByRole('button', { name: 'Silence' }).click()
    await form.getByText('such as Europe/Berlin').waitFor()
    await form.getByLabel('Time zone').fill('Europe/Berlin')
    await form.getByRole('button', { name: 'Silence' }).click()
    await page.getByText('21:30–02:00 Europe/Berlin').click()
    expect(await form.getByLabel('Silent from').inputValue()).toBe('21:30')
    expect(await seriousFindings(page)).toEqual([])
    await form.getByRole('button', { name: 'End now' }).click()
    await page.getByRole('alertdialog').getByRole('button', { name: 'End now' }).click()
    await page.getByText('patch window').waitFor({ state: 'detached' })
  })
})

// The rule editor tests run last, because their alerts would reach the channel that the earlier tests inspect.
describe('the rule editor', () => {
  it('backtests a rule on recorded samples, and moves its threshold by keyboard', async () => {
    const { page, errors } = await openPage('/c/default/alerts/rules/new?for=slow-disk&back=1h')
    await page.getByRole('combobox', { name: 'Metric' }).fill('etcd_debugging_mvcc_keys_total')
    await page.getByRole('combobox', { name: 'Aggregation over the window' }).click()
    await page.getByRole('option', { name: 'last', exact: true }).click()
    const threshold = page.getByRole('textbox', { name: 'Threshold', exact: true })
    await threshold.fill('100000')
    await page.getByText('Would not have fired in the last hour').waitFor()
    // Every key count exceeds a threshold of -1, so the rule fires as soon as there are samples.
    await page.getByRole('textbox', { name: 'Pending period' }).fill('0')
    await threshold.fill('-1')
    await page.getByText(/Would have fired .* in the last hour/).waitFor()
    await threshold.fill('10')
    const handle = page.getByRole('slider', { name: 'Threshold, warning' })
    const before = await threshold.inputValue()
    await handle.focus()
    await handle.press('Shift+ArrowUp')
    await expect.poll(() => threshold.inputValue()).not.toBe(before)
    // A 400 is expected, because the half-edited rule briefly asked for a quantile of a gauge.
    expect(errors.filter((error) => !error.includes('400 (Bad Request)'))).toEqual([])
  })

  it('shows an error for an invalid field and saves nothing', async () => {
    const { page } = await openPage('/c/default/alerts/rules/new')
    await page.getByRole('button', { name: 'Slow disk' }).click()
    await page.getByRole('combobox', { name: 'Metric' }).fill('etcd_no_such_metric')
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('Of nothing')
    await page.getByRole('button', { name: 'Save rule' }).click()
    expect(await page.locator('.form-bar').getByRole('alert').innerText()).toContain('etcd_no_such_metric')
    const rules = await fetch(`${product.address}/api/v1/alert-rules`).then((r) => r.text())
    expect(rules).not.toContain('Of nothing')
  })

  it('saves a rule that fires when a matching key changes, and whose alert can be acknowledged', async () => {
    const { page, errors } = await openPage('/c/default/alerts/rules/new')
    await page.getByRole('radio', { name: 'Expression' }).click()
    await page.getByRole('combobox', { name: 'Comparison' }).click()
    await page.getByRole('option', { name: 'above' }).click()
    const backtest = page.waitForResponse(
      (response) => response.url().endsWith('/backtest') && /app\/config/.test(response.request().postData()),
    )
    await page
      .getByRole('textbox', { name: 'Expression, as JSON' })
      .fill('{"op":"changes","where":{"prefix":"/app/config/"},"windowMs":600000}')
    await page.getByRole('textbox', { name: 'Threshold', exact: true }).fill('0')
    await page.getByRole('textbox', { name: 'Pending period' }).fill('0')
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('Configuration touched')
    expect((await backtest).status()).toBe(200)
    await page.getByRole('button', { name: 'Save rule' }).click()
    await page.waitForURL((url) => !url.pathname.endsWith('/new'))
    await page.goto(`${product.address}/c/default/alerts`)
    await page
      .locator('main')
      .getByText(/(fires?|firing) on default/)
      .waitFor()
    await etcd.etcdctl('put', '/app/config/payments', 'pool=9')
    const alert = page.getByRole('listitem').filter({ hasText: 'Configuration touched' }).first()
    await alert.waitFor()
    await alert.getByRole('button', { name: 'Acknowledge' }).click()
    await alert.getByRole('textbox', { name: 'Your name' }).fill('ana')
    await alert.getByRole('textbox', { name: 'Note' }).fill('expected')
    await alert.getByRole('button', { name: 'Acknowledge' }).last().click()
    await alert.getByText(/Acknowledged by ana .*: expected/).waitFor()
    expect(errors).toEqual([])
  })

  it('stays on the screen that the user opened while a new rule was being saved', async () => {
    const { page } = await openPage('/c/default/alerts/rules/new')
    await page.getByRole('button', { name: 'Slow disk' }).click()
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('Saved slowly')
    let respond = () => {}
    const mayRespond = new Promise<void>((resolve) => {
      respond = resolve
    })
    await page.route('**/api/v1/alert-rules', async (route) => {
      if (route.request().method() === 'POST') await mayRespond
      await route.fallback()
    })
    const sent = page.waitForRequest((one) => one.method() === 'POST' && one.url().endsWith('/alert-rules'))
    await page.getByRole('button', { name: 'Save rule' }).click()
    await sent
    await page.locator('main a[href$="/alerts/rules"]').first().click()
    await page.getByRole('searchbox', { name: 'Find a rule' }).fill('Saved slowly')
    respond()
    await page.getByRole('link', { name: 'Saved slowly' }).waitFor()
    await page.waitForFunction(() => new Promise((resolve) => requestIdleCallback(() => resolve(true))))
    expect(new URL(page.url()).pathname).toBe('/c/default/alerts/rules')
  })

  it('edits a built-in rule and resets it to its default', async () => {
    const { page } = await openPage('/c/default/alerts/rules')
    await page.getByRole('searchbox', { name: 'Find a rule' }).fill('etcdNoLeader')
    await page.getByRole('link', { name: 'No leader' }).click()
    await page.getByRole('heading', { name: 'No leader' }).waitFor()
    await page.locator('.verdict').getByText('etcdNoLeader', { exact: true }).waitFor()
    await page.getByRole('textbox', { name: 'Pending period' }).first().fill('2 min')
    await page.getByRole('button', { name: 'Save rule' }).click()
    const reset = page.getByRole('button', { name: /Reset to default/ })
    await reset.click()
    await page.getByRole('alertdialog').getByRole('button', { name: 'Reset to default' }).click()
    await page.waitForURL(/alerts\/rules(\?|$)/)
    const rules = await fetch(`${product.address}/api/v1/alert-rules`).then(
      (r) => r.json() as Promise<{ items: { name: string; modified: boolean }[] }>,
    )
    expect(rules.items.find(({ name }) => name === 'etcdNoLeader')?.modified).toBe(false)
  })

  it.each(['Leader churn', 'etcdUnexplainedLeaderChurn'])('is found by the name "%s"', async (text) => {
    const { page } = await openPage('/c/default/alerts/rules')
    await page.getByRole('searchbox', { name: 'Find a rule' }).fill(text)
    await page.getByRole('link', { name: 'Quorum lost' }).waitFor({ state: 'detached' })
    await page.getByRole('link', { name: 'Leader churn', exact: true }).waitFor()
    await page.keyboard.press('Control+k')
    await page.getByPlaceholder(/^An object/).fill(text)
    await page.keyboard.press('Enter')
    await page.waitForURL(/rules\/builtin-etcdUnexplainedLeaderChurn/)
  })

  it('previews an imported rules file, applies it, and exports the new rule', async () => {
    const { page, errors } = await openPage('/c/default/alerts/rules')
    const yaml = [
      'alerts:',
      '  rules:',
      '    - name: filledFromGit',
      '      measure: { kind: state, state: alarm }',
      "      comparison: '>'",
      '      thresholds: [{ severity: critical, value: 0 }]',
    ].join('\r\n')
    const choose = (text: string | Buffer) =>
      page
        .getByLabel('Rules file')
        .setInputFiles({ name: 'rules.yaml', mimeType: 'application/yaml', buffer: Buffer.from(text) })
    await choose(yaml.replace('state: alarm', 'state: alrm'))
    await page.getByRole('status').filter({ hasText: 'filledFromGit) is invalid at measure' }).waitFor()
    expect(await page.getByRole('button', { name: 'Apply' }).count()).toBe(0)
    await choose(
      JSON.stringify([
        { alert: 'Foreign', expr: 'up{job="main"} > 1' },
        { alert: 'Load', expr: 'node_load1' },
      ]),
    )
    await page.getByText('Foreign is not supported.').waitFor()
    await page.getByRole('combobox', { name: 'What job="main" selects' }).click()
    await page.getByRole('option', { name: 'All clusters' }).click()
    await page.getByRole('button', { name: 'Apply and skip 1' }).click()
    await page.getByText('Load is not supported.').waitFor({ state: 'detached' })
    // Windows PowerShell saves redirected output as UTF-16.
    await choose(Buffer.from(`\ufeff${yaml}`, 'utf16le'))
    await page.getByText('rules.yaml adds filledFromGit.').waitFor()
    await page.getByRole('button', { name: 'Apply' }).click()
    await page.getByRole('searchbox', { name: 'Find a rule' }).fill('filledFromGit')
    await page.getByRole('link', { name: 'filledFromGit' }).waitFor()
    const exported = await fetch(`${product.address}/api/v1/alert-rule-code`).then((response) => response.text())
    expect(exported).toContain('filledFromGit')
    expect(exported).toContain('Foreign')
    expect(errors.filter((error) => !/\b4\d\d\b/.test(error))).toEqual([])
  })
})
