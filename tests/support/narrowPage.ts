import type { Page } from 'playwright-core'

const narrowPx = 360

/** Returns the horizontal overflow in pixels on a small phone. Charts and tables get five seconds to resize. */
export async function sidewaysOverflow(page: Page): Promise<number> {
  await page.setViewportSize({ width: narrowPx, height: 780 })
  const fits = (width: number) => document.documentElement.scrollWidth <= width
  await page.waitForFunction(fits, narrowPx, { timeout: 5_000 }).catch(() => undefined)
  return (await page.evaluate(() => document.documentElement.scrollWidth)) - narrowPx
}
