// @module-tag etcd
// @module-tag browser

import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { Etcd3 } from 'etcd3'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { startProduct } from '../support/product/product'
import { until } from '../support/until'

/** An admin marks a prefix as not configuration from its row, and an author as automation. */

let etcd: EtcdCluster
let client: Etcd3
let browser: Browser
let page: Page

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  client = new Etcd3({ hosts: [...etcd.endpoints] })
  await client.put('/first').value('1')
  browser = await launchBrowser()
  page = await browser.newPage({ viewport: { width: 1280, height: 900 } })
})
afterAll(() => Promise.all([client?.close(), browser?.close(), etcd?.stop()]))

async function start(env: Record<string, string>) {
  const product = await startProduct(env)
  onTestFinished(product.dispose)
  async function call(route: string, body?: object) {
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const response = await fetch(`${product.address}/api/v1/${route}`, body && post)
    return { status: response.status, text: await response.text() }
  }
  const get = async (route: string) => JSON.parse((await call(route)).text)
  await until('the recording', async () => (await get('clusters/prod')).state === 'live')
  await client.put('/config/timeout').value(randomUUID())
  for (let at = 0; at < 30; at++) await client.put(`/jobs/results/${randomUUID()}`).value('done')
  await page.goto(`${product.address}/c/prod/history`)
  await page.getByText(/^30 keys created/).click()
  await page.getByRole('button', { name: 'Not configuration…' }).click()
  return { product, call, get, dialog: page.getByRole('dialog') }
}

const ruleAbout = (name: string, where: object) => ({
  name,
  measure: { kind: 'changes', where, windowMs: 60_000 },
  comparison: '>',
  thresholds: [{ severity: 'info', value: 0 }],
})

it('marks a prefix from its row, names the rules, keeps the export, and undoes the mark', async () => {
  const saved = `${etcd.folder}/clusters.yaml`
  writeFileSync(saved, JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }] }))
  const { product, call, get, dialog } = await start({ DATABASE_URL: `file:${etcd.folder}/etcdscope.db` })
  await page.keyboard.press('Escape')
  for (const rule of [
    ruleAbout('Hand edits', { people: true }),
    ruleAbout('Results', { people: true, prefix: '/jobs/results/' }),
    ruleAbout('Any write', {}),
  ])
    expect((await call('alert-rules', rule)).status).toBeLessThan(300)
  await page.goto(`${product.address}/c/prod/alerts/rules/new`)
  await page.getByRole('button', { name: /^Key edited/ }).click()
  await page.getByRole('button', { name: 'Save rule' }).click()
  await until('the rule', async () => (await call('alert-rules')).text.includes('Key edited'))
  await page.goto(`${product.address}/c/prod/history`)
  await page.getByText(/^30 keys created/).click()
  await page.getByRole('button', { name: 'Not configuration…' }).click()
  await dialog.getByText('Hand edits').waitFor()
  await dialog.getByText('Key edited').waitFor()
  expect(await dialog.innerText()).not.toMatch(/Results|Any write/)
  expect(await seriousFindings(page)).toEqual([])
  await dialog.getByRole('button', { name: 'Mark', exact: true }).click()
  await page.getByText('Marked as not configuration, and hidden: /jobs/results/').waitFor()
  await page.getByText('/config/timeout').first().waitFor()
  expect(await page.getByText(/keys created/).count()).toBe(0)
  expect((await call('clusters/prod/changes/export?people=true&to=now')).text).toContain('/jobs/results/')

  const mark = (kind: string, value: string) => call('clusters/prod/corrections', { kind, value })
  for (const prefix of ['/', '/reg', '/registry/roles/'])
    expect((await mark('notConfiguration', prefix)).status).toBe(400)
  expect((await mark('automation', '*')).status).toBe(400)

  const managedFields = [{ manager: 'terraform', operation: 'Update', fieldsV1: { 'f:data': {} } }]
  const metadata = { name: 'banner', namespace: 'shop', managedFields }
  const banner = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text: 'Sale' } })
  await client.put('/registry/configmaps/shop/banner').value(banner)
  const countOf = async (filter: string) => (await get(`clusters/prod/changes?name=banner&${filter}`)).items.length
  await until('the change by a person', async () => (await countOf('people=true')) === 1)
  await page.reload()
  await page.getByRole('row').filter({ hasText: 'banner' }).click()
  await page.getByRole('button', { name: 'Mark as automation…' }).click()
  await dialog.getByText('Results').waitFor()
  expect(await dialog.innerText()).not.toContain('Any write')
  await dialog.getByRole('button', { name: 'Mark', exact: true }).click()
  await dialog.waitFor({ state: 'detached' })
  expect([await countOf('people=true'), await countOf('significance=spec')]).toEqual([0, 1])
  // A repeated mark adds nothing to the operator log.
  expect((await mark('automation', 'terraform')).status).toBeLessThan(300)
  // Retention reads `automation`, which must stay unset.
  expect(parse(readFileSync(saved, 'utf8')).clusters).toEqual([
    {
      name: 'prod',
      endpoints: etcd.endpoints,
      corrections: { automation: ['terraform'], notConfiguration: ['/jobs/results/'] },
    },
  ])
  expect((await call('clusters/prod/changes/export?people=true&to=now')).text).toContain('terraform')

  await page.goto(`${product.address}/c/prod/settings`)
  await page.getByRole('listitem').filter({ hasText: '/jobs/results/' }).getByRole('button', { name: 'Undo…' }).click()
  await dialog.getByRole('button', { name: 'Undo the mark' }).click()
  await dialog.waitFor({ state: 'detached' })
  await page.goto(`${product.address}/c/prod/history`)
  await page.getByText(/^30 keys created/).waitFor()
  const log = (await get('operator-log')).items.filter(({ kind }) => kind === 'cluster')
  expect(log.map(({ note }) => note)).toEqual([
    'removed the mark of /jobs/results/ as not configuration',
    'marked terraform as automation',
    'marked /jobs/results/ as not configuration',
  ])
  expect((await get('clusters/prod')).gaps.length).toBeLessThanOrEqual(1)
})

it('shows the lines for a cluster from a file, and does not write that file', async () => {
  await client.delete().prefix('/jobs/')
  await client.kv.compact({ revision: (await client.get('/first').exec()).header.revision })
  const file = `${etcd.folder}/config.yaml`
  const text = JSON.stringify({ clusters: [{ name: 'prod', endpoints: etcd.endpoints }] })
  writeFileSync(file, text)
  const { call, dialog } = await start({ ETCDSCOPE_CONFIG: file })
  expect(parse(await dialog.locator('pre').innerText())).toEqual({
    corrections: { notConfiguration: ['/jobs/results/'] },
  })
  expect(await dialog.getByRole('button', { name: 'Mark', exact: true }).count()).toBe(0)
  expect((await call('clusters/prod/corrections', { kind: 'automation', value: 'ci' })).status).toBe(400)
  expect(readFileSync(file, 'utf8')).toBe(text)
})
