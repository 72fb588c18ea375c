import type { BrowserContext, Page } from 'playwright-core'
import { onTestFinished } from 'vitest'
import { watchErrors } from './browser'

/** Changes the URL as a link in the application does, without loading the page again. */
export const navigate = (page: Page, path: string) => page.evaluate((url) => history.pushState(null, '', url), path)

/**
 * Returns a function that shows a screen in a tab that consecutive tests share. Loading the application costs more CPU
 * than most tests do. Components lose their state between tests, but responses stay cached.
 */
export function sharedTab(context: BrowserContext, address: string) {
  let tab: { page: Page; errors: string[] } | null = null
  return async (path: string) => {
    if (tab === null) {
      const page = await context.newPage()
      tab = { page, errors: watchErrors(page) }
      await page.goto(`${address}${path}`)
    } else await navigate(tab.page, path)
    const { page, errors } = tab
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') {
        tab = null
        return page.close()
      }
      // Unmounts the screen to reset its state. The application renders nothing for an unknown path.
      await navigate(page, '/between-tests')
      await page.locator('main').waitFor({ state: 'detached' })
      await page.mouse.move(0, 0)
      errors.length = 0
    })
    return tab
  }
}
