import { readFileSync } from 'node:fs'
import type { Locator, Page } from 'playwright-core'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { watchErrors } from '../../support/browser/browser'
import { byRun } from '../../support/longRun'
import { until } from '../../support/until'
import { browser, product } from './fixture'

/** Each common task must take at most three clicks from the overview. */

/** The name of a ConfigMap in each cluster that was changed during recording. */
const changed = { recorded: 'feature-flags', demo: '' }

const getFromDemo = (path: string) =>
  fetch(`${product.address}/api/v1/clusters/demo/${path}`).then((response) => response.json())

beforeAll(async () => {
  await until(
    'an edited ConfigMap and a workload that is not current',
    async () => {
      const [workloads, edited] = await Promise.all([
        getFromDemo('workloads'),
        getFromDemo('changes?resource=configmaps&op=update&significance=spec&limit=1&order=desc'),
      ])
      changed.demo = edited.items?.[0]?.name ?? ''
      const isBad = workloads.healthCounts?.Degraded + workloads.healthCounts?.Progressing > 0
      return isBad && changed.demo !== ''
    },
    150_000,
  )
})

/** Opens the overview and counts the clicks from there. Typing does not count. */
async function visit() {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, timezoneId: 'UTC' })
  // Closes the page even if the test fails, because a later test counts the subscribers of the live stream.
  onTestFinished(() => page.close())
  const errors = watchErrors(page)
  await page.goto(product.address)
  // The page shell handles input once this link is rendered.
  await page
    .getByRole('link', { name: /not converged/ })
    .first()
    .waitFor()
  let clicks = 0
  const click = async (what: Locator) => {
    clicks++
    await what.first().click()
  }
  const search = async (text: string) => {
    await click(page.getByRole('button', { name: /Search or jump to/ }))
    await page.getByPlaceholder(/^An object/).fill(text)
  }
  const done = async () => {
    expect(clicks).toBeLessThanOrEqual(3)
    expect(errors).toEqual([])
  }
  return { page, click, search, done }
}

const notConvergedLink = (page: Page, cluster: string) =>
  page
    .getByRole('row')
    .filter({ hasText: cluster })
    .getByRole('link', { name: /of \d+ not converged/ })

const main = (page: Page) => page.locator('main')
const shows = (page: Page, text: RegExp | string) => main(page).getByText(text).first().waitFor()

/** The clusters for tests that need only history. `recorded` is an imported snapshot without leader or metrics. */
const clusters = byRun(['recorded'], ['recorded', 'demo'])

