import type { Page } from 'playwright-core'
import { median } from '../../lib/core/median'
import { launchBrowser } from '../support/browser/browser'
import { clickMs, firstViewOf, loadMs, type MainScreen, quietScreen } from '../support/browser/screenCost'
import type { Figure } from './scenario'
import { pick } from './versions'

type SecondsByScreen = Record<string, number>

type Time = (page: Page, url: string, screen: MainScreen, clusterUrl: string) => Promise<number>

/** Returns a function that times each screen of a cluster in a new browser, until its main panel is drawn with data. */
const timing =
  (time: Time) =>
  async (clusterUrl: string, screens: Record<string, MainScreen>, range?: string): Promise<SecondsByScreen> => {
    const browser = await launchBrowser()
    try {
      const page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
      const seconds: SecondsByScreen = {}
      for (const [name, screen] of Object.entries(screens)) {
        const url = new URL(`${clusterUrl}/${screen.path}`)
        if (range !== undefined) url.searchParams.set('range', range)
        seconds[name] = (await time(page, url.href, screen, clusterUrl)) / 1000
        console.error(`  ${name}: ${seconds[name].toFixed(2)} s`)
      }
      return seconds
    } finally {
      await browser.close()
    }
  }

export const timeFirstClicks = timing(async (page, url, screen, clusterUrl) => {
  await firstViewOf(page, `${clusterUrl}/${quietScreen.path}`, quietScreen)
  return clickMs(page, url, screen)
})

/** A first visit has a new browser context, without cached files, compiled code or storage. */
export const timeLoads = timing(async (page, url, screen) => {
  await using visitor = await page.context().browser().newPage({ viewport: page.viewportSize() })
  return await loadMs(visitor, url, screen)
})

/** Returns the median over the screens, and the checkout's slowest screen. */
export function clickFigures(title: string, results: readonly SecondsByScreen[][]): Figure[] {
  const checkout = results.at(-1)
  const secondsOf = (screen: string) => median(checkout.map((round) => round[screen]))
  const [slowest] = Object.keys(checkout[0]).sort((a, b) => secondsOf(b) - secondsOf(a))
  return [
    { name: `${title}: median screen`, unit: 's', rounds: pick(results, (round) => median(Object.values(round))) },
    { name: `${title}: slowest screen (${slowest})`, unit: 's', rounds: pick(results, (round) => round[slowest]) },
  ]
}
