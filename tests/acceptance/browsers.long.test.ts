import type { WebDriver } from 'selenium-webdriver'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { pendingPath, startErrorRecorder } from '../support/browser/errorRecorder'
import { startFirefox, startWebKit } from '../support/browser/webDrivers'
import { report } from '../support/longRun'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Opens the main screens of the demo in Firefox and WebKit. The suite `e2e` tests their behaviour, in Chromium. */

const browsers = [
  { name: 'Firefox', tag: 'firefox', start: startFirefox },
  { name: 'WebKit', tag: 'webkit', start: startWebKit },
]

/** `text` comes from the demo's data, so a screen that shows only its frame fails. `shape` selects a part of a drawing. */
const screens = [
  { path: 'overview', text: /rollout failed.*PAYMENTS_URL/ },
  { path: 'incidents', text: /Suspected: slow disk on demo-1/ },
  { path: 'metrics', text: /Disk sync duration[\s\S]*demo-1/, shape: '.recharts-curve' },
  { path: 'members', text: /Slow WAL fsync/ },
  { path: 'revisions', text: /\d changes\/s/, shape: '.recharts-curve, .recharts-rectangle' },
  { path: 'workloads', text: /checkout/ },
  { path: 'history', text: /shop/ },
  { path: 'keys', text: /\d+ keys/ },
  { path: 'alerts/rules', text: /\d+ rules enabled/ },
  { path: 'settings', text: /the database uses \d/ },
]

let address: string
let stopAll: (() => unknown)[] = []

beforeAll(async () => {
  const product = await startProduct({ ETCDSCOPE_DEMO: '1' })
  const recorder = await startErrorRecorder(product.address)
  stopAll = [recorder.stop, product.dispose]
  address = recorder.address
  const isStarting = async () => (await (await fetch(`${address}/api/v1/clusters`)).json()).demoStarting
  await until('the demo', async () => !(await isStarting()), 280_000)
})

afterAll(async () => {
  for (const stop of stopAll) await stop()
})

for (const { name, tag, start } of browsers) {
  describe(name, { tags: [tag] }, () => {
    let driver: WebDriver
    const pageErrors = () => driver.executeScript('return window.pageErrors')
    const mainText = () => driver.executeScript("return document.querySelector('main')?.innerText ?? ''")
    // A live screen can replace or move an element between two commands, so each of these is a single script.
    const has = (selector: string) =>
      driver.executeScript(`return document.querySelector('main :is(${selector})') !== null`)
    const clickLink = (list: string, text: string) =>
      driver.executeScript(`
        const link = [...document.querySelectorAll('main a[href*="/${list}/"]')].find((a) => a.textContent.includes('${text}'))
        link?.click()
        return link !== undefined`)

    async function expectScreen(text: RegExp, shape?: string) {
      await expect.poll(mainText, { interval: 250 }).toMatch(text)
      await until('the screen to load', async () => !(await has('[role="status"][aria-label="Loading"]')))
      if (shape) await until(shape, () => has(shape))
      expect(await pageErrors()).toEqual([])
      expect(await driver.executeScript('return document.documentElement.scrollWidth - innerWidth')).toBeLessThan(1)
    }

    beforeAll(async () => {
      const browser = await start()
      driver = browser.driver
      await driver.manage().window().setRect({ width: 1440, height: 1000 })
      report(`${name} ${(await driver.getCapabilities()).getBrowserVersion()}`)
      return browser.stop
    })

    it.each(screens)('shows $path', async ({ path, text, shape }) => {
      await driver.get(`${address}/c/demo/${path}`)
      await expectScreen(text, shape)
    })

    it.each([
      { list: 'incidents', link: 'Suspected: slow disk on demo-1', text: /fsync/ },
      { list: 'workloads', link: 'checkout', text: /has no key PAYMENTS_URL/ },
    ])('opens $link from the $list', async ({ list, link, text }) => {
      await driver.get(`${address}/c/demo/${list}`)
      await until(link, () => clickLink(list, link))
      await until('the next screen', async () => (await driver.getCurrentUrl()).includes(`/${list}/`))
      await expectScreen(text)
    })

    // A click on a link loads the next screen's stylesheet. WebKit lays out no new element until that has arrived.
    it('measures a chart that appears while a stylesheet is loading', async () => {
      await driver.get(`${address}/c/demo/settings`)
      await expectScreen(/the database uses/)
      await driver.executeScript(`
        const stylesheet = Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '${pendingPath}' })
        const { observe } = ResizeObserver.prototype
        ResizeObserver.prototype.observe = function (element) {
          observe.call(this, element)
          if (stylesheet.isConnected) return
          document.head.append(stylesheet)
          requestAnimationFrame(() => requestAnimationFrame(() => stylesheet.remove()))
        }
        document.querySelector('nav a[href*="/incidents"]').click()`)
      await expectScreen(/Suspected: slow disk on demo-1/, '.plot-x > *')
    })

    it('would notice an error in a page', async () => {
      await driver.get(`${address}/c/demo/settings`)
      await driver.executeScript(`
        const script = document.createElement('script')
        script.nonce = document.querySelector('script').nonce
        script.textContent = 'console.error("logged"); Promise.reject("rejected"); throw new Error("thrown")'
        document.head.append(script)`)
      await expect.poll(async () => String(await pageErrors())).toMatch(/^logged,.*thrown,rejected$/)
    })
  })
}
