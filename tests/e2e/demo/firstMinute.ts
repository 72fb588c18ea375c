import { Etcd3 } from 'etcd3'
import { expect, it, onTestFinished } from 'vitest'
import { openReader } from '@/lib/store'
import { expectChartsInWindow, laptop } from '../../support/browser/overviewLayout'
import { navigate } from '../../support/browser/sharedTab'
import { until } from '../../support/until'
import { getFromDemo, newPage, openPage, product, showPage } from './fixture'

/** What a new user sees right after the start, while the demo is the only cluster. */

it('shows a starting state, and then the history without a reload', async () => {
  // The test supplies the `starting` response itself, because the demo may be ready before a slow browser sends its
  // first request.
  const starting = { items: [], nextCursor: null, demoStarting: true, demoStep: 'members' }
  const list = await (await fetch(`${product.address}/api/v1/clusters`)).json()
  expect(list).toEqual(
    list.items.length === 0
      ? { ...starting, demoStep: expect.any(String) }
      : { items: [expect.objectContaining({ state: 'live' })], nextCursor: null },
  )
  const workloads = await newPage()
  await workloads.route('**/api/v1/clusters', (route) => route.fulfill({ json: starting }))
  await workloads.goto(`${product.address}/c/demo/workloads?range=5m&kind=Deployment`)
  await workloads.getByText('Starting the demo… Step 4 of 7').waitFor()
  expect(await workloads.locator('[aria-current="step"]').innerText()).toMatch(/metrics and logs/)
  await workloads.unroute('**/api/v1/clusters')
  await workloads.getByRole('heading', { name: /\d workloads .*converged/ }).waitFor({ timeout: 280_000 })

  const { firstTime, epochs, gaps } = await getFromDemo('')
  expect(Date.now() - Date.parse(firstTime)).toBeGreaterThan(3_600_000)
  expect([epochs.length, gaps]).toEqual([1, []])
})

it('generates the file descriptor limit that the real members have', async () => {
  const { items: members } = await getFromDemo('/members')
  // The demo restarts a member from time to time.
  const metrics = await Promise.any(
    members.map(async ({ clientUrls }) => (await fetch(`${clientUrls[0]}/metrics`)).text()),
  )
  const [, live] = /^process_max_fds (.*)$/m.exec(metrics)
  const reader = await openReader({ databaseUrl: product.databaseUrl })
  onTestFinished(() => reader.close())
  const query = { metrics: ['process_max_fds'], afterMs: Date.now() - 3_600_000, toMs: Date.now() }
  const samples = (await reader.samples(await reader.cluster('demo'), query)).flatMap((series) => series.samples)
  expect(Math.min(...samples.map(({ atMs }) => atMs))).toBeLessThan(Date.now() - 3_000_000)
  expect(new Set(samples.map(({ value }) => value))).toEqual(new Set([Number(live)]))
})

it('labels the data as generated, and summarizes the most severe problem', async () => {
  const { page, errors } = await showPage('/')
  await page
    .getByRole('complementary', { name: 'Demo' })
    .getByText(/is generated/)
    .waitFor()
  await page.getByText(/^\d+ unplanned.* in this range/).waitFor()
  await page.locator('.problems').getByText('Deployment shop/checkout').waitFor()
  const lanes = page.getByRole('group', { name: 'Workloads that differ from their desired state' })
  await lanes
    .getByRole('img', { name: /^shop\/checkout: Degraded/ })
    .last()
    .waitFor()
  expect(errors).toEqual([])
})

