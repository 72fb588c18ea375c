import { readFileSync } from 'node:fs'
import type { Locator, Page } from 'playwright-core'
import { describe, expect, it } from 'vitest'
import { shortOrLong } from '../../support/longRun'
import { openPage, showPage } from './fixture'

/** Each common task must take at most three clicks from the overview. */

/** The name of a ConfigMap in each cluster that was changed during recording. */
const changed = { recorded: 'feature-flags', demo: 'checkout-config' }

/** Opens an overview and counts the clicks from there. Typing does not count. */
async function visit(path = '/', open = showPage) {
  const { page, errors } = await open(path)
  // The application handles input only after it has rendered a screen.
  const rendered =
    path === '/' ? page.getByRole('link', { name: /not converged/ }) : page.locator('main :is(.verdict, .key-figure)')
  await rendered.first().waitFor()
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
const clusters = shortOrLong(['recorded'], ['recorded', 'demo'])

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
    await click(page.getByRole('region', { name: 'In this range' }).getByRole('link', { name: /crashed/ }))
    await page.waitForURL(/incidents/)
    await click(page.getByText(/^Evidence/))
    await shows(page, /dropped its connections without transferring leadership/)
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

  it('opens the built-in rule for frequent leader changes', async () => {
    const { page, click, done } = await visit()
    await click(page.getByRole('region', { name: 'In this range' }).getByRole('link', { name: 'demo', exact: true }))
    await page.waitForURL(/c\/demo\/overview/)
    await click(page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Members' }))
    await click(page.getByRole('link', { name: 'Alert on this' }))
    await page.waitForURL(/alerts\/rules\/etcdUnexplainedLeaderChurn/)
    expect(
      await page
        .getByRole('textbox', { name: /^Threshold/ })
        .first()
        .inputValue(),
    ).toBe('3')
    await page.getByRole('button', { name: /^Save/ }).waitFor()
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
    await dialog
      .getByText(`kubectl --context "\${CONTEXT_OF_${cluster}:?}" patch configmap/${changed[cluster]}`)
      .waitFor()
    const saved = page.waitForEvent('download')
    // The confirmation does not count as a click.
    await dialog.getByRole('button', { name: 'Download' }).click()
    expect((await saved).suggestedFilename()).toMatch(new RegExp(`${changed[cluster]}.*\\.yaml$`))
    await done()
  })

  it('exports all RBAC and Secret changes as a complete file', async () => {
    const { page, click, done } = await visit('/c/demo/overview')
    await click(page.getByRole('link', { name: 'History', exact: true }))
    await click(page.getByRole('button', { name: 'Export', exact: true }))
    const saved = page.waitForEvent('download')
    await click(page.getByRole('menuitem', { name: 'RBAC and Secrets' }))
    const lines = readFileSync(await (await saved).path(), 'utf8')
      .trimEnd()
      .split('\r\n')
    expect(lines[1]).toMatch(/clusterrolebindings.*secrets/)
    expect(lines.filter((line) => line.includes('ben-on-call'))).toHaveLength(2)
    expect(lines.at(-1)).toContain(`Changes: ${lines.filter((line) => line.startsWith('change,')).length}.`)
    await done()
  })

  it('lists what one person changed, and limits it to today', async () => {
    const { page, click, done } = await visit('/c/demo/overview')
    await click(page.getByRole('link', { name: 'History', exact: true }))
    await page.getByRole('textbox', { name: 'Search the change log' }).waitFor()
    await page.keyboard.press('/')
    await page.keyboard.type('ben@')
    await page.waitForURL(/q=ben%40/)
    await page.getByRole('row').filter({ hasText: 'ben@' }).first().waitFor()
    const request = page.waitForRequest(/changes\?q=.*from=\d+&to=now&limit=100/)
    await click(page.getByRole('button', { name: 'Today', exact: true }))
    expect(Number(new URL((await request).url()).searchParams.get('from')) % 86_400_000).toBe(0)
    await done()
  })

  it('sees that a search is still running', async () => {
    const { page, click, search, done } = await visit('/c/demo/overview', openPage)
    await page.route(/api\/v1.*q=unanswered/, () => {})
    await search('unanswered')
    const option = page.getByRole('option', { name: /^Changes with/ })
    await option.waitFor()
    await page.getByText('Searching…').waitFor()
    await click(option)
    await page.locator('.history-log').getByRole('status', { name: 'Loading' }).waitFor()
    expect(await page.getByRole('group', { name: 'Changes over time by type' }).count()).toBe(0)
    await done()
    await page.close()
  })

  it('compares a namespace with an hour ago, and keeps it selected', async () => {
    const { page, click, search, done } = await visit('/c/demo/overview')
    await search('shop')
    await click(page.getByRole('option', { name: /^Namespace shop an hour ago/ }))
    await shows(page, /differ/)
    await click(page.getByRole('link', { name: /^Workloads/ }))
    await page.waitForURL(/workloads\?.*namespace=shop/)
    await done()
  })

  it('finds the keys that hold a text, and sees what was not searched', async () => {
    const { page, click, search, done } = await visit('/c/demo/overview')
    await search(`name: ${changed.demo}`)
    await click(page.getByRole('option', { name: /^Keys that hold/ }))
    await click(page.getByRole('row').filter({ hasText: `metadata.name: ${changed.demo}` }))
    await page.getByRole('complementary').getByText('kind: ConfigMap').waitFor()
    await page.getByText(/Redacted values and fields/).waitFor()
    await done()
  })

  it('finds a change by name across all clusters', async () => {
    const { page, click, search, done } = await visit()
    await search(changed.recorded)
    await click(page.getByRole('option', { name: /^Changes with/ }))
    await page.getByRole('columnheader', { name: 'Cluster' }).waitFor()
    await click(page.getByRole('row').filter({ hasText: changed.recorded, hasNotText: 'Newest edits of' }))
    await page.getByRole('complementary', { name: /Selected change/ }).waitFor()
    await done()
  })

  it('compares two clusters', async () => {
    const { page, click, done } = await visit('/c/recorded/compare?with=audited&from=now&to=now')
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
    const { page, click, search, done } = await visit('/c/audited/overview')
    await search('who reads')
    await click(page.getByRole('option', { name: /^Requests/ }))
    await shows(page, /pod-exporter 0\.3\.1 lists all pods most often: 210 times/)
    await done()
  })

  it.each(clusters)('finds the Pods of %s that run with stale config', async (cluster) => {
    const { page, click, done } = await visit()
    await click(notConvergedLink(page, cluster))
    await click(page.getByRole('link', { name: 'Stale config' }))
    await page.waitForURL(/workloads\/configuration/)
    await shows(page, /started with|stale config/)
    await done()
  })
})
