// @module-tag browser
// @module-tag etcd
// @module-tag haproxy
// @module-tag helm
// @module-tag kubernetes

import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import type { BrowserContext, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { entriesOf } from '@/lib/format/changeEntries'
import { type HttpReceiver, startHttpReceiver } from '../support/alerts/httpReceiver'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { type ImperfectControlPlane, startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/**
 * Ben edits one object while Ada installs a chart and an operator rewrites a timestamp of the same object. `direct` and
 * `kube` have the audit log, and `bare` has none.
 */

const [ada, ben, operator] = ['ada@shop.example', 'ben@shop.example', 'system:serviceaccount:ops:tide']
const [objects, rewrites] = [40, 400]
const size = { width: 1440, height: 900 }
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-noise-'))
const file = (name: string) => path.join(folder, name)
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true })]

let plane: ImperfectControlPlane
let product: Product
let receiver: HttpReceiver
let context: BrowserContext
let agent: Agent
let config: { clusters: object[]; alerts: object }
let synced = 0

const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
const open = (screen: string) => openTab(context, `${product.address}/c/${screen}`, { size })
const bottomOf = async (locator: Locator) => locator.boundingBox().then((box) => box && box.y + box.height)
const as = (user: string, ...args: string[]) => plane.kubectl([`--token=token-of-${user}`, '-n', 'shop', ...args])
const run = (command: string, args: string[]) =>
  promisify(execFile)(command, args, {
    cwd: folder,
    env: {
      HOME: folder,
      KUBECONFIG: plane.kubeconfig,
      PATH: `${path.dirname(program('kubectl'))}:${process.env.PATH}`,
    },
  })
const helm = (...args: string[]) => run(program('helm'), [...args, '-n', 'shop', `--kube-token=token-of-${ada}`])

async function rewrite(times: number, user = operator) {
  const url = `${plane.address}/api/v1/namespaces/shop/configmaps/prices?fieldManager=tide-operator`
  const headers = { authorization: `Bearer token-of-${user}`, 'content-type': 'application/merge-patch+json' }
  for (let at = 0; at < times; at++) {
    const status = await new Promise((resolve, reject) => {
      request(url, { method: 'PATCH', agent, headers }, (response) => resolve(response.resume().statusCode))
        .on('error', reject)
        .end(JSON.stringify({ data: { lastSync: `${++synced}` } }))
    })
    expect(status).toBe(200)
  }
}

function writeChart() {
  mkdirSync(file('chart/templates'), { recursive: true })
  writeFileSync(file('chart/Chart.yaml'), '{ apiVersion: v2, name: search, version: 1.0.0 }')
  for (let at = 0; at <= objects; at++) {
    const metadata =
      at < objects ? { name: `search-${at}` } : { name: 'hook', annotations: { 'helm.sh/hook': 'pre-upgrade' } }
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { version: 'v{{ .Release.Revision }}' } }
    writeFileSync(file(`chart/templates/${at}.yaml`), JSON.stringify(object))
  }
}

beforeAll(async () => {
  const manual = readFileSync(new URL('../../docs/operations/audit-log.md', import.meta.url), 'utf8')
  writeFileSync(file('policy.yaml'), /^ {4}apiVersion: audit.*?\n\n/ms.exec(manual)[0].replace(/^ {4}/gm, ''))
  writeFileSync(file('audit.log'), '')
  writeChart()
  const apiserverFlags = [`--audit-policy-file=${file('policy.yaml')}`, `--audit-log-path=${file('audit.log')}`]
  // With an undecryptable Secret, each run of Helm takes minutes.
  plane = await startImperfectControlPlane({
    broken: ['deadWebhook', 'unusualNames'],
    users: [ada, ben, operator],
    apiserverFlags,
  })
  cleanups.push(() => plane.stop())
  agent = new Agent({ ca: plane.etcd.certificates.ca, keepAlive: true })
  cleanups.push(() => agent.destroy())
  receiver = await startHttpReceiver(undefined, (stop) => cleanups.push(stop))
  await as(operator, 'create', 'namespace', 'shop')
  await as(operator, 'create', 'configmap', 'prices', '--from-literal=apple=10', '--from-literal=lastSync=0')

  const audit = { logFile: file('audit.log') }
  const etcd = { endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } }
  const where = { people: true, namespaces: ['shop'], significances: ['spec', 'metadata', 'status'] }
  const measure = { kind: 'changes', where, by: ['resource', 'namespace', 'name', 'revision'], window: '5m' }
  config = {
    clusters: [
      { name: 'direct', ...etcd, audit },
      { name: 'kube', kubernetes: { kubeconfig: await documentedAccount(plane) }, audit },
      { name: 'bare', ...etcd },
    ],
    alerts: {
      allowTargets: ['127.0.0.1'],
      channels: [{ name: 'hook', target: { kind: 'webhook', url: receiver.url } }],
      rules: [
        {
          name: 'People',
          clusters: ['kube'],
          measure,
          comparison: '>',
          thresholds: [{ severity: 'warning', value: 0 }],
        },
      ],
    },
  }
  writeFileSync(file('etcdscope.yaml'), JSON.stringify(config))
  product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  cleanups.push(() => product.dispose())
  for (const { name } of config.clusters)
    await until(`${name} to be live`, async () => (await get(name)).state === 'live')
  const browser = await launchBrowser()
  cleanups.push(() => browser.close())
  context = await browser.newContext({ timezoneId: 'UTC' })

  await rewrite(50)
  // The operator waits for the edit, because concurrent requests for one object can leave its author uncertain.
  const edit = as(ben, 'patch', 'configmap', 'prices', '-p', '{"data":{"apple":"99"}}')
  await Promise.all([
    helm('install', 'search', './chart', '--disable-openapi-validation'),
    edit.then(() => rewrite(rewrites - 100)),
  ])
  await rewrite(50)
  for (const cluster of ['direct', 'kube'])
    await until('the authors', async () => {
      const { items } = await get(`${cluster}/changes?namespace=shop&limit=${rewrites + objects + 3}`)
      return items.every(({ by }) => by) && items[0].summary.includes(`${rewrites}`)
    })
}, 400_000)
afterAll(async () => {
  for (const step of cleanups.reverse()) await step()
})

