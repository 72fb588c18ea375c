import type { Page } from 'playwright-core'
import { describe, expect, it } from 'vitest'
import { freePorts } from '../../support/network/freePorts'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'
import { getFromDemo, newPage, openPage, product, showPage } from './fixture'

/** Pages must not show stale or incorrect data while the server is down, while they load, or after many clicks. */

describe('a chart', () => {
  it('shows the data of the current grouping, regardless of earlier ones', async () => {
    const { page, errors } = await showPage('/c/recorded/revisions?by=namespace')
    const names = () => page.getByRole('region', { name: 'Writes over time' }).locator('tbody tr').allInnerTexts()
    const distinctRowsOtherThan = (previous: string[]) =>
      until('the distinct rows of another grouping', async () => {
        const rows = await names()
        return rows.length > 0 && new Set(rows).size === rows.length && rows.join() !== previous.join() && rows
      })
    await page.locator('.plot-area > [data-stale="false"] .recharts-area').first().waitFor({ state: 'attached' })
    const byNamespace = await distinctRowsOtherThan([])
    let shown = byNamespace
    for (const by of ['Manager', 'Operation', 'Key', 'Namespace']) {
      await page.getByRole('radio', { name: by, exact: true }).click()
      await page.getByRole('group', { name: new RegExp(`^Changes per second by ${by}`, 'i') }).waitFor()
      shown = await distinctRowsOtherThan(shown)
    }
    // The same grouping gives the same rows after other groupings were selected.
    await expect.poll(names).toEqual(byNamespace)
    expect(errors).toEqual([])
  })

  it('can be shown as a table', async () => {
    const { page, errors } = await showPage('/c/recorded/revisions')
    const plot = page.getByRole('group', { name: /^Changes per second by/ })
    await plot.hover()
    await plot.getByRole('button', { name: /^Copy: / }).click()
    await page.getByRole('menuitem', { name: 'Show as a table' }).click()
    const table = page.getByRole('dialog', { name: /^Changes per second by/ })
    await table.getByRole('row').nth(20).waitFor()
    await table.getByRole('button', { name: 'Close' }).click()
    expect(errors).toEqual([])
  })
})

describe('a list', () => {
  it('loads more rows until it reaches the oldest change, and is a single tab stop', async () => {
    const { page, errors } = await showPage('/c/recorded/history?noise=1')
    const grid = page.getByRole('grid', { name: /./ }).first()
    await grid.getByRole('row').nth(3).waitFor()
    const stops = await grid.evaluate(
      (element) =>
        [element, ...element.querySelectorAll<HTMLElement>('*')].filter((one) => (one as HTMLElement).tabIndex >= 0)
          .length,
    )
    expect(stops).toBe(1)
    await grid.focus()
    const first = (await grid.getByRole('row').allInnerTexts()).join()
    await until('the oldest recorded change', async () => {
      await page.keyboard.press('End')
      return /Recording starts here/.test((await grid.getByRole('row').allInnerTexts()).join())
    })
    expect((await grid.getByRole('row').allInnerTexts()).join()).not.toBe(first)
    expect(errors).toEqual([])
  })

  it('returns to the row that had the focus', async () => {
    const { page } = await showPage('/c/recorded/history?noise=1')
    const grid = page.getByRole('grid', { name: /./ }).first()
    await grid.getByRole('row').nth(3).waitFor()
    await grid.focus()
    const active = grid.locator('[role=row][data-active=true]')
    await page.keyboard.press('ArrowDown')
    const second = await active.getAttribute('aria-rowindex')
    await page.keyboard.press('ArrowDown')
    await grid.blur()
    await grid.focus()
    await page.keyboard.press('ArrowUp')
    expect([second, await active.getAttribute('aria-rowindex')]).toEqual([expect.any(String), second])
  })

  it('shows six changes on a phone, and scrolls with the page', async () => {
    const { page } = await openPage('/c/recorded/history', { size: { width: 390, height: 844 } })
    await page.getByRole('row').nth(8).waitFor()
    const heights = await page
      .getByRole('row')
      .evaluateAll((rows) => rows.map((row) => row.getBoundingClientRect().height).filter((height) => height > 0))
    const usual = heights.toSorted((a, b) => a - b)[Math.floor(heights.length / 2)] ?? 0
    // There are 780 px between the header and the footer.
    expect(780 / usual).toBeGreaterThanOrEqual(6)
    const inner = await page
      .getByRole('grid')
      .first()
      .evaluate((grid) => grid.scrollHeight - grid.clientHeight)
    expect(inner).toBeLessThanOrEqual(1)
  })

  it('does not move its rows under the pointer, and shows the number of new rows', async () => {
    const { page } = await showPage('/c/demo/history?noise=1')
    const rows = page.getByRole('grid').first().getByRole('row')
    await rows.nth(6).waitFor()
    await rows.nth(4).hover()
    const newRows = page.getByRole('button', { name: /^\d+ new, show$/ })
    const firstCount = await newRows.innerText()
    // The first three cells identify a row. Its author can still arrive.
    const shown = async () => (await rows.nth(2).getByRole('gridcell').allInnerTexts()).slice(0, 3).join()
    const before = await shown()
    await until('more new rows', async () => (await newRows.innerText()) !== firstCount)
    expect(await shown()).toBe(before)
    // The new rows appear when the pointer leaves the list.
    await page.mouse.move(5, 5)
    await until('the new rows', async () => (await shown()) !== before)
  })
})