it('fits the three charts of the overview into a laptop, and opens the diff of a marked edit', async () => {
  const { page, errors } = await openPage('/c/demo/overview', { size: laptop })
  await page.getByRole('link', { name: /^Leader demo-\d since \d/ }).waitFor()
  await page.getByText(/^Most written in this range: \S+, \d+%/).waitFor()
  await expectChartsInWindow(page, { problems: 1, workloadLanes: 3 })

  const { items } = await getFromDemo('/changes?prefix=/registry/configmaps/shop/checkout-config&op=update&order=desc')
  const { at, revision } = items.find(({ summary }) => summary.includes('PAYMENTS_URL removed'))
  const range = [-5000, 5000].map((ms) => new Date(Date.parse(at) + ms).toISOString()).join('..')
  await page.goto(`${product.address}/c/demo/overview?range=${range}`)
  // A job's result can have the same time, and the mark is then a menu.
  const edit = page.getByRole('link', { name: /^Edit at .*shop\/checkout-config/ })
  const menus = page.getByRole('group', { name: 'Edits' }).getByRole('button', { name: /^\d+ edits from/ })
  await edit.or(menus).first().waitFor()
  if (await edit.isVisible()) await edit.click()
  else {
    await menus.first().click()
    await page.getByRole('menuitem', { name: /shop\/checkout-config/ }).click()
  }
  await page.waitForURL((url) => url.searchParams.get('to') === revision)
  await page.locator('.diff').getByText('PAYMENT_URL').first().waitFor()
  expect(errors).toEqual([])
})

it('leads a root cause with its change, and links only the object', async () => {
  const { page } = await showPage('/c/demo/overview')
  const cause = page.locator('.problems-cause').filter({ hasText: 'checkout-config' })
  // The first search for problems can end before the collector has matched the audit log. A later one finds the author.
  await expect.poll(() => cause.innerText()).toMatch(/^Root cause: key PAYMENTS_URL removed.*by ben@shop\.example$/s)
  expect(await cause.getByRole('link').allInnerTexts()).toEqual(['ConfigMap shop/checkout-config'])
})

it('fills every row of Metrics at any width', async () => {
  const { page } = await openPage('/c/demo/metrics')
  await page.locator('.metric-card').first().waitFor()
  for (const width of [360, 1100, 1440, 1920, 2560]) {
    await page.setViewportSize({ width, height: 300 })
    const beforeEmptySpace = await page.locator('.metric-card').evaluateAll((cards) =>
      cards.flatMap((card) => {
        const { top, right } = card.getBoundingClientRect()
        const endsRow = card.nextElementSibling?.getBoundingClientRect().top !== top
        return endsRow && card.parentElement.getBoundingClientRect().right - right > 1 ? card.textContent : []
      }),
    )
    expect(beforeEmptySpace, `at ${width} px`).toEqual([])
  }
})

it('opens an incident from the timeline with the keyboard, and says if the timeline is truncated', async () => {
  const { page, errors } = await openPage('/c/demo/incidents')
  const timeline = page.getByRole('group', { name: 'Incidents by cause' })
  const bar = timeline
    .getByRole('list', { name: /^Slow disk \(suspected\): \d+ incident/ })
    .getByRole('link', { name: /^Suspected: slow disk on demo-1/ })
  await bar.first().press('Enter')
  await page.getByText('iostat').first().waitFor()

  const list = await getFromDemo('/incidents?from=-20m&to=-5m')
  const truncated = {
    ...list,
    truncated: true,
    caveats: [{ kind: 'limit', from: null, to: list.items.at(-1).from, text: 'Cut.' }],
  }
  await page.route('**/api/v1/clusters/demo/incidents?*', (route) => route.fulfill({ json: truncated }))
  await page.goto(`${product.address}/c/demo/incidents`)
  await timeline.getByRole('img', { name: /^Earlier incidents are not shown/ }).waitFor()
  expect(await timeline.getByRole('link').count()).toBe(list.items.length)
  expect(errors).toEqual([])
})

it('opens Incidents on the time before a restore, although the history of the new epoch is short', async () => {
  const { page } = await openPage('/c/demo/incidents')
  await page.route(/\/api\/v1\/clusters(\?|$)/, async (route) => {
    const list = await (await route.fetch()).json()
    for (const cluster of list.items) {
      cluster.firstTime = new Date().toISOString()
      cluster.epochs[0].startedAt = new Date(Date.now() - 86_400_000).toISOString()
    }
    await route.fulfill({ json: list })
  })
  await page.goto('about:blank')
  const [request] = await Promise.all([
    // The sidebar asks for the last minute, and does so first if the screen loads slowly.
    page.waitForRequest(/\/api\/v1\/clusters\/demo\/incidents\?(?!from=-1m&)/),
    page.goto(`${product.address}/c/demo/incidents`),
  ])
  expect(new URL(request.url()).searchParams.get('from')).toBe('-6h')
})

