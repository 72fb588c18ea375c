// @module-tag etcd
// @module-tag kubernetes
// @module-tag browser

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import type { Browser, Locator } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { launchBrowser } from '../support/browser/browser'
import { openTab } from '../support/browser/openTab'
import { byName } from '../support/etcd/etcdSettings'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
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

async function open(route: string) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
  return (await openTab(context, `${product.address}/c/${route}`)).page
}

const cli = (...args: string[]) => runCli([...args, '--cluster', 'direct'], { env: { ETCDSCOPE_URL: product.address } })

/** A command line cannot pass every byte to etcdctl. */
async function put(...entries: [key: string | Buffer, value: string][]) {
  const credentials = { rootCertificate: readFileSync(plane.etcd.certificates.caFile) }
  const client = new Etcd3({ hosts: [...plane.etcd.endpoints], credentials, grpcOptions: byName })
  onTestFinished(() => client.close())
  let revision = 0
  for (const [key, value] of entries) revision = Number((await client.put(key).value(value)).header.revision)
  await until('the writes', async () => (await get(`direct/changes?fromRevision=${revision}`)).items[0])
}

/** Writes the versions of a ConfigMap, and returns the change of the last one. */
async function writeConfigMap(name: string, versions: object[]) {
  const file = path.join(plane.etcd.folder, `${name}.json`)
  for (const [at, fields] of versions.entries()) {
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, ...fields }))
    await plane.kubectl([at === 0 ? 'create' : 'replace', '-f', file])
  }
  for (const cluster of ['direct', 'kube'])
    await expect.poll(async () => (await get(`${cluster}/changes?name=${name}`)).items).toHaveLength(versions.length)
  return (await get(`kube/changes?name=${name}`)).items[0]
}

it('finds names beyond ASCII in either case', async () => {
  await put(['/shops/Москва/hours', '9'], ['/shops/Örebro/hours', '8'])
  const page = await open(`direct/history?q=${encodeURIComponent('мОСКВА')}`)
  await page.getByRole('gridcell', { name: '/shops/Москва/hours' }).waitFor()
  await page.keyboard.press('Control+k')
  for (const [typed, name] of [
    ['Москва', 'Москва'],
    ['örebro', 'Örebro'],
  ]) {
    await page.getByRole('dialog').getByRole('combobox').fill(typed)
    await page.getByRole('option', { name: `/shops/${name}/hours` }).waitFor()
  }
})

it('shows different keys differently, and accepts their printed names', async () => {
  const keys = ['end', 'end ', 'end\\x20', '\xfd\0'].map((name) => Buffer.from(`/ledger/${name}`, 'latin1'))
  await put(...keys.map((key, at): [Buffer, string] => [key, `value ${at}`]))
  const printed = (await cli('keys', '/ledger/', '-R')).out.match(/\/ledger\/.*/g) ?? []
  expect(printed).toEqual(['/ledger/end', '/ledger/end\\x20', '/ledger/end\\\\x20', '/ledger/\\xfd\\x00'])
  for (const [at, name] of printed.entries()) {
    expect((await cli('get', name)).out).toBe(`value ${at}\n`)
    expect((await cli('export', '--key', name, '--format', 'ndjson')).out).toContain(`value ${at}`)
  }
  const binary = printed[3]
  expect((await cli('changes', '--search', '\\xfd\\x00')).out).toContain(binary)
  for (const name of [binary, `base64:${keys[3].toString('base64')}`]) {
    for (const command of ['get', 'diff', 'blame']) expect((await cli(command, name)).out, command).toContain('value 3')
    for (const command of ['keys', 'changes']) expect((await cli(command, name)).out, command).toContain(binary)
    expect((await cli('changes', '--search', name)).out).toContain(binary)
    expect((await cli('export', name, '--format', 'ndjson')).out).toContain('value 3')
    expect((await get(`direct/search?q=${encodeURIComponent(name)}`)).objects).toMatchObject([
      { keyBase64: keys[3].toString('base64'), isLive: true },
    ])
  }
  expect((await get(`direct/value?key=${encodeURIComponent(keys[2].toString())}`)).text).toBe('value 2')

  const page = await open('direct/history?prefix=/ledger/')
  await expect.poll(() => page.locator('.object-name').allInnerTexts()).toEqual(printed.toReversed())
  await page.goto(`${product.address}/c/direct/keys?prefix=/ledger/`)
  await page.getByText('end\\x20', { exact: true }).waitFor()
  await page.getByLabel('Only keys that begin with').fill('/ledger/\\xfd')
  await page.getByText('end\\x20', { exact: true }).waitFor({ state: 'detached' })
  await page.getByText('\\xfd\\x00', { exact: true }).waitFor()
})

