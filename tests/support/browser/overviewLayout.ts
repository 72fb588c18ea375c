import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { seriousFindings } from './axe'

export const laptop = { width: 1280, height: 720 }

/** Requires that an overview with three members shows its charts completely in the window of a laptop. */
export async function expectChartsInWindow(page: Page, least: { problems: number; workloadLanes: number }) {
  await page.setViewportSize(laptop)
  const charts = page.getByRole('region', { name: 'Charts' })
  const plot = (name: string) => charts.getByRole('group', { name, exact: true })
  const revisions = plot('Revisions per second')
  const workloads = plot('Workloads that differ from their desired state')
  const problems = page.locator('.problems > li')
  await problems.nth(least.problems - 1).waitFor()
  const lastLanes = [plot('Leader timeline').locator('.lane').nth(2)]
  if (least.workloadLanes > 0) lastLanes.push(workloads.locator('.lane').nth(least.workloadLanes - 1))
  for (const lane of lastLanes) await lane.waitFor()

  // The demo's second problem ends after some minutes. There must still be space for it.
  const spacePx = (await problems.count()) < 2 ? (await problems.first().boundingBox()).height : 0
  const panel = await charts.boundingBox()
  for (const part of [revisions, ...lastLanes]) {
    const { y, width, height } = await part.boundingBox()
    expect(y + height + spacePx).toBeLessThanOrEqual(laptop.height)
    expect(width / panel.width).toBeGreaterThanOrEqual(0.75)
  }
  expect((await revisions.boundingBox()).height).toBeGreaterThanOrEqual(130)
  // Without workloads, the recent changes get their space.
  if (least.workloadLanes === 0)
    expect((await page.locator('.lately-panel').boundingBox()).y).toBeLessThan(laptop.height - 100)
  const isCut = (caption: Element) =>
    caption.scrollWidth > caption.clientWidth || caption.scrollHeight > caption.clientHeight + 2
  for (const caption of await page.locator('.key-figure > small').all())
    expect(await caption.evaluate(isCut)).toBe(false)
  expect((await page.getByRole('region', { name: 'Key figures' }).boundingBox()).height).toBeLessThan(56)
  expect(await page.locator('.key-figure > b').allInnerTexts()).not.toContain('None')
  const lines = await problems.evaluateAll((rows) =>
    rows.map((row) => row.clientHeight / Number.parseFloat(getComputedStyle(row).lineHeight)),
  )
  expect(Math.floor(Math.max(...lines))).toBeLessThanOrEqual(2)
  expect(await seriousFindings(page)).toEqual([])
}
