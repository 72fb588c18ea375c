// @module-tag etcd
// @module-tag kubernetes

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { applyObjects } from '../support/kubernetes/imperfections'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** Records custom resources that a real API server stores as CBOR. */

let plane: ControlPlane
let etcd: CollectorHarness
const key = (name: string) => `/registry/example.com/bundles/default/${name}`
const bundle = (name: string, spec: object) => ({
  apiVersion: 'example.com/v1',
  kind: 'Bundle',
  metadata: { name },
  spec,
})

beforeAll(async () => {
  plane = await startControlPlane({
    withControllers: false,
    apiserverFlags: ['--feature-gates=CBORServingAndStorage=true'],
  })
  const { certificates, endpoints } = plane.etcd
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({ endpoints, tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null } })
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await applyObjects(plane, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'bundles.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'bundles', kind: 'Bundle' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  await until('the resource to be served', async () => (await plane.tryKubectl(['get', 'bundles'])).code === 0)
})
afterAll(async () => {
  await etcd?.dispose()
  await plane?.stop()
})

async function cli(...args: string[]): Promise<string> {
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await etcd.recorded(BigInt(header.revision))
  const { code, out, err } = await runCli(args, { env: { DATABASE_URL: etcd.databaseUrl } })
  expect(code, err).toBe(0)
  return out
}

it('stores neither an embedded Secret nor a password in a URL', async () => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'C4nary-1' } }
  await applyObjects(
    plane,
    bundle('embeds', { manifests: [secret] }),
    bundle('url', { dsn: 'postgres://u:C4nary-2@db/a' }),
  )
  const [stored] = JSON.parse(await plane.etcd.etcdctl('get', key('embeds'), '-w', 'json')).kvs
  expect(Buffer.from(stored.value, 'base64').toString('hex')).toMatch(/^d9d9f7/)
  expect(await cli('get', key('url'))).toMatch(/dsn: .*postgres:\/\/u:.*redacted/)
  const file = etcd.databaseUrl.slice('file:'.length)
  const reader = await etcd.reader()
  const [cluster] = await reader.clusters()
  const row = await reader.valueAt(cluster, 1, Buffer.from(key('embeds')), BigInt(stored.mod_revision))
  expect([row.value, row.fingerprint === null]).toEqual([null, false])
  for (const path of [file, `${file}-wal`]) expect(readFileSync(path).includes('C4nary')).toBe(false)
})

it('summarizes and rolls back a change like one of JSON', async () => {
  const spec = { size: 3, ratio: 0.25, big: 2 ** 53 - 1, text: 'Grüße', on: true, list: [null, -7] }
  await applyObjects(plane, bundle('plain', spec))
  const revision = await plane.kubectl(['get', 'bundle', 'plain', '-o', 'jsonpath={.metadata.resourceVersion}'])
  await applyObjects(plane, bundle('plain', { ...spec, size: 5 }))
  expect(await cli('history', key('plain'))).toMatch(/kubectl.*size 3 → 5/)
  const manifest = await cli('export', key('plain'), '--at', revision)
  await plane.kubectl(['apply', '--validate=false', '-f', '-'], manifest)
  expect(JSON.parse(await plane.kubectl(['get', 'bundle', 'plain', '-o', 'json'])).spec).toEqual(spec)
})