it('answers why the leader changed, what broke a workload, and who changed its ConfigMap', async () => {
  const { page, errors } = await showPage('/c/demo/members')
  const main = page.getByRole('main')
  await main.getByRole('row').filter({ hasText: 'Slow WAL fsync' }).first().click()
  await page.getByRole('link', { name: 'Open leader change' }).click()
  await main.getByText(/Likely cause: Slow WAL fsync\. The disk of demo-1 is slow/).waitFor()
  // The legend must show the high latency at the leader change, although the disk recovers by the end of the range.
  await main
    .getByRole('button', { name: /^demo-1 (\d{3} ms|[\d.]+ s)$/ })
    .first()
    .waitFor()
  await until('the charts', async () => (await main.getByRole('status', { name: 'Loading' }).count()) === 0)
  expect((await main.locator('.legend-item').allInnerTexts()).join()).not.toMatch(/no data|–/i)
  expect(await main.innerText()).not.toMatch(/no data|No change in this range/i)

  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Workloads' }).click()
  await main
    .getByRole('grid', { name: 'Workloads' })
    .getByRole('link', { name: /checkout/ })
    .click()
  const cause = main.getByRole('region', { name: 'Cause' })
  await cause.getByText(/has no key PAYMENTS_URL/).waitFor()
  await cause.getByText(/key PAYMENTS_URL removed, key app\.yaml/).waitFor()
  await cause.getByRole('link', { name: 'ConfigMap shop/checkout-config' }).click()
  await page.waitForURL(/history/)
  await main
    .getByText(/ben@shop\.example/)
    .first()
    .waitFor()
  await main.getByText('PAYMENT_URL').first().waitFor()
  expect(errors).toEqual([])
})

/**
 * Returns the texts of a screen's empty and error states, or null while it is loading. Both are read in one browser
 * task, because a chart that becomes visible starts to load a frame after the rest of the screen.
 */
function settledStates(main: HTMLElement): string[] | null {
  const isVisible = (element: Element) => element.getBoundingClientRect().top < window.innerHeight
  const hasUnmountedChart = [...main.querySelectorAll('.metric-chart:empty')].some(isVisible)
  if (hasUnmountedChart || main.querySelector('[aria-label="Loading"]') !== null) return null
  return [...main.querySelectorAll<HTMLElement>('.state')].map((state) => state.innerText)
}

it('has data in every panel of every screen', async () => {
  const [incident] = (await getFromDemo('/incidents?from=-20m&to=-5m')).items
  const [change] = (await getFromDemo('/leader-changes?from=-20m&to=-5m')).items
  const screens = {
    overview: 'Recent configuration changes',
    incidents: 'slow disk on demo-1',
    [`incidents/${incident.id}`]: 'What changed in the metrics',
    members: 'Peer round trip',
    [`members/incidents/${change.term}`]: 'Likely causes',
    'members/leases': 'kube-scheduler',
    'members/log': 'Expensive requests',
    metrics: 'File descriptors',
    revisions: '/app/config/search.json',
    workloads: 'checkout',
    'workloads/releases': 'postgres',
    'workloads/drift': 'Hand edits in effect',
    'workloads/configuration': 'checkout-config',
    'workloads/Deployment/shop/checkout': 'Root cause',
    history: 'checkout',
    'history/object?key=/registry/configmaps/shop/checkout-config': 'Within a minute',
    'history/requests': 'pod-exporter',
    keys: 'registry',
    compare: 'differ',
    alerts: 'Rollout failed',
    // Without the filter, alerts from the running etcd can push the older RBACWidened alert out of the rendered rows.
    'alerts/history?rule=RBACWidened': 'fired in this range',
  }
  // The page is tall, because charts load only when they are visible.
  const { page, errors } = await openPage('/c/demo/overview', { size: { width: 1440, height: 4_000 } })
  const main = page.getByRole('main')
  // The application ignores `navigate` until it has rendered its first screen.
  await main.locator('.key-figure').first().waitFor()
  const empty: string[] = []
  for (const [path, text] of Object.entries(screens)) {
    await navigate(page, '/between-screens')
    await main.waitFor({ state: 'detached' })
    await navigate(page, `/c/demo/${path}`)
    // A hidden option of a menu can contain the same text.
    await main.getByText(text).locator('visible=true').first().waitFor()
    for (const toggle of await main.locator('.panel-toggle').all()) await toggle.click()
    const states = await until(`${path} to load`, () => main.evaluate(settledStates))
    empty.push(...states.map((state) => `${path}: ${state}`))
  }
  expect(empty).toEqual([])
  expect(errors).toEqual([])
})

