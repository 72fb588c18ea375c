// @module-tag etcd
// @module-tag haproxy
// @module-tag kubernetes

import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { openReader, type StoreReader } from '@/lib/store'
import { allChanges, recordedCluster } from '../support/history/readHistory'
import { documentedAccount } from '../support/kubernetes/documentedAccount'
import { type ImperfectControlPlane, startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { applyObjects } from '../support/kubernetes/imperfections'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { runDoctor } from '../support/product/runDoctor'
import { until } from '../support/until'

/** Records the imperfect control plane through its balancer, with the account from the manual. etcd is the ground truth. */

let plane: ImperfectControlPlane
let kubeconfig: string
let product: Product
let reader: StoreReader

const get = async (route: string) => (await fetch(`${product.address}/api/v1${route}`)).json()
const problems = async () =>
  ((await get('/clusters/prod')).unreadable ?? []).filter(({ reason }) => reason !== 'forbidden')

beforeAll(async () => {
  plane = await startImperfectControlPlane()
  kubeconfig = await documentedAccount(plane)
  const config = path.join(plane.etcd.folder, 'etcdscope.yaml')
  writeFileSync(config, JSON.stringify({ clusters: [{ name: 'prod', kubernetes: { kubeconfig } }] }))
  product = await startProduct({ ETCDSCOPE_CONFIG: config })
  reader = await openReader({ databaseUrl: product.databaseUrl })
  await until('the cluster to be live', async () => (await get('/clusters/prod')).state === 'live')
})
afterAll(async () => {
  await reader?.close()
  await product?.dispose()
  await plane?.stop()
})

async function writeMarker(): Promise<bigint> {
  const marker = ['create', 'serviceaccount', `marker-${Date.now()}`, '-o', 'jsonpath={.metadata.resourceVersion}']
  return BigInt(await plane.kubectl(marker))
}

/** Returns the changes since a revision that are neither stored as etcd reports them nor in a gap, and those in a gap. */
async function differencesSince(revision: bigint, keys: RegExp) {
  const witnessed = (await plane.changesSince(revision)).filter(({ key }) => keys.test(key))
  async function compare() {
    const cluster = await recordedCluster(reader, 'prod')
    const rows = await allChanges(reader, cluster, 1)
    const stored = new Set(rows.map((row) => `${row.revision} ${row.op} ${Buffer.from(row.key)}`))
    const missing = witnessed.filter((one) => !stored.has(`${one.revision} ${one.operation} ${one.key}`))
    const inGap = missing.filter(({ revision: at, key }) =>
      [...cluster.gaps, ...(cluster.minorGaps ?? [])].some(
        ({ fromRevision, toRevision, keyPrefixes = [''] }) =>
          fromRevision <= at && at <= toRevision && keyPrefixes.some((prefix) => key.startsWith(prefix)),
      ),
    )
    expect(stored.size).toBe(rows.length)
    return { witnessed, inGap, lost: missing.filter((one) => !inGap.includes(one)) }
  }
  await expect.poll(async () => (await compare()).lost, { interval: 1_000 }).toEqual([])
  return compare()
}

it('names the Secret and the webhook in the status, in doctor and in an alert', async () => {
  await expect.poll(problems).toHaveLength(2)
  expect((await problems()).toSorted((a, b) => a.resource.localeCompare(b.resource))).toMatchObject([
    { resource: 'secrets', reason: 'decryption', key: '/registry/secrets/default/retired-key' },
    { resource: 'widgets.example.com', reason: 'conversion', webhook: expect.stringMatching(/^127\.0\.0\.1:\d+$/) },
  ])
  const { code, checks } = await runDoctor(['--context', plane.context, '--api-only'], { KUBECONFIG: kubeconfig })
  expect([code, checks['readable-resources'].status]).toEqual([1, 'failed'])
  expect(checks['readable-resources'].text).toMatch(/cannot decrypt \/registry\/secrets\/default\/retired-key/)
  expect(checks['readable-resources'].text).toMatch(/widgets\.example\.com: the conversion webhook at 127/)
  const alerts = async () => (await get('/alerts')).items.map(({ summary }) => summary).join('\n')
  await expect.poll(alerts).toMatch(/cannot read secrets: the API server cannot decrypt \/registry\/secrets\//)
})

it('warns of the unreadable Secrets in the answers that can lack them, and in no others', async () => {
  const warningsOf = async (...command: string[]) => (await runCli([...command, '--server', product.address])).err
  expect(await warningsOf('export', '/registry/')).toMatch(/Warning: .*secrets/)
  expect(await warningsOf('get', '/registry/secrets/default/retired-key')).toMatch(/Warning: .*secrets/)
  expect(await warningsOf('export', '/registry/serviceaccounts/')).toBe('')
  expect(await warningsOf('get', '/registry/namespaces/default')).toBe('')
})

it('names an API group in doctor whose aggregated server is missing', async () => {
  const spec = { group: 'down.example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 }
  await applyObjects(plane, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1.down.example.com' },
    spec: { ...spec, insecureSkipTLSVerify: true, service: { namespace: 'default', name: 'missing' } },
  })
  onTestFinished(() => plane.kubectl(['delete', 'apiservice', 'v1.down.example.com']))
  await until('doctor to name the group', async () => {
    const { checks } = await runDoctor(['--context', plane.context, '--api-only'], { KUBECONFIG: kubeconfig })
    return checks['readable-resources'].text.includes('*.down.example.com')
  })
})

it('records every version of an operator that is installed while the collector is paused', async () => {
  const from = await writeMarker()
  const collector = await product.collectorPid()
  process.kill(collector, 'SIGSTOP')
  onTestFinished(() => void process.kill(collector, 'SIGCONT'))
  const kinds = ['Topic', 'Broker', 'Quota']
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const definitionOf = (kind: string, plural = `${kind.toLowerCase()}s`) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.queue.example.com` },
    spec: {
      group: 'queue.example.com',
      scope: 'Namespaced',
      names: { plural, kind },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  await applyObjects(plane, ...kinds.map((kind) => definitionOf(kind)))
  for (const size of [1, 2]) {
    const objects = kinds.map((kind) => ({ apiVersion: 'queue.example.com/v1', kind, metadata: { name: 'a' }, size }))
    await until('the new resources to be served', () => applyObjects(plane, ...objects).catch(() => null))
  }
  process.kill(collector, 'SIGCONT')
  await until('the objects to be recorded', async () => {
    const { witnessed, inGap } = await differencesSince(from, /^\/registry\/queue\.example\.com\//)
    return witnessed.length === 6 && inGap.length === 0
  })
  expect((await get('/clusters/prod')).gaps).toHaveLength(1)
})

it('records no deletion while a CRD serves no version', async () => {
  const serve = (value: boolean) => {
    const patch = JSON.stringify([{ op: 'replace', path: '/spec/versions/0/served', value }])
    return plane.kubectl(['patch', 'crd', 'topics.queue.example.com', '--type=json', '-p', patch])
  }
  const isNamed = async () => (await problems()).some(({ resource }) => resource === 'topics.queue.example.com')
  await serve(false)
  await until('the resource to be unreadable', isNamed)
  await serve(true)
  await until('the resource to be readable', async () => !(await isNamed()))
  const { items } = await get('/clusters/prod/changes?resource=topics.queue.example.com')
  expect(items.map(({ op }) => op)).toEqual(['update', 'create'])
})

it("equals etcd's own watch through a rolling restart, apart from reported gaps", async () => {
  const from = await writeMarker()
  let isRestarting = true
  const restarted = plane.rollingRestart().finally(() => {
    isRestarting = false
  })
  for (let i = 0; isRestarting; i++) {
    const name = `user-${i % 7}@example.com`
    const exists = i >= 7 && i % 3 !== 0
    const args = exists
      ? ['label', '--overwrite', 'role', name, `at=${i}`]
      : ['create', 'role', name, '--verb=get', '--resource=pods']
    await plane.tryKubectl(i % 11 === 10 ? ['delete', 'role', name, '--wait=false'] : args)
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
  await restarted
  const { witnessed } = await differencesSince(from, /^\/registry\/(roles|serviceaccounts|leases)\//)
  expect(new Set(witnessed.map(({ operation }) => operation)).size).toBe(3)
  expect((await get('/clusters/prod')).epoch).toBe(1)
})

it('records both resources after their repair, with gaps for their own keys', async () => {
  const from = await writeMarker()
  await plane.kubectl(['create', 'secret', 'generic', 'written-meanwhile'])
  await plane.repair('undecryptableSecret', 'deadWebhook')
  await expect.poll(problems, { timeout: 180_000 }).toEqual([])
  expect((await differencesSince(from, /written-meanwhile/)).inGap).toEqual([])
  const { gaps } = await get('/clusters/prod')
  const firstLists = gaps.filter(({ reason }) => reason.includes('first list')).map(({ keyPrefixes }) => keyPrefixes)
  expect(firstLists.sort()).toEqual([['/registry/example.com/widgets/'], ['/registry/secrets/']])
})
