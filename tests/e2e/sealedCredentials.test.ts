// @module-tag etcd
// @module-tag kubernetes
// @module-tag browser

import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { recentAnswer } from '@/lib/contract/api/constants'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** An admin gets sealed credentials with one click, and nothing opens them before it. */

let plane: ControlPlane
let product: Product
let browser: Browser
let viewerToken = ''
const passwords = /Tr0ub4dor|c0rrect-horse/
const get = async (route: string) => (await fetch(`${product.address}/api/v1/${route}`)).json()
const openings = async () => (await get('operator-log')).items.filter(({ kind }) => kind === 'unsealing').length

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false })
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
    { name: 'kube', kubernetes: { kubeconfig: plane.kubeconfig } },
  ]
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  writeFileSync(config, JSON.stringify({ clusters }))
  product = await startProduct({ ETCDSCOPE_CONFIG: config })
  for (const { name } of clusters)
    await until('a live recording', async () => (await get(`clusters/${name}`)).state === 'live')
  const body = JSON.stringify({ name: 'viewer', role: 'viewer' })
  const headers = { 'content-type': 'application/json' }
  viewerToken = (await (await fetch(`${product.address}/api/v1/tokens`, { method: 'POST', headers, body })).json())
    .token
  browser = await launchBrowser()
})
afterAll(async () => {
  await browser?.close()
  await product?.dispose()
  await plane?.stop()
})

/** Returns the revisions of a key's changes, newest first. */
const revisionsOf = (cluster: string, key: string, count: number): Promise<string[]> =>
  until('the changes', async () => {
    const { items } = await get(`clusters/${cluster}/changes?key=${encodeURIComponent(key)}`)
    return items.length === count && items.map(({ revision }) => revision)
  })

async function visit(route: string, { isViewer = false } = {}) {
  const extraHTTPHeaders: Record<string, string> = isViewer ? { authorization: `Bearer ${viewerToken}` } : {}
  return (await openTab(await browser.newContext({ extraHTTPHeaders }), `${product.address}/c/${route}`)).page
}

const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true })

async function dialogOf(page: Page) {
  await button(page, 'Roll back…').click()
  const dialog = page.getByRole('dialog', { name: 'Roll back' })
  await dialog.getByText('1. Review what changes').waitFor()
  return dialog
}

/** Saves the download under its own name, and runs the dialog's command beside it. */
async function downloadAndApply(dialog: Locator): Promise<void> {
  const logged = await openings()
  const downloaded = dialog.page().waitForEvent('download')
  await button(dialog, 'Download with credentials').click()
  const name = (await downloaded).suggestedFilename()
  const { folder, certificates } = plane.etcd
  await (await downloaded).saveAs(path.join(folder, name))
  expect(name).toMatch(/-with-credentials\.\w+$/)
  expect(readFileSync(path.join(folder, name), 'utf8')).toContain('this file contains credentials')
  const command = await dialog.locator('.roll-back-steps > pre').innerText()
  const programs = [program('kubectl'), (await etcdBinary('3.5')).etcdctl].map((file) => path.dirname(file))
  const PATH = [...programs, process.env.PATH].join(':')
  const env = { ...process.env, PATH, HOME: folder, KUBECONFIG: plane.kubeconfig, ETCDCTL_CACERT: certificates.caFile }
  await promisify(execFile)('sh', ['-ec', command], { cwd: folder, env })
  expect(await dialog.page().content()).not.toMatch(passwords)
  expect(await openings()).toBe(logged + 1)
}

it('offers an admin the file that re-creates a deleted Deployment, and a viewer the one to fill in', async () => {
  await plane.kubectl(['create', 'deployment', 'web', '--image=web:1'])
  await plane.kubectl(['set', 'env', 'deployment/web', 'DB_PASSWORD=Tr0ub4dor'])
  await plane.kubectl(['delete', 'deployment/web'])
  const [deletion] = await revisionsOf('kube', '/registry/deployments/default/web', 3)
  const route = `kube/history?at=${deletion}`
  const logged = await openings()
  const ofViewer = await dialogOf(await visit(route, { isViewer: true }))
  expect(await ofViewer.innerText()).toContain('An admin of the cluster can restore them.')
  expect(await ofViewer.getByRole('button', { name: /credentials/ }).count()).toBe(0)

  const dialog = await dialogOf(await visit(route))
  await button(dialog, 'Download with credentials').waitFor()
  expect(await dialog.innerText()).not.toMatch(/an admin|kubectl|fill/i)
  expect(await openings()).toBe(logged)
  await downloadAndApply(dialog)
  expect(await plane.kubectl(['get', 'deployment/web', '-o', 'json'])).toContain('Tr0ub4dor')
})

