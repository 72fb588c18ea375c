import type { Page } from 'playwright-core'
import { describe, expect, it } from 'vitest'
import { seriousFindings } from '../../support/browser/axe'
import { horizontalOverflow } from '../../support/browser/horizontalOverflow'
import { openPage, showPage } from './fixture'

/** Tests the workload pages in Chromium, mostly with the history of the imported cluster. */

const list = '/c/recorded/workloads'
/** The rollout of the broken image and its rollback. The times are from timeline.json in the fixture. */
const failedRollout = '/c/recorded/workloads/Deployment/shop-prod/api?range=2026-11-22T11:53:00Z..2026-11-22T11:55:30Z'
/** A range that ends while one node's kubelet is down, which is from 11:56:04 to 11:57:50. */
const whileNodeDown = 'range=2026-11-22T11:55:30Z..2026-11-22T11:57:20Z'

const rowOf = (page: Page, table: string, text: RegExp) =>
  page.getByRole('grid', { name: table }).getByRole('row').filter({ hasText: text })

describe('the workload list of the recorded cluster', () => {
  it('lists the unconverged workloads with their reasons', async () => {
    const { page, errors } = await showPage(list)
    await page.getByRole('heading', { name: /9 of 29 workloads were not converged at/ }).waitFor()
    const rows = page.getByRole('grid', { name: 'Workloads' }).getByRole('row')
    await rows.filter({ hasText: 'Not converged 9' }).waitFor()
    await rowOf(page, 'Workloads', /shop-staging.*ProgressDeadlineExceeded/).waitFor()
    // The recording ends between two crashes of this Pod, while it is ready.
    await rowOf(page, 'Workloads', /policy-webhook.*keeps crashing/).waitFor()
    expect(errors).toEqual([])
  })

  it('reports a failed node and the workloads that ran on it', async () => {
    const { page, errors } = await showPage(`${list}?${whileNodeDown}`)
    await page.getByText(/Node ip-10-20-2-21\S* is not ready, which affects .* and 9 more/).waitFor()
    const row = rowOf(page, 'Workloads', /postgres/)
    await row.getByText('Degraded').waitFor()
    expect(await row.innerText()).toMatch(/2 of 3[\s\S]*1 pod on a node that is not ready: ip-10-20-2-21/)
    await row.click()
    await page.waitForURL(/workloads\/StatefulSet\/data\/postgres/)
    await page.getByRole('heading', { name: /^Degraded for .*: 1 pod on a node that is not ready/ }).waitFor()
    await page.getByRole('region', { name: 'Cause' }).getByText('Also affected').waitFor()
    await page.getByText('1 pod on a node that is not ready: ip-10-20-2-21').first().waitFor()
    expect(errors).toEqual([])
  })

  it('can be filtered by keyboard, and keeps the filters in a copied link', async () => {
    const { page, errors } = await showPage(list)
    await page.getByRole('heading', { name: /9 of 29/ }).waitFor()
    await page.getByRole('radio', { name: 'All 29' }).focus()
    await page.keyboard.press('ArrowRight')
    await page.locator(':focus', { hasText: 'Not converged 9' }).waitFor()
    await page.keyboard.press('Enter')
    await page.waitForURL(/health=Degraded/)
    await page.getByRole('button', { name: 'Filter' }).focus()
    await page.keyboard.press('Enter')
    await page.getByPlaceholder('Filter by').waitFor()
    await page.keyboard.type('kind')
    await page.keyboard.press('Enter')
    await page.getByRole('option', { name: 'Deployment' }).waitFor()
    await page.keyboard.type('Deploy')
    await page.keyboard.press('Enter')
    await page.waitForURL(/kind=Deployment/)
    await page.keyboard.press('Escape')
    await page.getByText('2 workloads listed').waitFor()
    const copied = new URL(page.url())
    const again = await openPage(`${copied.pathname}${copied.search}`)
    await again.page.getByText('2 workloads listed').waitFor()
    await rowOf(again.page, 'Workloads', /ProgressDeadlineExceeded/).waitFor()
    await page.goBack()
    await page.waitForURL((url) => !url.search.includes('kind='))
    expect([...errors, ...again.errors]).toEqual([])
  })

  it('reports that the range precedes the recorded history, and links to the nearest recorded time', async () => {
    const { page } = await showPage(`${list}?range=2026-11-22T10:00:00Z..2026-11-22T10:05:00Z`)
    await page.getByRole('heading', { name: 'Not recorded at this time' }).waitFor()
    await page.getByRole('button', { name: /^Show / }).click()
    await page.getByRole('heading', { name: /9 of 29 workloads/ }).waitFor()
  })

  it('summarizes by namespace and by kind', async () => {
    const { page, errors } = await showPage(list)
    await rowOf(page, 'Summary by namespace', /shop-prod/).waitFor()
    await page.getByRole('radio', { name: 'By kind' }).click()
    const row = rowOf(page, 'Summary by kind', /StatefulSet/)
    expect(await row.innerText()).toMatch(/of \d+[\s\S]*converged/)
    expect(errors).toEqual([])
  })
})

