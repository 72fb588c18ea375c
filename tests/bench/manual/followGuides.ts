import type { Page } from 'playwright-core'
import { saveScreenshot, settleMs } from './saveScreenshot'

const navigate = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()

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

/** Follows the examples of docs/guides on the demo. */
export async function followGuides(page: Page, address: string): Promise<void> {
  await investigateIncident(page)
  await auditRole(page)
  for (const screen of ['members', 'metrics', 'workloads']) {
    await page.goto(`${address}/c/demo/${screen}`)
    await page.getByText('Recording', { exact: true }).first().waitFor()
    await saveScreenshot(page, `guide-${screen}`)
  }
}
