import { describe, expect, it } from 'vitest'
import { seriousFindings } from '../../support/browser/axe'
import { navigate } from '../../support/browser/sharedTab'
import { getFromDemo, openPage, showPage } from './fixture'

/** The labels of a chart describe the same time as the chart, or say that they describe the present. */

const rangeAround = (at: string, beforeMs: number, afterMs: number) =>
  [-beforeMs, afterMs].map((ms) => new Date(Date.parse(at) + ms).toISOString()).join('..')

describe('Members', () => {
  it.each([
    [1280, 720],
    [390, 844],
  ])('starts with the leader timeline, and keeps a selected change in view at %i pixels', async (width, height) => {
    const { page, errors } = await openPage('/c/demo/members', { size: { width, height } })
    const grid = page.getByRole('grid', { name: 'Leader changes' })
    const rows = grid.locator('.dt-row')
    const timeline = page.getByRole('group', { name: 'Role of each member over time' })
    const isInView = async (part: typeof grid) => {
      const box = await part.boundingBox()
      return box.y >= 48 && Math.floor(box.y + box.height) <= height
    }
    await timeline.waitFor()
    await rows.nth(2).waitFor()
    expect((await page.locator('main .panel-head h2').allInnerTexts()).slice(0, 2)).toEqual([
      'Leader',
      'Leader changes',
    ])
    expect([await isInView(timeline), await isInView(rows.first())]).toEqual([true, true])

    await rows.nth(2).click()
    await page.getByRole('group', { name: /^WAL fsync p99/ }).waitFor()
    const details = page.locator('aside.side-panel')
    await details.getByText('Likely causes').waitFor()
    await expect.poll(() => isInView(grid.getByRole('row', { selected: true }))).toBe(true)
    expect(await grid.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0)
    await expect.poll(() => isInView(details.getByRole('heading').first())).toBe(true)
    expect(await seriousFindings(page)).toEqual([])
    expect(errors).toEqual([])
  })

  it('labels the lanes of a past election with its winner, and still knows since when the leader leads', async () => {
    const { items } = await getFromDemo('/leader-changes?from=-24h')
    expect((await getFromDemo('/leader-changes?from=-24h&limit=1')).items).toMatchObject([{ at: items[0].at }])
    const past = items.findLast(({ toName }) => toName !== items[0].toName)
    const { page, errors } = await showPage(`/c/demo/members?zoom=${rangeAround(past.at, 60_000, 15_000)}`)
    const panel = page.getByRole('region', { name: 'Leader', exact: true })
    await panel.getByText(/^roles at /).waitFor()
    const leaders = async () => {
      const names = await panel.locator('.lanes-names .lane-name').allInnerTexts()
      const roles = await panel.locator('.lane-end').allInnerTexts()
      return names.filter((_, lane) => roles[lane] === 'leader')
    }
    await expect.poll(leaders).toEqual([past.toName])
    await page.getByRole('heading', { name: /^Now: / }).waitFor()
    await page.getByText(/^Leader demo-\d since (\d+ \w+ )?\d\d:\d\d:\d\d/).waitFor()
    expect(errors).toEqual([])
  })

  it("shows a cause's command as code", async () => {
    const { page } = await showPage('/c/demo/members')
    await page.getByRole('row').filter({ hasText: 'Slow WAL fsync' }).first().click()
    const causes = page.locator('.incident-causes').first()
    await causes.locator('code', { hasText: 'iostat' }).waitFor()
    expect(await causes.innerText()).not.toContain('`')
  })
})

it('removes the crosshair with its chart', async () => {
  const { page } = await openPage('/c/demo/revisions')
  await page.getByRole('group', { name: /^Changes per second by/ }).hover()
  await page.locator('.plot-cursor').first().waitFor({ state: 'attached' })
  await navigate(page, '/c/demo/workloads')
  await page.getByRole('group', { name: 'Workloads that had not converged, over time' }).waitFor()
  expect(await page.locator('.plot-cursor').count()).toBe(0)
})

it('counts the same workloads above and below their list', async () => {
  const { page } = await showPage('/c/demo/workloads')
  const all = page.getByRole('radio', { name: /^All \d+$/ })
  const foot = page.getByText(/^\d+ workloads and \d+ runs? listed$/)
  const counts = async () => new Set([await all.innerText(), await foot.innerText()].map((text) => /\d+/.exec(text)[0]))
  await expect.poll(async () => (await counts()).size).toBe(1)
})

it('says on Revisions which period a rate has, and what the growth counts', async () => {
  const { page } = await openPage('/c/demo/revisions?range=1h')
  await page.getByRole('columnheader', { name: /^\d+ s from \d\d:\d\d/ }).waitFor()
  await page
    .getByRole('region', { name: 'Database growth' })
    .getByText('Growth includes overwritten and deleted values')
    .waitFor()
  await navigate(page, '/c/demo/revisions?range=2020-01-01T00:00:00Z..2020-01-02T00:00:00Z')
  await page.getByRole('heading', { name: 'This range was not recorded' }).waitFor()
})