it('marks only the changed lines of a large value, and shows binary data by its size', async () => {
  const versions = ['old', 'new'].map((word) => ({
    binaryData: { logo: Buffer.alloc(200 * 1024, word).toString('base64') },
    data: {
      schema: Array.from({ length: 4_000 }, (_, at) => `f${at}:\n  about: ${at % 3 ? 'old' : word} ${at}\n`).join(''),
    },
  }))
  const { revision } = await writeConfigMap('large', versions)
  const page = await open(`kube/history?at=${revision}`)
  await page.locator('ins', { hasText: '(binary, 200 KiB' }).waitFor()
  await page.getByRole('link', { name: 'Open diff' }).click()
  await expect.poll(() => page.locator('.diff-counts').innerText()).toBe('+1,335 −1,335 in 1,335 places')
  const { out } = await cli('diff', 'cm/large')
  expect(out.match(/^\+ +(about|f\d+):/gm)).toHaveLength(1_334)
  expect(out).toMatch(/^\+ +logo: .?\(binary, 200 KiB/m)
  expect((await cli('get', 'cm/large')).out).toContain(versions[1].binaryData.logo)
})

it('says that a comparison is simplified, and keeps the headings beside a long key', async () => {
  const key = `/${'long-'.repeat(20)}/table`
  const table = (step: number) => Array.from({ length: 6_000 }, (_, at) => (at * step) % 997).join('\n')
  await put([key, table(7)], [key, table(11)])
  const page = await open(`direct/history/object?key=${key}`)
  await page.getByText('The comparison is simplified').waitFor()
  expect(await page.locator('.diff-counts').innerText()).toMatch(/^at most /)
  const heading = page.getByRole('heading', { name: 'Within a minute' })
  expect(await heading.evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0)
  expect((await cli('diff', key)).err).toContain('The comparison is simplified')
})

it('labels changes without internal names', async () => {
  const { revision } = await writeConfigMap('pool', [{ data: { n: '1' } }, { data: { n: '20000000000000' } }])
  await plane.kubectl(['delete', 'cm/pool'])
  const page = await open('kube/history?range=1h&name=pool&significance=spec')
  await expect.poll(() => page.locator('.significance').allInnerTexts()).toEqual(['deletion', 'config', 'config'])
  expect(await page.locator('main').innerText()).not.toMatch(/\bspec\b/)

  await page.goto(`${product.address}/c/kube/history?at=${revision}`)
  const panel = page.getByRole('complementary', { name: /^Selected change/ })
  await panel.getByText('1 field changed').waitFor()
  const isCut = (parts: Element[]) => parts.some((one) => one.scrollWidth > one.clientWidth)
  expect(await panel.locator('.summary, .summary > span').evaluateAll(isCut)).toBe(false)
  const manager = page.getByRole('gridcell').filter({ hasText: 'kubectl-replace' }).first()
  await manager.waitFor()
  expect(await manager.locator(':scope, *').evaluateAll(isCut)).toBe(false)

  const [listed] = (await get('kube/changes?resource=namespaces&name=default&order=asc')).items
  expect(listed).toMatchObject({ origin: 'resync', version: '0' })
  await page.goto(`${product.address}/c/kube/history?range=1h&resource=namespaces&at=${listed.revision}`)
  await panel.getByText('found later').waitFor()
  await page.getByRole('grid').getByText('found later').first().waitFor()
  expect(await page.locator('main').innerText()).not.toMatch(/resync|version unknown/)
})

const staging = 'online-boutique-staging-europe-west4'
const production = 'online-boutique-production-europe-west4'

async function apply(...items: object[]) {
  await plane.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
}
const namespaceOf = (name: string) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })

/** Whether the first occurrence of a text is on the screen, and no box around it cuts it off. */
const isReadable = (within: Locator, text: string) =>
  within.evaluate((root, text) => {
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT)
    while (walker.nextNode() && !walker.currentNode.textContent.includes(text));
    const node = walker.currentNode
    const at = node.textContent.indexOf(text)
    if (at === -1) return false
    const range = new Range()
    range.setStart(node, at)
    range.setEnd(node, at + text.length)
    const { right, bottom } = range.getBoundingClientRect()
    for (let box = node.parentElement; box !== null; box = box.parentElement) {
      const edge = box.getBoundingClientRect()
      const clips = getComputedStyle(box).overflow !== 'visible' && box.clientWidth > 0
      if (clips && (right > edge.right + 1 || bottom > edge.bottom + 1)) return false
    }
    return right <= innerWidth && bottom <= innerHeight
  }, text)

