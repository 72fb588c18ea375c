// @module-tag etcd
// @module-tag kubernetes

import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { analyzedQueries } from '../support/history/analyzedQueries'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { followAdvice } from '../support/product/followAdvice'
import { until } from '../support/until'

/** Deletes namespaces of a real control plane, which is recorded both directly and through its API server. */

let plane: ControlPlane
let etcd: CollectorHarness
let apiserver: CollectorHarness

beforeAll(async () => {
  plane = await startControlPlane()
  // Objects whose creation was just recorded would count as temporary.
  await plane.kubectl(['create', 'namespace', 'shop'])
  await fill('shop', 'ConfigMap', 150, (at) => ({ data: { at: String(at) } }))
  const { certificates, endpoints } = plane.etcd
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({ endpoints, tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null } })
  apiserver = await createCollectorHarness({ endpoints: [] })
  await apiserver.start({ kubernetes: { kubeconfig: plane.kubeconfig, context: null } })
})
afterAll(async () => {
  await apiserver?.dispose()
  await etcd?.dispose()
  await plane?.stop()
})

async function recorded() {
  const marker = ['create', 'configmap', `marker-${Date.now()}`, '-o', 'jsonpath={.metadata.resourceVersion}']
  const revision = BigInt(await plane.kubectl(marker))
  await Promise.all([etcd.recorded(revision), apiserver.recorded(revision)])
}

async function fill(namespace: string, kind: string, count: number, rest: (at: number) => object) {
  const items = Array.from({ length: count }, (_, at) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name: `item-${at}`, namespace },
    ...rest(at),
  }))
  await plane.kubectl(['create', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
}

/** Returns the deletions that each source has found, oldest first. */
async function deletions() {
  await recorded()
  const found = []
  for (const [source, reader] of [
    [etcd, await etcd.reader()],
    [apiserver, await apiserver.reader()],
  ] as const) {
    const range = { cluster: testClusterName, from: '-1h', to: 'now' }
    const { items } = await analyzedQueries(source).incidents({ reader, nowMs: Date.now(), version: '' }, range)
    found.push(items.filter(({ causes }) => causes[0].kind === 'mass-deletion').reverse())
  }
  return found
}

it('ignores Events, reports a deleted namespace, and its commands restore it', async () => {
  await recorded()
  await fill('shop', 'Event', 150, () => ({ involvedObject: { kind: 'ConfigMap', name: 'item-0', namespace: 'shop' } }))
  await plane.kubectl(['delete', '--raw', '/api/v1/namespaces/shop/events'])
  expect(await deletions()).toEqual([[], []])

  const contents = () => plane.kubectl(['get', 'cm', '-n', 'shop', '-o', 'jsonpath={.items[*].data.at}'])
  const before = await contents()
  await plane.kubectl(['delete', 'namespace', 'shop'])
  const [direct, indirect] = await deletions()
  // The namespace also has its default ServiceAccount and perhaps the ConfigMap with the cluster's CA.
  const expected = [
    { severity: 'warning', title: expect.stringMatching(/^Deletion of 15\d objects in namespace shop$/) },
  ]
  expect(direct).toMatchObject(expected)
  expect(indirect).toMatchObject(expected)
  expect(indirect[0].causes[0].summary).toContain('deleted the Namespace')

  expect(indirect[0].causes[0].nextStep).toContain('`kubectl --context test create')
  expect(direct[0].causes[0].nextStep).toMatch(/`kubectl --context "\$\{CONTEXT_OF_\w+:\?\}" create/)
  const env = { DATABASE_URL: apiserver.databaseUrl, KUBECONFIG: plane.kubeconfig }
  const [exported, created] = followAdvice(indirect[0].causes[0].nextStep, [program('kubectl')], env)
  expect(exported.status, exported.stderr).toBe(0)
  expect(created.stdout, created.stderr).toContain('namespace/shop created')
  await until('the ConfigMaps', async () => (await contents()) === before)
})