describe('a workload of the recorded cluster', () => {
  it('shows a failed rollout, its causes and its rollback', async () => {
    const { page, errors } = await showPage(failedRollout)
    const broken = rowOf(page, 'Rollouts, newest first', /2\.3\.0 → 2\.4\.0-broken/)
    await broken.getByText('failed').waitFor()
    expect(await broken.innerText()).toMatch(/47 s[\s\S]*6\.7 times the usual[\s\S]*ErrImagePull/)
    await rowOf(page, 'Rollouts, newest first', /2\.4\.0-broken → 2\.3\.0/)
      .getByText('converged')
      .waitFor()
    await page.getByRole('grid', { name: 'Rollouts, newest first' }).focus()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    await page.waitForURL(/rollout=4/)
    const card = page.getByRole('region', { name: 'Rollout of generation 4' })
    for (const reason of ['ErrImagePull', 'ImagePullBackOff', 'ProgressDeadlineExceeded'])
      await card.getByText(reason).first().waitFor()
    await page.getByRole('group', { name: 'Pods by phase' }).waitFor()
    await page.locator('.pod-segment[data-phase="waiting"]').first().waitFor()
    await page.getByRole('link', { name: 'Open the change in History' }).click()
    await page
      .locator('main')
      .getByText(/2\.4\.0-broken/)
      .first()
      .waitFor()
    await page.getByRole('link', { name: 'Workload', exact: true }).click()
    await page.waitForURL(/workloads\/Deployment\/shop-prod\/api/)
    expect(errors).toEqual([])
  })

  it('keeps the selection in the URL', async () => {
    const { page, errors } = await showPage(`${failedRollout}&rollout=4&events=warnings`)
    await page.getByRole('region', { name: 'Rollout of generation 4' }).waitFor()
    expect(await page.getByRole('button', { name: /warnings$/, pressed: true }).count()).toBe(1)
    await page.getByRole('button', { name: 'Close' }).click()
    await page.waitForURL((url) => !url.search.includes('rollout='))
    expect(errors).toEqual([])
  })

  it('shows an empty state instead of an error if it is not recorded', async () => {
    const { page } = await showPage('/c/recorded/workloads/Deployment/shop-prod/never-was')
    await page.getByText('No such workload is recorded').waitFor()
  })
})

describe.each([
  { name: 'the list', where: list, heading: /9 of 29 workloads/ },
  {
    name: 'a workload',
    where: `${failedRollout}&rollout=4`,
    heading: /^Healthy, but Deployment api is not autoscaled/,
  },
])('$name', ({ where, heading: words }) => {
  it('has no serious axe findings, and fits a phone', async () => {
    const { page } = await openPage(where, { isDark: true })
    await page.getByRole('heading', { name: words }).waitFor()
    expect(await seriousFindings(page)).toEqual([])
    expect(await horizontalOverflow(page)).toBeLessThanOrEqual(0)
  })
})

describe('the demo', () => {
  it('has workloads that are counted in the overview and found with Ctrl+K', async () => {
    const { page, errors } = await showPage('/')
    await page
      .getByRole('link', { name: /converged/ })
      .first()
      .waitFor()
    await page.keyboard.press('Control+k')
    await page.getByPlaceholder(/^An object/).fill('node-exporter')
    await page
      .getByRole('option', { name: /node-exporter DaemonSet/ })
      .first()
      .click()
    await page.waitForURL(/workloads\/DaemonSet\//)
    // During a rollout, the count is below the heading instead of in it, so the whole summary is searched.
    await page
      .locator('.verdict')
      .getByText(/\d+ of \d+ available/)
      .first()
      .waitFor()
    expect(errors).toEqual([])
  })
})