it('shows the new tag and the whole namespace of a release, and begins its diff with the edit', async () => {
  const name = 'recommendationservice'
  const labels = { app: name }
  const deployment = (project: string, tag: string) => {
    const image = `us-central1-docker.pkg.dev/${project}/microservices-demo/${name}:${tag}`
    const template = { metadata: { labels }, spec: { containers: [{ name: 'server', image }] } }
    const spec = { selector: { matchLabels: labels }, template }
    return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, namespace: production }, spec }
  }
  await apply(namespaceOf(production), deployment('google-samples', 'v0.10.1'))
  await apply(deployment('online-boutique-ci', 'v0.10.2'))
  await expect.poll(async () => (await get(`kube/changes?name=${name}`)).items).toHaveLength(2)
  const [{ key, revision }] = (await get(`kube/changes?name=${name}`)).items

  const page = await open(`kube/history?name=${name}`)
  const row = page.getByRole('row').filter({ hasText: 'v0.10.2' })
  for (const width of [390, 1280, 1920]) {
    await page.setViewportSize({ width, height: 800 })
    for (const text of ['v0.10.2', production]) await expect.poll(() => isReadable(row, text)).toBe(true)
  }
  // Both changes are configuration, but one is a creation.
  expect(await page.getByRole('columnheader').allInnerTexts()).toEqual([
    'Time',
    'Action',
    'Object',
    'Change',
    'Manager',
  ])

  await page.goto(`${product.address}/c/kube/history/object?key=${key}&to=${revision}`)
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 })
    await expect.poll(() => isReadable(page.locator('.diff-body'), 'v0.10.2')).toBe(true)
  }
  expect(await page.locator('.diff-counts').innerText()).toBe('+1 −1 in 1 place')
  expect(await isReadable(page.getByRole('region', { name: 'List of versions' }), 'v0.10.2')).toBe(true)
})

it('names the role that a reformatted document lost, with the text one click away', async () => {
  const roles = ['admin', 'nodes'].map((name) => ({
    rolearn: `arn:aws:iam::111122223333:role/${name}`,
    username: name,
  }))
  const texts = [stringify(roles), JSON.stringify(roles.slice(0, 1)), stringify(roles.slice(0, 1))]
  await writeConfigMap(
    'aws-auth',
    texts.map((mapRoles) => ({ data: { mapRoles } })),
  )
  const [reformatted, dropped] = (await get('kube/changes?name=aws-auth')).items
  const page = await open(`kube/history?at=${dropped.revision}`)
  const panel = page.getByRole('complementary', { name: /^Selected change/ })
  const document = panel.getByRole('region', { name: 'In data.mapRoles' })
  expect(await document.innerText()).toContain('role/nodes')
  expect(await panel.innerText()).not.toContain('role/admin')
  await panel.getByRole('button', { name: 'Compare as text' }).click()
  await panel.locator('ins', { hasText: 'role/admin' }).waitFor()

  await page.goto(`${product.address}/c/kube/history?at=${reformatted.revision}`)
  await document.getByText('Only the layout changed.').waitFor()
})

it('compares two namespaces from two pickers, with a value in the column of each', async () => {
  for (const [namespace, PROFILE] of [
    [staging, 'staging'],
    [production, 'production'],
  ]) {
    const metadata = { name: 'settings', namespace }
    await apply(namespaceOf(namespace), { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { PROFILE } })
  }
  await expect.poll(async () => (await get('kube/changes?name=settings')).items).toHaveLength(2)
  const page = await open('kube/compare')
  async function pick(side: string, namespace: string) {
    await page.getByRole('group', { name: side, exact: true }).getByTitle('Namespace').click()
    await page.getByRole('option', { name: namespace }).click()
  }
  await pick('To', production)
  await page.getByText('Choose a namespace under From too').waitFor()
  expect(await page.locator('main').innerText()).not.toMatch(/No difference|identical/)
  await pick('From', staging)
  const cells = () => page.getByRole('row').filter({ hasText: 'PROFILE' }).getByRole('gridcell').allInnerTexts()
  await expect.poll(cells).toEqual(['ConfigMap settings', 'data.PROFILE', 'staging', 'production'])
  expect(await page.getByRole('columnheader').allInnerTexts()).toEqual(['Object', 'Difference', staging, production])
  await page.getByRole('button', { name: 'Swap the two sides' }).click()
  await expect.poll(cells).toEqual(['ConfigMap settings', 'data.PROFILE', 'production', 'staging'])
})