describe('a user, within three clicks,', () => {
  it.each(clusters)('finds who changed a ConfigMap of %s, and its previous value', async (cluster) => {
    const { page, click, search, done } = await visit()
    await search(changed[cluster])
    await click(page.getByRole('option', { name: new RegExp(`^${changed[cluster]} ConfigMap`) }))
    await page.waitForURL(new RegExp(`c/${cluster}/history/object`))
    await shows(page, /last written .* by \S+/)
    await page.locator('[data-side=removed]').first().waitFor()
    await done()
  })

  it('finds why the leader changed', async () => {
    const { page, click, done } = await visit()
    await click(page.getByRole('region', { name: 'Leader changes' }).getByRole('link', { name: 'demo' }))
    await page.waitForURL(/c\/demo\/members/)
    const lost = page
      .getByRole('grid', { name: /changes/i })
      .getByRole('row')
      .filter({ hasText: /unplanned/i })
    await click(lost)
    await click(page.getByRole('link', { name: 'Open incident' }))
    await page.waitForURL(/incidents/)
    await shows(page, /stopped answering|was stopped|restarted|killed|process/i)
    await done()
  })

  it.each(clusters)('finds the unconverged workloads of %s, and since when', async (cluster) => {
    const { page, click, done } = await visit()
    await click(notConvergedLink(page, cluster))
    await shows(page, /(Degraded|Progressing) for/)
    await done()
  })

  it('sees the database growth and the prefix that causes it', async () => {
    const { page, done } = await visit()
    await page.getByRole('region', { name: 'Database growth of demo' }).getByText('/reports').waitFor()
    await shows(page, /of 64 MiB/)
    await done()
  })

  it('creates an alert for frequent leader changes', async () => {
    const { page, click, done } = await visit()
    await click(page.getByRole('region', { name: 'Leader changes' }).getByRole('link', { name: 'demo' }))
    await click(page.getByRole('link', { name: 'Alert on this' }))
    await page.waitForURL(/alerts\/rules\/new/)
    expect(await page.getByRole('textbox', { name: 'Threshold', exact: true }).inputValue()).toBe('3')
    await click(page.getByRole('button', { name: 'Save rule' }))
    await page.waitForURL(/alerts\/rules(?!\/new)/)
    await done()
  })

  it.each(clusters)('downloads a report that the history of %s is complete', async (cluster) => {
    const { page, click, done } = await visit()
    await click(
      page
        .getByRole('row')
        .filter({ hasText: cluster })
        .getByRole('link', { name: /^Recording/ }),
    )
    await click(page.getByRole('button', { name: 'Verify' }))
    await shows(page, /The history is intact/)
    await shows(page, /Nothing is missing/)
    const saved = page.waitForEvent('download')
    await click(page.getByRole('button', { name: 'Download report' }))
    const text = await (await saved).createReadStream().then(async (stream) => {
      const parts: Buffer[] = []
      for await (const part of stream) parts.push(part as Buffer)
      return Buffer.concat(parts).toString('utf8')
    })
    expect(text).toMatch(/Nothing is missing: every change of this time is recorded\./)
    expect(text).toMatch(/Head: +[0-9a-f]{64}/)
    await done()
  })

  it.each(clusters)('downloads a rollback manifest for a ConfigMap of %s', async (cluster) => {
    const { page, click, search, done } = await visit()
    await search(changed[cluster])
    await click(page.getByRole('option', { name: new RegExp(`^${changed[cluster]} ConfigMap`) }))
    await click(page.getByRole('button', { name: 'Roll back…' }))
    const dialog = page.getByRole('dialog', { name: 'Roll back' })
    await dialog.locator('.diff-row').first().waitFor()
    await dialog.getByText(`kubectl replace -f ${changed[cluster]}`).waitFor()
    const saved = page.waitForEvent('download')
    // The confirmation does not count as a click.
    await dialog.getByRole('button', { name: 'Download' }).click()
    expect((await saved).suggestedFilename()).toMatch(new RegExp(`${changed[cluster]}.*\\.yaml$`))
    await done()
  })

  it('exports a week of RBAC changes as a complete file', async () => {
    const { page, click, done } = await visit()
    await page.goto(`${product.address}/c/demo`)
    await click(page.getByRole('link', { name: 'History', exact: true }))
    await click(page.getByRole('button', { name: 'Export', exact: true }))
    const saved = page.waitForEvent('download')
    await click(page.getByRole('menuitem', { name: 'RBAC' }))
    const lines = readFileSync(await (await saved).path(), 'utf8')
      .trimEnd()
      .split('\r\n')
    expect(lines[1]).toContain('clusterrolebindings')
    expect(lines.at(-1)).toContain(`Changes: ${lines.filter((line) => line.startsWith('change,')).length}.`)
    await done()
  })

  it('finds a change by name across all clusters', async () => {
    const { page, click, search, done } = await visit()
    await search(changed.recorded)
    await click(page.getByRole('option', { name: /^Changes with/ }))
    await page.getByRole('columnheader', { name: 'Cluster' }).waitFor()
    await click(page.getByRole('row').filter({ hasText: changed.recorded }))
    await page.getByRole('complementary', { name: /Selected change/ }).waitFor()
    await done()
  })

  it('compares two clusters', async () => {
    const { page, click, done } = await visit()
    await page.goto(`${product.address}/c/recorded/compare?with=audited&from=now&to=now`)
    await page.getByRole('heading', { name: /only in|different|No difference/ }).waitFor()
    await click(page.getByRole('row').nth(1))
    await page.getByRole('complementary', { name: /^Difference/ }).waitFor()
    await done()
  })

  it('finds who deleted a namespace, and with which client', async () => {
    const { page, click, search, done } = await visit()
    await search('feature-142')
    await click(page.getByRole('option', { name: /^feature-142 Namespace/ }))
    await shows(page, /for ci@acme\.example with kubectl/)
    await click(page.getByRole('button', { name: /deletion requested/ }))
    await done()
  })

  it('finds the client that lists all Pods', async () => {
    const { page, click, search, done } = await visit()
    await page.goto(`${product.address}/c/audited`)
    await search('who reads')
    await click(page.getByRole('option', { name: /^Requests/ }))
    await shows(page, /pod-exporter 0\.3\.1 lists all pods most often: 210 times/)
    await done()
  })

  it.each(clusters)('finds the Pods of %s that run with old configuration', async (cluster) => {
    const { page, click, done } = await visit()
    await click(notConvergedLink(page, cluster))
    await click(page.getByRole('link', { name: 'Old configuration' }))
    await page.waitForURL(/workloads\/configuration/)
    await shows(page, /started with|At start|No Pod/)
    await done()
  })
})
