// @module-tag browser

import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

let product: Product
let browser: Browser

async function api(route: string, body?: object) {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  return (await fetch(`${product.address}/api/v1/${route}`, post)).json()
}

async function open(path: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
  onTestFinished(() => page.close())
  await page.goto(`${product.address}/c/demo/${path}`)
  return page
}

beforeAll(async () => {
  browser = await launchBrowser()
  // With this PATH, the demo simulates its members.
  product = await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '/nowhere', ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1' })
  await until('the demo', async () => (await api('clusters')).items[0]?.state === 'live', 280_000)
}, 300_000)
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
})

it('sends leader churn and hand edits to one new Slack channel in ten clicks', async () => {
  const receiver = await startHttpReceiver()
  const page = await open('overview')
  const errors = watchErrors(page)
  let clicks = 0
  await page.exposeFunction('countClick', () => clicks++)
  await page.addInitScript(() => addEventListener('pointerdown', () => globalThis.countClick(), true))
  await page.reload()
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Alerts' }).click()
  await page.getByRole('link', { name: /^Rules/ }).click()
  await page.getByRole('link', { name: 'New rule' }).click()
  await page.getByRole('button', { name: 'Changed by a person' }).click()
  await page.getByRole('button', { name: 'Add a channel' }).click()
  const panel = page.getByRole('complementary', { name: 'Channel' })
  await panel.locator('input:focus').waitFor()
  await page.keyboard.type('team')
  await panel.getByRole('combobox', { name: 'Channel type' }).click()
  await page.getByRole('option', { name: 'Slack' }).click()
  await panel.locator('input[type=password]').click()
  await page.keyboard.insertText(receiver.url)
  await panel.getByRole('checkbox', { name: /^Leader churn/ }).click()
  await panel.getByRole('button', { name: 'Create and test' }).click()
  await page.waitForURL(/rules\/rule-/)
  await panel.getByText('Working').waitFor()
  expect(clicks).toBe(10)
  expect((await api('channels/team')).matchers).toEqual([
    { name: 'alertname', op: '=~', value: 'etcdUnexplainedLeaderChurn|Changed by a person' },
  ])
  const { items } = await api('alert-rules')
  expect(items.find(({ name }) => name === 'Changed by a person')).toMatchObject({
    enabled: true,
    measure: { kind: 'changes', where: { people: true } },
  })
  await until('the churn', () => receiver.requests.some(({ body }) => body.includes('leader changes')))
  expect(await seriousFindings(page)).toEqual([])
  expect(errors).toEqual([])
})

it('ticks the channels that receive a rule, and changes only those that are clicked', async () => {
  const named = (op: string, value: string) => ({ name: 'alertname', op, value })
  const filters = {
    everything: {},
    listing: { matchers: [named('=', 'Other'), { name: 'cluster', op: '=', value: 'demo' }] },
    fitting: { matchers: [named('=~', 'etcd.*')] },
    missing: { matchers: [named('=~', 'Workload.*')] },
  }
  for (const [name, filter] of Object.entries(filters))
    await api('channels', { name, enabled: false, target: { kind: 'webhook', url: 'http://127.0.0.1:9/' }, ...filter })
  const page = await open('alerts/rules/etcdNoLeader')
  const tick = (name: string) =>
    page.getByRole('group', { name: 'Channels' }).getByRole('checkbox', { name: new RegExp(`^${name}`) })
  const ticks = () => Promise.all(Object.keys(filters).map((name) => tick(name).isChecked()))
  expect(await ticks()).toEqual([true, false, true, false])
  expect(await tick('missing').isDisabled()).toBe(true)
  await tick('everything').click()
  await tick('listing').click()
  await page.getByRole('button', { name: 'Save rule' }).click()
  await page.getByText('Saved.').waitFor()
  await expect.poll(ticks).toEqual([false, true, true, false])
  const matchersOf = async (name: string) => (await api(`channels/${name}`)).matchers
  expect(await Promise.all(Object.keys(filters).map(matchersOf))).toEqual([
    [named('!=', 'etcdNoLeader')],
    [named('=~', 'Other|etcdNoLeader'), filters.listing.matchers[1]],
    filters.fitting.matchers,
    filters.missing.matchers,
  ])

  await page.getByRole('button', { name: 'Open the channel listing' }).click()
  const panel = page.getByRole('complementary', { name: 'Channel' })
  await panel.getByRole('checkbox', { name: 'Other not among the rules' }).uncheck()
  await panel.getByRole('button', { name: 'Save', exact: true }).click()
  await expect.poll(() => matchersOf('listing')).toEqual([named('=', 'etcdNoLeader'), filters.listing.matchers[1]])
})

it("starts a rule from a key's panel", async () => {
  const key = '/registry/deployments/shop/checkout'
  const page = await open(`keys?${new URLSearchParams({ key })}`)
  await page.getByRole('link', { name: 'Alert on this' }).click()
  await page.waitForURL(/rules\/new/)
  expect(JSON.parse(new URL(page.url()).searchParams.get('where'))).toEqual({ key })
})

it('says that a search has failed', async () => {
  const page = await open('alerts')
  await page.route(/\/api\/v1\/search/, (route) => route.fulfill({ status: 400, body: '' }))
  await page.getByRole('button', { name: 'Search or jump to' }).click()
  await page.getByPlaceholder('An object, a key').fill('checkout')
  await expect.poll(() => page.getByRole('dialog').innerText()).toContain('could not be searched')
})
