// @module-tag etcd
// @module-tag kubernetes
// @module-tag browser

import { exec } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Browser, Locator } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { freePorts } from '../support/network/freePorts'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

let plane: ControlPlane
let product: Product
let browser: Browser
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false })
  await plane.kubectl(['create', 'configmap', 'pool', '--from-literal=size=10'])
  await plane.kubectl(['create', 'serviceaccount', 'default'])
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    {
      name: 'unscraped',
      endpoints: plane.etcd.endpoints,
      tls: { caFile: plane.etcd.certificates.caFile },
      metricsUrls: [`http://127.0.0.1:${(await freePorts(1))[0]}`],
    },
    { name: 'kube', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  writeFileSync(config, JSON.stringify({ clusters }))
  product = await startProduct({ ETCDSCOPE_CONFIG: config })
  for (const { name } of clusters) await until('a live recording', async () => (await get(name)).state === 'live')
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await plane?.stop()
})

async function open(screen: string) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 720 } })
  onTestFinished(() => context.close())
  return (await openTab(context, `${product.address}/c/${screen}`)).page
}

async function expectInWindow(within: Pick<Locator, 'getByRole'>, name: string | RegExp) {
  const { x, y, width, height } = await within.getByRole('button', { name, exact: true }).boundingBox()
  expect([x + width <= 1280, y >= 0, y + height <= 720], String(name)).toEqual([true, true, true])
}

it('shows the first read as one row that opens, and a later edit as its own row', async () => {
  await plane.kubectl(['patch', 'cm/pool', '-p', '{"data":{"size":"11"}}'])
  const page = await open('kube/overview')
  await page.mouse.wheel(0, 2_000)
  const rows = page.locator('.lately tbody tr')
  await expect
    .poll(() => rows.filter({ hasText: 'pool' }).allInnerTexts())
    .toEqual([expect.stringContaining('10 → 11')])
  await rows.filter({ hasText: 'First read' }).waitFor()
  expect(await rows.filter({ hasText: /no previous version|ClusterRole/ }).count()).toBe(0)
  const history = await open('kube/history?resource=clusterroles')
  const names = (await plane.kubectl(['get', 'clusterroles', '-o', 'name'])).trim().split('\n')
  await history.getByText(`${names.length} keys`, { exact: true }).click()
  await history
    .getByText(/^system:controller:/)
    .first()
    .waitFor()
})

it('keeps the buttons of a change and its long rollback in the window, and says when a patch is better', async () => {
  const data = Object.fromEntries(Array.from({ length: 60 }, (_, at) => [`key${at}`, 'on']))
  await plane.kubectl(['create', 'configmap', 'long', '--from-literal=a=b'])
  await plane.kubectl(['create', 'deployment', 'web', '--image=web:1'])
  await plane.kubectl(['set', 'env', 'deployment/web', '--from=configmap/long'])
  await plane.kubectl(['patch', 'cm/long', '-p', JSON.stringify({ data: { ...data, a: 'c' } })])
  const { revision } = await until('the edit', async () => (await get('kube/changes?name=long&op=update')).items[0])
  const page = await open(`kube/history?at=${revision}`)
  await page
    .getByRole('complementary', { name: /^Selected change/ })
    .getByText(/key1/)
    .last()
    .waitFor()
  await expectInWindow(page, 'Roll back…')
  await page.getByRole('button', { name: 'Roll back…' }).click()
  for (const name of ['Copy the restart command', 'Download the manifest', 'Copy command'])
    await expectInWindow(page, name)
  expect(await page.getByText(/^Undo only revision/).count()).toBe(0)

  // This patch is too long for a command, so the rollback is applied from its file.
  await plane.kubectl(['patch', 'cm/long', '-p', JSON.stringify({ data: { a: 'd'.repeat(20_000) } })])
  const large = await until('the large edit', async () =>
    (await get('kube/changes?name=long&op=update')).items.find((change) => change.revision !== revision),
  )
  const next = await open(`kube/history?at=${large.revision}`)
  await next.getByRole('button', { name: 'Roll back…' }).click()
  for (const name of ['Download', 'Copy command']) await expectInWindow(next, name)
  await next.getByText(/use a patch instead$/).click()
  await next.getByRole('button', { name: 'Download the patch' }).waitFor()
})

it.each([
  ['alerts/channels', 'New channel'],
  ['alerts/silences', 'New silence'],
  ['alerts/rules/new', 'Add a channel'],
  ['alerts/rules/etcdUnexplainedLeaderChurn', 'Add a channel'],
])('keeps the main button of the form on %s in the window', async (screen, name) => {
  const page = await open(`kube/${screen}`)
  await page.getByRole('button', { name }).first().click()
  await expectInWindow(page.locator('.side-panel .panel-foot'), /^(Create|Silence|Save)/)
})

it.each([
  ['settings/people?new=user', 'Create'],
  ['settings/people?new=token', 'Create'],
  ['settings/connect', 'Test connection'],
  ['record', 'Verify'],
  ['alerts/rules/new', 'Save rule'],
])('has the main button of %s in the window', async (screen, name) => {
  await expectInWindow(await open(`direct/${screen}`), name)
})