describe('a loading page', () => {
  it('shows no counts or states before its data arrives', async () => {
    const page = await newPage()
    const release: (() => void)[] = []
    await page.route(/\/api\/v1\/(clusters$|summary)/, async (route) => {
      await new Promise<void>((resolve) => release.push(resolve))
      await route.continue()
    })
    await page.goto(`${product.address}/clusters`)
    await until('the first request', async () => release.length > 0)
    expect(await page.locator('body').innerText()).not.toMatch(/0 clusters|none|healthy/)
    // Releases only the request for the clusters. The request for the summary stays pending.
    release.splice(0)[0]?.()
    await until('the next request', async () => release.length > 0)
    const summary = page.getByRole('region', { name: 'In this range' })
    await summary.waitFor()
    expect(await summary.innerText()).not.toMatch(/quiet|No incident/)
    for (const resolve of release) resolve()
    await page.unroute(/.*/)
  })
})

describe('the sidebar', () => {
  it('offers a choice of cluster if there are several', async () => {
    const { page } = await showPage('/')
    await page.getByRole('button', { name: 'Members' }).click()
    await page.getByRole('menuitem', { name: 'recorded' }).click()
    await page.waitForURL(/c\/recorded\/members/)
  })
})

describe('a diff', () => {
  it('shows the change, and folds the annotations that repeat it', async () => {
    const key = encodeURIComponent('/registry/configmaps/shop-prod/feature-flags')
    const { page } = await showPage(`/c/recorded/history/object?key=${key}`)
    const changed = page.locator('.diff').getByText('percent: 54')
    await changed.first().waitFor()
    // The change is visible without scrolling.
    expect((await changed.first().boundingBox())?.y).toBeLessThan(900)
    await page
      .getByText(/last-applied.*folded|server-managed/)
      .first()
      .waitFor()
  })
})

describe('the alert list', () => {
  it('shows durations and counts in a readable format', async () => {
    const { page } = await showPage('/c/demo/alerts')
    await page.getByRole('region', { name: /Firing/ }).waitFor()
    expect(await page.locator('main').innerText()).not.toMatch(/\d{4,} s\b|\d+\.\d+ leader changes/)
  })
})

