// @module-tag browser

import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { mainTasks, startDemoAfterMonthEnd } from '../support/browser/followMainTasks'
import type { Product } from '../support/product/product'

let product: Product
let browser: Browser

beforeAll(async () => {
  browser = await launchBrowser()
  product = await startDemoAfterMonthEnd()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
})

it.each(Object.entries(mainTasks))('a reader of the guide %s', async (_task, follow) => {
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, timezoneId: 'UTC' })
  onTestFinished(() => page.close())
  const errors = watchErrors(page)
  await page.goto(product.address)
  await follow(page)
  expect(errors).toEqual([])
})
