import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { createSkippingClock } from '../../acceptance/soak/skippingClock'
import { startHttpReceiver } from '../alerts/httpReceiver'
import { type Product, startProduct } from '../product/product'
import { until } from '../until'
import { documentedSteps } from './documentedSteps'

/** Called where the guide has a picture. */
type Screenshot = (name: string) => Promise<void>

/** The demo has 70 minutes of history. At this time, most of them are on a Tuesday of the previous month. */
const afterMonthEndMs = Date.parse('2026-07-01T00:05:00Z')

export async function startDemoAfterMonthEnd(): Promise<Product> {
  const folder = await mkdtemp(join(tmpdir(), 'etcdscope-clock-'))
  const clock = createSkippingClock(folder, afterMonthEndMs)
  // With this PATH, the demo simulates its members, so that they share the clock.
  const product = await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '/nowhere', ...clock.env })
  async function dispose(): Promise<void> {
    await product.dispose()
    await rm(folder, { recursive: true, force: true })
  }
  const state = async () => (await (await fetch(`${product.address}/api/v1/clusters`)).json()).items[0]?.state
  try {
    await until('the demo to be recorded', async () => (await state()) === 'live', 280_000)
  } catch (error) {
    await dispose()
    throw error
  }
  return { ...product, dispose }
}

async function sendOnlyChurn(page: Page, screenshot?: Screenshot): Promise<void> {
  const { label, navigate, select, checkAllVisited } = documentedSteps(
    page,
    'guides/alerting.md',
    'Alert on leader churn',
  )
  let stopReceiver = async () => {}
  const receiver = await startHttpReceiver(undefined, (stop) => {
    stopReceiver = stop
  })
  try {
    await navigate('Main', 'Members')
    await page.waitForURL(/members/)
    await select('Alert on this')
    await select('Add a channel')
    const form = page.getByRole('complementary', { name: 'Channel' })
    await form.getByLabel(label('Receives')).getByText(label('selected rules')).waitFor()
    await form.getByRole('textbox', { name: label('Name'), exact: true }).fill('on call')
    await form.getByLabel('URL').fill(receiver.url)
    await form.getByLabel(label('Allow a private address')).check()
    await screenshot?.('task-alert')
    await select('Create and test')
    await form.getByText('returned HTTP 200').waitFor()
    checkAllVisited()

    const received = () =>
      receiver.requests
        .map(({ body }) => JSON.parse(body))
        .flatMap(({ reason, alerts }) => (reason === 'test' ? [] : alerts))
    const { generatorURL } = await until('the notification', async () => received()[0])
    await page.goto(new URL(new URL(generatorURL).pathname, page.url()).href)
    await page.getByRole('button', { name: 'Acknowledge' }).waitFor()
    await screenshot?.('guide-alert')
    // The demo also has a failed rollout, which a channel for all rules would have received.
    assert.deepEqual([...new Set(received().map(({ labels }) => labels.alertname))], ['etcdUnexplainedLeaderChurn'])
  } finally {
    await stopReceiver()
  }
}

async function readPastObject(page: Page, screenshot?: Screenshot): Promise<void> {
  const { label, example, navigate, select, checkAllVisited } = documentedSteps(
    page,
    'guides/overview.md',
    'Read an object as it was last Tuesday',
  )
  await navigate('Main', 'Keys')
  await page.getByRole('button', { name: label('Now'), exact: true }).click()
  await page.getByLabel(label('A revision or a time')).fill(example('2026-06-30 23:10'))
  await page.getByRole('button', { name: label('Show'), exact: true }).click()
  await page.getByPlaceholder(label('Key prefix')).fill(example('/registry/configmaps/shop/'))
  await page.getByRole('treeitem', { name: example('checkout-config') }).click()
  // The demo's story later renames this entry to PAYMENT_URL.
  const panel = page.getByRole('complementary', { name: /checkout-config/ })
  await panel.getByText('PAYMENTS_URL').first().waitFor()
  assert.doesNotMatch(await panel.innerText(), /PAYMENT_URL/)
  await screenshot?.('task-browse')
  await select('Versions')
  await page.waitForURL(/history\/object/)
  await page.getByRole('main').getByText('ben@shop.example').first().waitFor()
  checkAllVisited()
}

async function exportLastMonth(page: Page, screenshot?: Screenshot): Promise<void> {
  const { label, example, navigate, select, checkAllVisited } = documentedSteps(
    page,
    'guides/auditing.md',
    "Give an auditor last month's changes",
  )
  await navigate('Main', 'History')
  await page.waitForURL(/history/)
  await page.locator('.range-btn').click()
  await page.getByRole('button', { name: label('Previous month') }).click()
  await select('People')
  await page.waitForURL(/people/)
  async function downloadCsv(whileOpen?: () => unknown) {
    await select('Export')
    await whileOpen?.()
    const [started] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: label('Download CSV') }).click(),
    ])
    return started
  }
  const download = await downloadCsv(() => screenshot?.('task-audit'))

  const rows = (await readFile(await download.path(), 'utf8')).trim().split('\n')
  const rowsOfType = (type: string) => rows.filter((row) => row.startsWith(`${example(type)},`))
  const changes = rowsOfType('change')
  assert.match(changes.find((row) => row.includes('allows [get list] on secrets')) ?? '', /ada@shop\.example/)
  assert.deepEqual(
    changes.filter((row) => !row.includes(',2026-06-30T') || row.includes(',system:serviceaccount:')),
    [],
  )
  assert.notDeepEqual(rowsOfType('warning'), [], 'The file must say that most of the month is not recorded.')
  assert.deepEqual(rowsOfType('end'), rows.slice(-1))

  const chosenPeople = page.getByRole('button', { name: 'People', pressed: true })
  await chosenPeople.click()
  await chosenPeople.waitFor({ state: 'detached' })
  await page.waitForURL((url) => !url.searchParams.has('people'))
  await select('Show noise')
  await page.getByRole('button', { name: 'Show noise', pressed: true }).waitFor()
  // The file has every heartbeat of the demo, so only its request is checked.
  const everyChange = await downloadCsv()
  await everyChange.cancel()
  assert.match(download.url(), /people=true/)
  assert.match(everyChange.url(), /\?.*format=csv/)
  assert.doesNotMatch(everyChange.url(), /people=|significance=/)
  checkAllVisited()
}

/**
 * The tasks that the guides of the three main uses start with. Each needs a page of `startDemoAfterMonthEnd` in UTC.
 * The alert comes first, because the demo's churn resolves within minutes.
 */
export const mainTasks = {
  'sends only leader churn to a channel': sendOnlyChurn,
  'reads an object as it was last Tuesday': readPastObject,
  "gives an auditor last month's changes": exportLastMonth,
}
