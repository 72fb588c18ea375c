import type { Page } from 'playwright-core'

const phoneWidthPx = 360

/** Returns the horizontal overflow in pixels on a small phone. Waits for charts and tables to resize. */
export async function horizontalOverflow(page: Page): Promise<number> {
  await page.setViewportSize({ width: phoneWidthPx, height: 780 })
  const fits = (width: number) => document.documentElement.scrollWidth <= width
  await page.waitForFunction(fits, phoneWidthPx).catch(() => undefined)
  return (await page.evaluate(() => document.documentElement.scrollWidth)) - phoneWidthPx
}
