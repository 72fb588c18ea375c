import type { BrowserContext, Page } from 'playwright-core'
import { onTestFinished } from 'vitest'
import { watchErrors } from './browser'

export interface TabOptions {
  readonly size?: { width: number; height: number }
  readonly isDark?: boolean
}

/** Opens a page that is closed even if the test fails, because an open page keeps fetching data. */
export async function newTab(context: BrowserContext): Promise<Page> {
  const page = await context.newPage()
  onTestFinished(() => page.close())
  return page
}

/** Loads a URL in a new tab. Tests share one context, so that scripts are downloaded and compiled only once. */
export async function openTab(context: BrowserContext, url: string, { size, isDark }: TabOptions = {}) {
  const page = await newTab(context)
  if (size) await page.setViewportSize(size)
  if (isDark) await page.emulateMedia({ colorScheme: 'dark' })
  const errors = watchErrors(page)
  await page.goto(url)
  return { page, errors }
}
