// @module-tag etcd
// @module-tag kubernetes
// @module-tag browser

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { entriesOf } from '@/lib/format/changeEntries'
import { launchBrowser, watchErrors } from '../support/browser/browser'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { applyObjects } from '../support/kubernetes/imperfections'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

/** A Node becomes ready, and Ada drains it. `audited` has the audit log, and `plain` has none. */

const ada = 'ada@example.com'
const ben = 'ben@example.com'
const kubelet = 'system:node:node-1'
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-drain-'))
const file = (name: string) => path.join(folder, name)
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true })]
let plane: ControlPlane
let product: Product
let fromRevision: string

const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/${route}`)).json()
const as = (user: string, ...args: string[]) => plane.kubectl([`--token=token-of-${user}`, ...args])
const byPeople = async (cluster: string) =>
  (
    await get(
      `${cluster}/changes?people=true&significance=spec,metadata,status&grouping=true&fromRevision=${fromRevision}`,
    )
  ).items
const rowsOf = (changes) =>
  entriesOf(changes)
    .reverse()
    .map(({ kind, change, changes: writes }) =>
      kind === 'change'
        ? `${change.op} ${change.name}`
        : `${change.grouping.operation.title}: ${[...new Set(writes.map(({ name }) => name))].sort()}`,
    )

beforeAll(async () => {
  const manual = readFileSync(new URL('../../docs/operations/audit-log.md', import.meta.url), 'utf8')
  writeFileSync(file('policy.yaml'), /^ {4}apiVersion: audit.*?\n\n/ms.exec(manual)[0].replace(/^ {4}/gm, ''))
  const apiserverFlags = [`--audit-policy-file=${file('policy.yaml')}`, `--audit-log-path=${file('audit.log')}`]
  plane = await startControlPlane({ users: [ada, ben, kubelet], apiserverFlags, withScheduler: true })
  cleanups.push(() => plane.stop())
  const clusters = [
    { name: 'audited', kubernetes: { kubeconfig: plane.kubeconfig }, audit: { logFile: file('audit.log') } },
    { name: 'plain', endpoints: plane.etcd.endpoints, tls: { caFile: plane.etcd.certificates.caFile } },
  ]
  writeFileSync(file('etcdscope.yaml'), JSON.stringify({ clusters }))
  product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  cleanups.push(() => product.dispose())
  for (const { name } of clusters) await until(`${name} to be live`, async () => (await get(name)).state === 'live')

  const containers = [{ name: 'db', image: 'db:1' }]
  const metadata = { labels: { app: 'db' } }
  // Without a kubelet, the Node soon becomes unreachable.
  const spec = { nodeName: 'node-1', containers, tolerations: [{ operator: 'Exists' }] }
  const template = { metadata, spec }
  const set = { replicas: 3, podManagementPolicy: 'Parallel', selector: { matchLabels: metadata.labels }, template }
  await applyObjects(
    plane,
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec: set },
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'bare', ...metadata }, spec },
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'other' }, spec },
  )
  await until('the Pods', async () => (await plane.tryKubectl(['get', 'pod', 'db-0', 'db-1', 'db-2'])).code === 0)
  async function report(status: string, isTainted: boolean) {
    const conditions = [{ type: 'Ready', status, lastHeartbeatTime: new Date().toISOString() }]
    const patch = ['--subresource=status', '--field-manager=kubelet', '-p', JSON.stringify({ status: { conditions } })]
    const node = await as(kubelet, 'patch', 'node', 'node-1', ...patch, '-o', 'json')
    await until(
      'the taint',
      async () =>
        (await plane.kubectl(['get', 'node', 'node-1', '-o', 'jsonpath={.spec.taints}'])).includes('not-ready') ===
        isTainted,
    )
    return JSON.parse(node).metadata.resourceVersion
  }
  await report('False', true)
  fromRevision = await report('True', false)

  // No kubelet ends the deletions, so kubectl must not wait for them.
  const drain = [
    'drain',
    'node-1',
    '--force',
    '--pod-selector=app=db',
    '--grace-period=1',
    '--skip-wait-for-delete-timeout=1',
  ]
  await as(ada, ...drain)
  await as(ada, 'delete', 'pod', 'other', '--wait=false')
  await as(ben, 'label', 'pod', 'db-0', 'seen=yes')
  await as(ada, 'create', 'configmap', 'done')
}, 400_000)

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

const laterRows = ['update other', 'update db-0', 'create done']

it.each([
  ['audited', 'bare,db-0,db-1,db-2,node-1'],
  ['plain', 'bare,node-1'],
])('shows the drain as one row under People on %s, and no Node that became ready', async (cluster, objects) => {
  await expect
    .poll(async () => rowsOf(await byPeople(cluster)), { interval: 1_000 })
    .toEqual([`Drain of Node node-1: ${objects}`, ...laterRows])
})

it("expands the drain, and shows a conflict on its workload's page", async () => {
  for (let at = 0; at < 8; at++)
    await plane.kubectl(['set', 'image', 'statefulset/db', `db=db:${at % 2}`, `--field-manager=syncer-${at % 2}`])
  await until('the conflict', async () => (await get('audited/fights')).items.length > 0)
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 1440, height: 1200 } })
  const errors = watchErrors(page)
  await page.goto(`${product.address}/c/audited/history?people=1`)
  const evictions = page.getByRole('row', { name: /db-1/ })
  await page.getByRole('row', { name: /Drain of Node node-1.*cordoned, 4 Pods evicted/ }).waitFor()
  expect(await evictions.count()).toBe(0)
  await page.getByRole('row', { name: /Drain of Node/ }).click()
  await expect.poll(() => evictions.count()).toBe(2)

  await page.goto(`${product.address}/c/audited/workloads/StatefulSet/default/db`)
  await page.getByRole('row', { name: /\.image syncer-0 and syncer-1/ }).waitFor()
  expect(errors).toEqual([])
})