it('keeps Save rule in the window while the last field is edited, without covering it', async () => {
  const page = await open('direct/alerts/rules/etcdUnexplainedLeaderChurn')
  const field = page.getByLabel('Additional labels')
  await field.fill('team=platform')
  await expectInWindow(page, 'Save rule')
  const { y, height } = await field.boundingBox()
  expect(y + height).toBeLessThanOrEqual((await page.locator('.form-bar').boundingBox()).y)
})

it('keeps Apply of the time picker in the window, and selects the previous month', async () => {
  const page = await open('direct/history')
  await page.locator('.range-btn').click()
  await expectInWindow(page, 'Apply')
  await page.getByRole('button', { name: 'Previous month' }).click()
  await page.locator('.range-btn').getByText('Previous month').first().waitFor()
  expect(new URL(page.url()).searchParams.get('range')).toMatch(/^\d{4}-.+\.\.\d{4}-/)
})

it('lists the object that a search names above more Events than a page holds', async () => {
  await plane.kubectl(['create', 'configmap', 'buried', '--from-literal=a=b'])
  const items = Array.from({ length: 120 }, (_, at) => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: `buried.${at}`, namespace: 'default' },
    involvedObject: { kind: 'ConfigMap', namespace: 'default', name: 'buried' },
    reason: 'Failed',
  }))
  const file = path.join(plane.etcd.folder, 'events.json')
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await plane.kubectl(['create', '-f', file])
  for (const count of [2, 3]) await plane.kubectl(['patch', 'event/buried.119', '-p', JSON.stringify({ count })])
  const page = await open('direct/history?q=buried')
  await expect
    .poll(async () => (await page.getByRole('row').allInnerTexts()).slice(1, 5))
    .toEqual([
      'Newest edits of buried',
      expect.stringMatching(/ConfigMap buried/),
      'Other matches, newest first',
      expect.stringMatching(/Event buried\.119.*3 writes/s),
    ])
})

it('asks only for a name and a channel after Alert on this', async () => {
  const page = await open('kube/history?resource=cm')
  await page.getByRole('link', { name: 'Alert on this' }).click()
  await page.getByText(/^Would (not )?have fired/).waitFor()
  expect(await page.getByRole('main').locator('input, select, textarea, [role=combobox]').count()).toBe(1)
  for (const name of ['Add a channel', 'Save rule']) await expectInWindow(page, name)
  await page.getByRole('textbox', { name: 'Name' }).fill('Settings')
  await page.getByRole('button', { name: 'Save rule' }).click()
  await page.waitForURL(/rules\/rule-/)
})

it('says that leader changes are not recorded only for the connection that lacks them', async () => {
  const blind = await open('kube/alerts/rules/etcdUnexplainedLeaderChurn')
  await blind.getByText('The members and leader changes of this cluster are not recorded.').waitFor()
  expect(await blind.getByText(/^Would not have fired/).count()).toBe(0)
  await (await open('direct/alerts/rules/etcdUnexplainedLeaderChurn')).getByText(/^Would not have fired/).waitFor()
  const missingIn = async (cluster: string) => {
    const { items } = await (await fetch(`${product.address}/api/v1/alert-rules?cluster=${cluster}`)).json()
    return items.filter(({ missingInput }) => missingInput).map(({ name }) => name)
  }
  expect(await missingIn('kube')).toEqual(expect.arrayContaining(['etcdNoLeader', 'etcdHighFsyncDurations']))
  expect(await missingIn('unscraped')).toContain('etcdHighFsyncDurations')
  expect(await missingIn('unscraped')).not.toContain('etcdUnexplainedLeaderChurn')
  expect(await missingIn('kube')).not.toContain('WorkloadRolloutFailed')
  expect((await missingIn('direct')).filter((name) => name.startsWith('etcd')).sort()).toEqual([
    'etcdBackupCheckFailed',
    'etcdBackupDataTooOld',
  ])
  expect(await missingIn('kube')).toContain('etcdBackupTooOld')
})

it('offers a command for the log of a crashing Pod, which kubectl accepts', async () => {
  await plane.kubectl(['run', 'crash', '--image=crash:1'])
  const now = new Date().toISOString().replace(/\.\d+/, '')
  const container = {
    name: 'crash',
    image: 'crash:1',
    imageID: '',
    ready: false,
    restartCount: 5,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, reason: 'Error', startedAt: now, finishedAt: now } },
  }
  await plane.kubectl([
    'patch',
    'pod/crash',
    '--subresource=status',
    '-p',
    JSON.stringify({ status: { phase: 'Running', containerStatuses: [container] } }),
  ])
  await until('the Pod', async () =>
    (await get('kube/workloads?health=Degraded')).items.some(({ name }) => name === 'crash'),
  )
  const page = await open('kube/workloads/Pod/default/crash')
  const command = await page.getByText(/^kubectl --context test logs /).innerText()
  const env = { KUBECONFIG: plane.kubeconfig, HOME: plane.etcd.folder, PATH: path.dirname(program('kubectl')) }
  // The Pod has no Node, so its log is empty.
  expect(await promisify(exec)(command, { env })).toMatchObject({ stdout: '', stderr: '' })
  await plane.kubectl(['delete', 'pod/crash'])
  await expect(promisify(exec)(command, { env })).rejects.toThrow('"crash" not found')
})