it('opens an incident with its next step and timeline in a small window, and folds the other panels', async () => {
  const [{ id }] = (await getFromDemo('/incidents?from=-20m&to=-5m')).items
  const { page } = await openPage(`/c/demo/incidents/${id}`, { size: { width: 1280, height: 720 } })
  const { y, height } = await page.getByRole('group', { name: 'Role of each member over time' }).boundingBox()
  expect(y + height).toBeLessThan(720)
  expect((await page.getByText('Advice at the time:').first().boundingBox()).y).toBeLessThan(y)
  const titles = page.locator('.panel:has(> [class^=panel-body]) h2')
  expect(await titles.allInnerTexts()).toEqual(['Likely cause', 'Observed', 'Timeline'])
  await page.getByRole('button', { name: 'Log lines' }).click()
  await page.getByRole('region', { name: 'Log lines' }).getByRole('row').nth(1).waitFor()
})

it('saves a corrected cause, and shows it in the list of incidents', async () => {
  const [{ id }] = (await getFromDemo('/incidents?from=-1h&to=-5m')).items
  const { page, errors } = await openPage(`/c/demo/incidents/${id}`)
  await page.getByRole('button', { name: 'Notes' }).click()
  await page.getByRole('button', { name: 'Correct the cause' }).click()
  await page.getByRole('textbox', { name: 'Cause' }).fill('A <b>RAID</b> rebuild')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('button', { name: 'Add a note' }).waitFor()
  await page.getByRole('link', { name: 'All incidents' }).click()
  await page.locator('.incident-rows').getByText('corrected the cause: A <b>RAID</b> rebuild').waitFor()
  expect(errors).toEqual([])
})

it('shows a rollout converging live', async () => {
  // The test writes a rollout itself, because a slow machine could miss the rollouts that the demo generates.
  const { items: members } = await getFromDemo('/members')
  const etcd = new Etcd3({ hosts: members.flatMap(({ clientUrls }) => clientUrls) })
  const key = '/registry/deployments/live/banner'
  onTestFinished(() =>
    etcd
      .delete()
      .key(key)
      .exec()
      .finally(() => etcd.close()),
  )
  const write = (generation: number, updatedReplicas: number) => {
    const template = { spec: { containers: [{ name: 'app', image: `banner:${generation}` }] } }
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace: 'live', name: 'banner', uid: 'banner', generation },
      spec: { replicas: 2, template },
      status: {
        conditions: [{ type: 'Available', status: 'True' }],
        observedGeneration: generation,
        replicas: 2,
        readyReplicas: 2,
        availableReplicas: 2,
        updatedReplicas,
      },
    }
    return etcd.put(key).value(JSON.stringify(deployment)).exec()
  }
  const { page, errors } = await showPage('/c/demo/workloads?range=5m&kind=Deployment')
  const row = (health: string) => page.getByRole('row').filter({ hasText: 'banner' }).filter({ hasText: health })
  await write(1, 2)
  await row('Healthy').waitFor()
  await write(2, 1)
  await row('Progressing').waitFor()
  await write(2, 2)
  await row('Healthy').getByRole('link').click()
  await page.getByRole('heading', { name: /^Healthy for .*: 2 of 2 available/ }).waitFor()
  await page.getByRole('grid', { name: 'Rollouts, newest first' }).getByText('converged').first().waitFor()
  expect(errors).toEqual([])
})
