// @module-tag etcd
// @module-tag kubernetes
// @module-tag helm

import { execFile } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type ControlPlane, startControlPlane } from '../../support/kubernetes/controlPlane'
import { program } from '../../support/processes/programs'
import { type Product, startProduct } from '../../support/product/product'
import { until } from '../../support/until'

/** Runs Helm on a real control plane. There are no Nodes, so a Deployment with replicas never becomes ready. */

let plane: ControlPlane
let product: Product
let chart: string

const templates = `apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec: { containers: [{ name: till, image: "till:{{ .Values.tag }}" }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: constant }
data: { a: b }
---
apiVersion: v1
kind: Secret
metadata: { name: pin }
stringData: { pin: "canary-{{ .Values.tag }}" }
`

async function helm(...args: string[]): Promise<string> {
  const env = { ...process.env, KUBECONFIG: plane.kubeconfig, HOME: plane.etcd.folder }
  return (await promisify(execFile)(program('helm'), [...args, '--namespace', 'shop'], { env })).stdout
}
const get = async (route: string) => (await fetch(`${product.address}/api/v1/clusters/default/${route}`)).json()

beforeAll(async () => {
  plane = await startControlPlane()
  product = await startProduct({
    ETCDCTL_ENDPOINTS: plane.etcd.endpoints.join(),
    ETCDCTL_CACERT: plane.etcd.certificates.caFile,
  })
  chart = path.join(plane.etcd.folder, 'chart')
  mkdirSync(path.join(chart, 'templates'), { recursive: true })
  writeFileSync(path.join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: till\nversion: 1.0.0\n')
  writeFileSync(path.join(chart, 'templates/all.yaml'), templates)
  await plane.kubectl(['create', 'namespace', 'shop'])
  await until(
    'live recording',
    async () => (await (await fetch(`${product.address}/api/v1/clusters/default`)).json()).state === 'live',
    60_000,
  )
})
afterAll(async () => {
  await product?.dispose()
  await plane?.stop()
})

it('explains a failed upgrade, and lists the revisions as Helm does', async () => {
  await helm('install', 'till', chart, '--set', 'replicas=0,tag=1', '--wait')
  await plane.kubectl(['create', 'quota', 'none', '--hard=pods=0', '--namespace', 'shop'])
  await expect(
    helm('upgrade', 'till', chart, '--set', 'replicas=1,tag=2', '--wait', '--timeout', '5s'),
  ).rejects.toThrow('UPGRADE FAILED')

  const failed = await until(
    'the cause',
    async () => {
      const found = await get('release?namespace=shop&name=till&version=2')
      return found.outcome === 'failed' && found.workloads[0]?.item.health === 'Degraded' && found
    },
    60_000,
  )
  expect(failed.changes.map(({ resource, name }) => `${resource}/${name}`).sort()).toEqual([
    'deployments/till',
    'secrets/pin',
  ])
  expect(failed).toMatchObject({ manager: expect.stringMatching(/helm/i), convergedMs: null })
  expect(failed.workloads[0].item.healthMessage).toContain('quota')
  expect((await get('workloads/Deployment/shop/till')).cause.change).toMatchObject({
    manager: 'helm',
    summary: expect.stringContaining('1 → 2'),
  })

  await helm('rollback', 'till', '1', '--wait')
  const history = JSON.parse(await helm('history', 'till', '--output', 'json')).map(({ revision, status }) => [
    revision,
    status,
  ])
  await expect
    .poll(async () => (await get('releases')).items.map(({ version, status }) => [version, status]).reverse())
    .toEqual(history)
  await expect.poll(async () => (await get('release?namespace=shop&name=till')).convergedMs).toBeTypeOf('number')

  const folder = path.dirname(product.databaseUrl.slice('file:'.length))
  for (const { name } of readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile())) {
    // Every release payload is gzip data in base64, so it starts with these characters.
    expect(readFileSync(path.join(folder, name), 'latin1'), name).not.toMatch(/canary-\d|H4sIAAAA/)
  }
})

it('finds conflicts over a Secret entry, a label and the existence of an object', async () => {
  const run = (...args: string[]) => plane.kubectl([...args, '--namespace', 'shop'])
  await run('create', 'secret', 'generic', 'contested')
  await run('create', 'configmap', 'labelled')
  for (let round = 0; round < 4; round++) {
    for (const pin of ['a', 'b'])
      await run('patch', 'secret', 'contested', '--patch', JSON.stringify({ stringData: { pin } }))
    for (const label of ['fresh=yes', 'fresh-']) await run('label', 'configmap', 'labelled', label)
    for (const verb of ['create', 'delete']) await run(verb, 'configmap', 'flickering')
  }
  await expect
    .poll(async () => (await get('fights')).items.map(({ name, field }) => `${name} ${field}`).sort())
    .toEqual(['contested data.pin', 'flickering (existence)', 'labelled metadata.labels'])
})