/** The overview starts with its charts, where an edit is a mark. Edits that are close together share a mark with a menu. */
async function bottomOfMark(page: Page, name: RegExp) {
  const marks = page.getByRole('group', { name: 'Edits' })
  const link = marks.getByRole('link', { name })
  if (await link.isVisible()) return bottomOf(link)
  const menu = page.getByRole('menu')
  // Marks merge and disappear when the range grows. The caller then starts again.
  const briefly = { timeout: 3_000 }
  for (const shared of await marks.getByRole('button').all()) {
    await shared.click(briefly)
    await menu.waitFor(briefly)
    const hasEdit = await page.getByRole('menuitem', { name }).isVisible()
    await page.keyboard.press('Escape')
    // A closed menu stays until its opening animation has ended.
    await menu.waitFor({ ...briefly, state: 'detached' })
    if (hasEdit) return bottomOf(shared)
  }
  return null
}

it.each(['direct', 'kube', 'bare'])('shows the edit on the overview and on History of %s', async (cluster) => {
  for (const [screen, selector] of [
    [cluster, '.lately tbody tr'],
    [`${cluster}/history`, '.history-log .dt-row'],
  ]) {
    const { page, errors } = await open(screen)
    const row = (hasText: string | RegExp) => page.locator(selector, { hasText })
    await row('400 rewrites').waitFor()
    const edit = row(/apple.*10 → 99/)
    const author = cluster === 'bare' ? 'kubectl-patch' : ben
    expect(await edit.innerText()).toContain(author)
    const bottom = () =>
      screen === cluster ? bottomOfMark(page, new RegExp(`shop/prices, by ${author}`)) : bottomOf(edit)
    // The default range of a young history grows every 30 seconds, and the list then loads its older pages again.
    await expect.poll(bottom).toBeLessThan(size.height)
    await expect
      .poll(() => row(/search/).allInnerTexts())
      .toEqual([expect.stringMatching(/Helm install of search.*42 changes/s)])
    expect(errors).toEqual([])
  }
})

it('shows the edit again in another range, also after an older page has failed to load', async () => {
  const { page } = await open('direct/history?range=1h')
  const edit = page.locator('.history-log .dt-row', { hasText: /apple.*10 → 99/ })
  const olderPageOf = (duration: string) => (url: URL) =>
    url.searchParams.has('cursor') && url.searchParams.get('from') === `-${duration}`
  async function choose(label: string, duration: string) {
    const olderPage = page.waitForRequest((one) => olderPageOf(duration)(new URL(one.url())))
    await page.locator('.range-btn').click()
    await page.getByRole('button', { name: label }).click()
    await olderPage
  }
  await edit.waitFor()
  await page.route(olderPageOf('6h'), (route) => route.abort())
  await choose('Last 6 hours', '6h')
  await page.getByText('older ones could not be loaded').waitFor()
  expect(await edit.count()).toBe(0)
  await choose('Last 24 hours', '24h')
  await expect.poll(() => edit.count()).toBe(1)
})