it('offers the working transaction for a plain key and for a prefix, and the other one on request', async () => {
  const stored = () => plane.etcd.etcdctl('get', '/app/password', '--print-value-only')
  for (const value of ['Tr0ub4dor', 'c0rrect-horse']) await plane.etcd.etcdctl('put', '/app/password', value)
  const [second] = await revisionsOf('direct', '/app/password', 2)
  await downloadAndApply(await dialogOf(await visit(`direct/history?at=${second}`)))
  expect(await stored()).toBe('Tr0ub4dor\n')

  await revisionsOf('direct', '/app/password', 3)
  const dialog = await dialogOf(await visit(`direct/compare?prefix=/app/&from=${second}&to=now`))
  await downloadAndApply(dialog)
  expect(await stored()).toBe('c0rrect-horse\n')
  await button(dialog, 'Leave out credentials').click()
  await dialog.getByText(/txn < rollback\.txn/).waitFor()
})

it('shows both sides of a diff on one click, only there, and only to an admin', async () => {
  const key = '/registry/configmaps/default/db'
  await plane.kubectl(['create', 'configmap', 'db', '--from-literal=DB_PASSWORD=Tr0ub4dor'])
  await plane.kubectl(['patch', 'cm/db', '-p', JSON.stringify({ data: { DB_PASSWORD: 'c0rrect-horse' } })])
  const [edit] = await revisionsOf('kube', key, 2)
  const route = `kube/history?at=${edit}`
  const ofViewer = await visit(route, { isViewer: true })
  await ofViewer.getByRole('region', { name: 'Fields changed' }).waitFor()
  expect(await button(ofViewer, 'Show credentials').count()).toBe(0)

  const logged = await openings()
  const page = await visit(route)
  async function reveal(region: string) {
    await button(page, 'Show credentials').waitFor()
    expect(await page.content()).not.toMatch(passwords)
    await button(page, 'Show credentials').click()
    await button(page, 'Hide credentials').waitFor()
    expect(await page.getByRole('region', { name: region }).innerText()).toMatch(/Tr0ub4dor[\s\S]*c0rrect-horse/)
  }
  await reveal('Fields changed')
  await page.getByRole('link', { name: 'Open diff' }).click()
  await page.getByRole('region', { name: 'Comparison' }).waitFor()
  await reveal('Comparison')
  for (const name of ['Blame', 'Inline']) await page.getByRole('region', { name: 'Comparison' }).getByText(name).click()
  await button(page, 'Show credentials').waitFor()
  expect(await page.content()).not.toMatch(passwords)
  expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, location.href]))).not.toMatch(
    passwords,
  )
  expect(await openings()).toBe(logged + 2)

  await plane.kubectl(['create', 'configmap', 'db', '-n', 'kube-public', '--from-literal=DB_PASSWORD=Tr0ub4dor'])
  await revisionsOf('kube', key.replace('default', 'kube-public'), 1)
  await page.goto(`${product.address}/c/kube/compare?namespace=kube-public&withNamespace=default&from=now&to=now`)
  await page.locator('.dt-row', { hasText: 'DB_PASSWORD' }).click()
  await reveal('Fields changed')
  await plane.kubectl(['create', 'configmap', 'newcomer'])
  await page.locator('.dt-row', { hasText: 'newcomer' }).waitFor()
  expect([await button(page, 'Hide credentials').count(), await openings()]).toEqual([1, logged + 3])

  // Equal requests usually share one answer.
  const repeated = () =>
    fetch(`${product.address}/api/v1/clusters/kube/diff?key=${key}&from=${edit}&unseal=true`, {
      headers: { 'cache-control': recentAnswer },
    })
  for (const response of await Promise.all([repeated(), repeated(), repeated()]))
    expect(response.headers.get('cache-control')).toBe('no-store')
  expect(await openings()).toBe(logged + 6)
})
