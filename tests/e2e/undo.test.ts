// @module-tag gate
// @module-tag etcd
// @module-tag kubernetes
// @module-tag browser

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Browser, Locator } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

let plane: ControlPlane
let product: Product
let browser: Browser
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false })
  const clusters = [
    { name: 'direct', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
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

/** Opens the dialog from the panel of a key's change. `age` is 0 for the newest of its `count` changes. */
async function openUndo(cluster: string, key: string, count: number, age: number) {
  const { revision } = await until('the changes', async () => {
    const { items } = await get(`${cluster}/changes?key=${encodeURIComponent(key)}`)
    return items.length === count && items[age]
  })
  const { page } = await openTab(await browser.newContext(), `${product.address}/c/${cluster}/history?at=${revision}`)
  const panel = page.getByRole('complementary', { name: /^Selected change/ })
  await panel.getByRole('button', { name: 'Roll back…' }).click()
  return { page, panel, dialog: page.getByRole('dialog', { name: 'Roll back' }) }
}

async function download(dialog: Locator, name: string) {
  const saved = dialog.page().waitForEvent('download')
  await dialog.getByRole('button', { name, exact: true }).click()
  return (await saved).path()
}

it('gives the same advice in the panel and on the diff, and undoes only the edit', async () => {
  await plane.kubectl(['create', 'configmap', 'pool', '--from-literal=size=10'])
  await plane.kubectl(['create', 'deployment', 'web', '--image=web:1'])
  await plane.kubectl(['set', 'env', 'deployment/web', '--from=configmap/pool'])
  for (const data of [{ size: '1' }, { later: 'kept' }])
    await plane.kubectl(['patch', 'cm/pool', '-p', JSON.stringify({ data })])
  const { page, panel, dialog } = await openUndo('kube', '/registry/configmaps/default/pool', 3, 1)
  const restart = 'kubectl --context test rollout restart deployments/web -n default'
  const warnings = await dialog.getByRole('list', { name: 'Warnings' }).innerText()
  expect(warnings).toContain(restart)

  await page.keyboard.press('Escape')
  await panel.getByRole('link', { name: 'Open diff' }).click()
  await panel.waitFor({ state: 'detached' })
  await page.getByRole('button', { name: 'Roll back…' }).click()
  expect(await dialog.getByRole('list', { name: 'Warnings' }).innerText()).toBe(warnings)
  expect(await dialog.innerText()).toContain('The commands act on cluster kube, through the context test.')
  expect(await dialog.getByText(/^Undo only revision/).count()).toBe(0)
  const [, args, patch] = /^kubectl (.*) '(.*)'$/.exec(
    await dialog.getByText(/^kubectl --context test patch /).innerText(),
  )
  await plane.kubectl([...args.split(' '), patch])
  expect(JSON.parse(await plane.kubectl(['get', 'cm/pool', '-o', 'json'])).data).toEqual({ size: '10', later: 'kept' })
})

it('offers the transactions that undo the update and the creation of a plain key', async () => {
  for (const value of ['good', 'bad']) await plane.etcd.etcdctl('put', '/app/my mode', value)
  for (const [age, operation] of [/^put .*my mode.*good/m, /^del .*my mode/m].entries()) {
    const { dialog } = await openUndo('direct', '/app/my mode', 2, age)
    expect(readFileSync(await download(dialog, 'Download'), 'utf8')).toMatch(operation)
    expect(await dialog.getByText(/^env .* txn </).innerText()).toContain(`--endpoints=${plane.etcd.endpoints[0]} `)
  }
})

it('reports a conflict, and restores the whole version only on request', async () => {
  for (const value of ['good', 'bad', 'later']) await plane.etcd.etcdctl('put', '/app/route', value)
  const { dialog } = await openUndo('direct', '/app/route', 3, 1)
  expect(await dialog.getByRole('list', { name: 'Warnings' }).innerText()).toContain('cannot be undone alone')
  expect(await dialog.getByRole('button', { name: /Copy command|Download/ }).count()).toBe(0)
  await dialog.getByRole('button', { name: 'Restore the whole earlier version' }).click()
  expect(readFileSync(await download(dialog, 'Download'), 'utf8')).toMatch(/^put .*route.*good/m)
})

it('shows a sealed password, and includes it in an undo, only on request', async () => {
  await plane.kubectl(['create', 'configmap', 'db', '--from-literal=DB_PASSWORD=Tr0ub4dor', '--from-literal=host=db'])
  await plane.kubectl(['patch', 'cm/db', '-p', JSON.stringify({ data: { DB_PASSWORD: 'c0rrect-horse' } })])
  const key = '/registry/configmaps/default/db'
  const { page, dialog } = await openUndo('kube', key, 2, 0)
  const include = dialog.getByRole('button', { name: 'Show the command with credentials' })
  await include.waitFor()
  expect(await page.content()).not.toMatch(/Tr0ub4dor|c0rrect-horse/)
  await include.click()
  const command = await dialog.getByText(/^kubectl --context test patch /).innerText()
  expect(command).toContain('Tr0ub4dor')

  await page.goto(`${product.address}/c/kube/keys?key=${encodeURIComponent(key)}`)
  const sealed = page.getByRole('region', { name: 'Sealed fields' })
  await sealed.waitFor()
  expect(await page.content()).not.toContain('c0rrect-horse')
  await sealed.getByRole('button', { name: 'Show' }).click()
  expect(await sealed.locator('pre').innerText()).toBe('c0rrect-horse')
  await sealed.getByRole('button', { name: 'Hide' }).click()
  await sealed.locator('pre').waitFor({ state: 'detached' })
})

it('turns a search on History into a rule for that cluster, whose preview has the same change', async () => {
  await plane.kubectl(['create', 'configmap', 'flags', '--from-literal=level=verbose'])
  await until('the change', async () => (await get('kube/changes?name=flags')).items[0])
  const { page } = await openTab(await browser.newContext(), `${product.address}/c/kube/history?resource=cm&q=verbose`)
  await page.getByRole('link', { name: 'Alert on this' }).click()
  await page.getByRole('button', { name: 'More options' }).click()
  await page.getByRole('cell', { name: /kubectl-create created ConfigMap default\/flags/ }).waitFor()
  await page.getByRole('button', { name: 'Save rule' }).click()
  const saved = async () =>
    (await (await fetch(`${product.address}/api/v1/alert-rules`)).json()).items.filter(
      ({ source }) => source === 'database',
    )
  await expect
    .poll(saved)
    .toMatchObject([{ clusters: ['kube'], measure: { where: { resources: ['cm'], search: 'verbose' } } }])
})

it('keeps the dialog open if its change leaves the list', async () => {
  await plane.kubectl(['create', 'configmap', 'kept-open', '--from-literal=size=10'])
  await plane.kubectl(['patch', 'cm/kept-open', '-p', JSON.stringify({ data: { size: '77' } })])
  const { page } = await openTab(await browser.newContext(), `${product.address}/c/kube/history`)
  const row = page.locator('.dt-row', { hasText: '10 → 77' })
  await row.click()
  await page.getByRole('button', { name: 'Roll back…' }).click()
  const dialog = page.getByRole('dialog', { name: 'Roll back' })
  await dialog.locator('.roll-back-steps > pre').waitFor()

  // In a busy cluster, newer changes displace it.
  await page.evaluate(() => history.replaceState(null, '', `${location.search}&resource=secrets`))
  await row.waitFor({ state: 'detached' })
  await page.getByRole('link', { name: 'Open diff', includeHidden: true }).waitFor({ state: 'attached' })
  expect(await dialog.isVisible()).toBe(true)
})
