// @module-tag browser

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { createSkippingClock } from '../acceptance/soak/skippingClock'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { followTutorial } from '../support/browser/followTutorial'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** Follows the tutorial at three ages of one demo, whose clock skips the time between them. */

/** Short enough for the demo to play everything that is due in between, such as each repeat of an Event. */
const skipMs = 15_000
/** Lets the demo run a step of its workload. */
const betweenSkipsMs = 300

let folder: string
let clock: ReturnType<typeof createSkippingClock>
let product: Product
let browser: Browser
let startedMs: number
const list = async (route: string) => (await (await fetch(`${product.address}/api/v1/${route}`)).json()).items

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'etcdscope-clock-'))
  clock = createSkippingClock(folder, Date.now())
  // With this PATH, the demo simulates its members, so that they share the clock.
  product = await startProduct({ ETCDSCOPE_DEMO: '1', PATH: '/nowhere', ...clock.env })
  await until('the demo to be recorded', async () => (await list('clusters'))[0]?.state === 'live', 280_000)
  startedMs = clock.nowMs()
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await rm(folder, { recursive: true, force: true })
})

it.each([1, 10, 60])(
  'gives the promised results %i minutes after the start, and leaves the rules as they were',
  async (minutes) => {
    while (clock.nowMs() < startedMs + minutes * 60_000) {
      clock.skipTo(clock.nowMs() + skipMs)
      await sleep(betweenSkipsMs)
    }
    const page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
    onTestFinished(() => page.close())
    const errors = watchErrors(page)
    await page.goto(product.address)
    await followTutorial(page)
    expect(errors).toEqual([])

    expect((await list('alert-rules')).filter(({ source, modified }) => source !== 'builtin' || modified)).toEqual([])
    const failed = await list('clusters/demo/workloads?kind=Deployment&health=Degraded')
    expect(failed.map(({ name }) => name)).toEqual(['checkout'])
    const incidents = await list('clusters/demo/incidents?from=-3h&to=now')
    const slowDisk = incidents.find(({ causes }) => causes[0].kind === 'slow-disk')
    expect(slowDisk.leaderChanges.filter(({ planned }) => !planned)).toHaveLength(3)
  },
)