describe('a cluster that was never reached', () => {
  it('shows the cause and the connection test instead of empty screens', async () => {
    const [port] = await freePorts(1)
    const unconnected = await startProduct({ ETCDCTL_ENDPOINTS: `http://127.0.0.1:${port}` })
    try {
      const page = await newPage()
      await page.goto(unconnected.address)
      const main = page.locator('main')
      await main.getByRole('heading', { name: 'Cannot connect to etcd' }).waitFor()
      for (const name of ['Incidents', 'Members', 'Metrics', 'Revisions', 'Workloads', 'History', 'Keys']) {
        await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()
        await page.waitForURL(`**/${name.toLowerCase()}`)
        await main.getByRole('heading', { name: 'Cannot connect to etcd' }).waitFor()
        await main.getByText(/--listen-client-urls/).waitFor()
        expect(await main.innerText()).toMatch(/refused/)
        expect(await main.innerText()).not.toMatch(/in this range|longer time range/)
      }
      await page.goto(`${unconnected.address}/c/default/record`)
      await main.getByRole('heading', { name: 'Cannot connect to etcd' }).waitFor()
      expect(await main.innerText()).not.toMatch(/Every revision|Complete/)
      await page.getByRole('link', { name: 'Try other settings' }).click()
      await page.getByRole('button', { name: 'Test default' }).click()
      await page.getByText('This cluster cannot be recorded yet').waitFor()
    } finally {
      await unconnected.dispose()
    }
  })
})

describe('the search', () => {
  it('opens its first result with Enter', async () => {
    const { page, errors } = await showPage('/')
    await page
      .getByRole('link', { name: /not converged/ })
      .first()
      .waitFor()
    await page.keyboard.press('Control+k')
    await page.getByPlaceholder(/^An object/).fill('feature-flags')
    await page.keyboard.press('Enter')
    await page.waitForURL(/history\/object\?.*feature-flags/)
    expect(errors).toEqual([])
  })
})

describe('the live connection', () => {
  it('is shared by all tabs, reports a server outage, and reconnects automatically', async () => {
    const tabs: Page[] = []
    for (const path of ['/', '/c/demo/members', '/c/demo/keys']) {
      const page = await newPage()
      await page.goto(`${product.address}${path}`)
      tabs.push(page)
    }
    const [first, ...others] = tabs
    if (first === undefined) throw new Error('no tab was opened')
    const live = (page: Page) => page.getByRole('button', { name: /^Auto-refresh/ }).waitFor()
    await Promise.all(tabs.map(live))
    const subscribers = async () => {
      const text = await fetch(`${product.address}/metrics`).then((r) => r.text())
      return /^etcdscope_stream_subscribers (\d+)/m.exec(text)?.[1]
    }
    await until('one stream for all tabs', async () => (await subscribers()) === '1')

    await product.stop()
    await first.getByText('etcdscope is not responding.').waitFor()
    await first.getByText(/Showing data as of \d\d:\d\d:\d\d/).waitFor()
    expect(await first.getByRole('main').evaluate((main) => getComputedStyle(main).filter)).toBe('grayscale(1)')
    // Navigation still works, and the next page also reports the outage.
    const [members] = others
    await members?.getByRole('link', { name: /^History/ }).click()
    await members?.waitForURL(/history/)
    await members?.getByText('etcdscope is not responding.').waitFor()

    await product.start()
    await Promise.all(tabs.map((page) => page.getByText('etcdscope is not responding.').waitFor({ state: 'detached' })))
    await Promise.all(others.map(live))
  })
})

describe('the restarted demo', () => {
  it('continues its generated history, which passes verification', async () => {
    const { storedRevision } = await getFromDemo('')
    await until('a new revision', async () => (await getFromDemo('')).storedRevision !== storedRevision)
    const { epochs, gaps, firstTime } = await getFromDemo('')
    expect([epochs.length, gaps]).toEqual([1, []])
    expect(Date.now() - Date.parse(firstTime)).toBeGreaterThan(3_600_000)
    expect(await getFromDemo('/verify')).toMatchObject({ ok: true })
  })
})
