import type { Page } from 'playwright-core'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { until } from '../../support/until'
import { saveScreenshot, settleMs } from './saveScreenshot'

const navigate = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()

async function alertOnLeaderChurn(page: Page): Promise<void> {
  let stopReceiver = async () => {}
  const receiver = await startHttpReceiver(undefined, (stop) => {
    stopReceiver = stop
  })
  try {
    await navigate(page, 'Members')
    await page.getByRole('link', { name: 'Alert on this' }).first().click()
    await page.getByRole('button', { name: 'Add a channel' }).click()
    const form = page.getByRole('complementary', { name: 'Channel' })
    await form.getByRole('textbox', { name: 'Name' }).fill('on call')
    await form.getByLabel('URL').fill(receiver.url)
    await form.getByLabel('Allow a private address').check()
    await form.getByRole('button', { name: 'Create and test' }).click()
    await form.getByText('returned HTTP 200').waitFor()
    const { body } = await until('the notification', async () =>
      receiver.requests.find((request) => request.body.includes('"alertname":"etcdUnexplainedLeaderChurn"')),
    )
    await page.goto(new URL(new URL(JSON.parse(body).alerts[0].generatorURL).pathname, page.url()).href)
    await page.getByRole('button', { name: 'Acknowledge' }).waitFor()
    await saveScreenshot(page, 'guide-alert')
    // The tutorial's pictures show a demo without channels.
    const channels = new URL('/api/v1/channels', page.url()).href
    const [{ id }] = (await (await page.request.get(channels)).json()).items
    await page.request.delete(`${channels}/${id}`, { failOnStatusCode: true })
  } finally {
    await stopReceiver()
  }
}

async function investigateIncident(page: Page): Promise<void> {
  await navigate(page, 'Incidents')
  await page
    .getByRole('main')
    .getByRole('link', { name: 'Suspected: slow disk on demo-1', exact: true })
    .first()
    .click()
  await page.getByText('iostat').first().waitFor()
  await saveScreenshot(page, 'guide-incident')
}

async function auditRole(page: Page): Promise<void> {
  const main = page.getByRole('main')
  await navigate(page, 'History')
  await main.getByRole('search').getByRole('textbox').fill('role/deployer')
  await page.waitForURL(/deployer/)
  await page.waitForTimeout(settleMs)
  await main.getByRole('row', { name: 'on secrets' }).click()
  await page.getByRole('term').getByText('Author', { exact: true }).waitFor()
  await saveScreenshot(page, 'guide-audit')
  await main.getByRole('link', { name: 'Open diff' }).click()
  await page.waitForURL(/history\/object/)
  await main.getByRole('button', { name: 'Roll back' }).first().click()
  await page
    .getByRole('dialog')
    .getByText(/kubectl .* patch/)
    .first()
    .waitFor()
  await saveScreenshot(page, 'guide-rollback')
}

/** Follows the examples of docs/guides on the demo. The alert comes first, because it resolves within minutes. */
export async function followGuides(page: Page, address: string): Promise<void> {
  await alertOnLeaderChurn(page)
  await investigateIncident(page)
  await auditRole(page)
  for (const screen of ['members', 'metrics', 'workloads']) {
    await page.goto(`${address}/c/demo/${screen}`)
    await page.getByText('Recording', { exact: true }).first().waitFor()
    await saveScreenshot(page, `guide-${screen}`)
  }
}