it('opens an operation from the overview, and shows whole authors beside the panel', async () => {
  const { page } = await open('direct')
  await page.locator('.lately').getByRole('link', { name: 'Helm install of search, revision 1' }).click()
  await page.getByRole('heading', { name: 'Helm install of search in' }).waitFor()
  await page.locator('.operation-change', { hasText: 'ConfigMap' }).first().waitFor()
  const revision = Number(page.url().match(/e\d+-(\d+)/)[1])
  await page.goto(page.url().replace(/\/operations\/.*/, `?at=${revision}`))
  const members = page.locator('.dt-row:has(.group-member)')
  await members.filter({ hasText: 'ConfigMap' }).first().waitFor()
  const author = members.first().locator('[data-label=Author]')
  expect(await author.evaluate((cell) => [cell.textContent, cell.scrollWidth <= cell.clientWidth])).toEqual([ada, true])
  await page.getByRole('img', { name: 'expanded' }).click()
  await expect.poll(() => members.count()).toBe(0)
})

it('names the edit in the text of a message without waiting for the group interval, and Helm as one entry', async () => {
  const messages = () =>
    receiver.requests.map(({ body }) => JSON.parse(body)).filter(({ alerts }) => alerts[0].annotations.change_id)
  const changeIds = () =>
    new Set(messages().flatMap(({ alerts }) => alerts.map(({ annotations }) => annotations.change_id)))
  // Helm also writes its Secret twice.
  await expect.poll(() => changeIds().size).toBe(objects + 3)
  const text = messages()
    .map(({ title, text }) => `${title}\n${text}`)
    .join('\n')
  expect(text).toMatch(/ben@shop\.example.*prices.*10 → 99/)
  expect(text).toContain('Helm install of search')
  expect(text).toContain(ada)
  expect(text).not.toContain('lastSync')
})

it('lists the install with its Secret as one notice, which is no trouble', async () => {
  const { page, errors } = await open('kube/alerts/history?rule=People')
  await expect
    .poll(() => page.locator('.dt-row a').allInnerTexts())
    .toEqual(
      expect.arrayContaining([
        `${ada} made ${objects + 2} changes: Helm install of search, revision 1`,
        expect.stringContaining(`${ben} changed ConfigMap shop/prices`),
      ]),
    )
  await page.getByText('0 alerts and 2 notices').waitFor()
  expect(errors).toEqual([])
})

it('makes one entry of each further run of Helm', async () => {
  await helm('upgrade', 'search', './chart', '--disable-openapi-validation')
  await helm('rollback', 'search', '1', '--history-max=2')
  await helm('uninstall', 'search')
  for (const cluster of ['direct', 'bare']) {
    const titles = async () => {
      const { items } = await get(`${cluster}/changes?namespace=shop&grouping=true&limit=200`)
      return entriesOf(items)
        .slice(0, 4)
        .map(({ kind, change }) => change.grouping?.operation?.title ?? kind)
    }
    await expect
      .poll(titles)
      .toEqual([
        'Helm uninstall of search, revision 3',
        'Helm rollback of search, revision 3',
        'Helm upgrade of search, revision 2',
        'rewrites',
      ])
  }
})

it('applies the lines of the folded row to later writes, but not to those of a person', async () => {
  const { page } = await open('direct/history')
  await page.getByText('400 rewrites').click()
  const lines = parse(await page.locator('.rewrites-note pre').innerText())
  const clusters = config.clusters.map((cluster) => ({ ...cluster, ...lines }))
  writeFileSync(file('etcdscope.yaml'), JSON.stringify({ ...config, clusters }))
  const newest = async (cluster: string, filter = '') =>
    (await get(`${cluster}/changes?name=prices&grouping=true&limit=1${filter}`)).items[0]
  await until('the setting to apply', async () => {
    await rewrite(1)
    return (
      (await newest('bare')).significance === 'heartbeat' &&
      (await newest('kube')).grouping?.rewrite?.heartbeat === 'named'
    )
  })
  await rewrite(1, ada)
  await expect.poll(async () => (await newest('kube', '&people=true&significance=spec')).by?.user).toBe(ada)
})

it('undoes the edit from its panel, and keeps what the operator has written since', async () => {
  const { page } = await open('kube/history')
  await page.locator('.dt-row', { hasText: /apple.*10 → 99/ }).click()
  await page
    .getByRole('complementary', { name: /^Selected change/ })
    .getByRole('button', { name: 'Roll back…' })
    .click()
  const dialog = page.getByRole('dialog', { name: 'Roll back' })
  await run('sh', ['-ec', await dialog.locator('.roll-back-steps > pre').innerText()])
  const { data } = JSON.parse(await as(ben, 'get', 'configmap', 'prices', '-o', 'json'))
  expect(data).toEqual({ apple: '10', lastSync: `${synced}` })
})
