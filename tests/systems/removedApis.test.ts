// @module-tag etcd-3-5
// @module-tag kubernetes

import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { type ApiRecording, createApiRecording } from '../support/apiserver/apiRecording'
import { testClusterName } from '../support/collector/collectorHarness'
import { startEtcd } from '../support/etcd/etcdServer'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { until } from '../support/until'

/** Tests that a resource which leaves a real API server causes no invented deletion or epoch. */

let plane: ControlPlane
let recording: ApiRecording

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false })
  const kubernetes = { kubeconfig: plane.kubeconfig, context: null }
  recording = await createApiRecording(plane.address, { kubernetes, limits: { discoverEveryMs: 1_000 } })
  recording.start()
  await recording.recorded(1n)
})
afterAll(async () => {
  await recording?.dispose()
  await plane?.stop()
})

const create = (on: ControlPlane, ...items: object[]) =>
  on.kubectl(['create', '--validate=false', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
const reasonFor = (name: string) => recording.view.view().unreadable?.find(({ resource }) => resource === name)?.reason
const cursorOf = async (name: string) => (await recording.writer.resourceCursors(recording.cluster, 1)).get(name)
const isListed = async (name: string) => (await cursorOf(name))?.missingSinceMs === null

async function opsOf(resource: string, { reader, cluster } = recording): Promise<string[]> {
  const page = { order: 'asc', limit: 100, after: null }
  return (await reader.changes(cluster, { resources: [resource] }, page)).map(({ op }) => op)
}

function definitionOf(group: string) {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `pears.${group}` },
    spec: { group, scope: 'Cluster', names: { plural: 'pears', kind: 'Pear' }, versions },
  }
}

async function recordPear(on: ControlPlane, group: string): Promise<void> {
  await until(`${group} to be listed`, () => isListed(`pears.${group}`))
  const pear = { apiVersion: `${group}/v1`, kind: 'Pear', metadata: { name: 'conference' } }
  await on.kubectl(['create', '--raw', `/apis/${group}/v1/pears`, '-f', '-'], JSON.stringify(pear))
  await expect.poll(() => opsOf(`pears.${group}`)).toEqual(['create'])
}

it('deletes the objects of a deleted CRD, also after a pause, and does not report an empty one that is not served', async () => {
  const groups = ['live.example', 'paused.example', 'empty.example']
  await create(plane, ...groups.map(definitionOf))
  await Promise.all([recordPear(plane, 'live.example'), recordPear(plane, 'paused.example')])
  await until('the empty CRD to be listed', () => isListed('pears.empty.example'))
  await plane.kubectl(['delete', 'crd', 'pears.live.example'])
  await expect.poll(() => opsOf('pears.live.example')).toEqual(['create', 'delete'])

  await recording.stop()
  const patch = [{ op: 'replace', path: '/spec/versions/0/served', value: false }]
  await plane.kubectl(['patch', 'crd', 'pears.empty.example', '--type=json', '-p', JSON.stringify(patch)])
  await plane.kubectl(['delete', 'crd', 'pears.paused.example'])
  recording.start()
  await expect.poll(() => opsOf('pears.paused.example')).toEqual(['create', 'delete'])
  for (const group of groups) {
    await expect.poll(() => cursorOf(`pears.${group}`)).toBeUndefined()
    await expect.poll(() => reasonFor(`pears.${group}`)).toBeUndefined()
  }
})

it('deletes the objects of a CRD that was deleted during a pause, although CRDs are not recorded', async () => {
  await create(plane, definitionOf('scoped.example'))
  await recordPear(plane, 'scoped.example')
  const scope = {
    include: ['/registry/scoped.example/', '/registry/deployments/'],
    exclude: [],
    namespaces: [],
    excludeNamespaces: [],
  }
  const scoped = await createApiRecording(plane.address, {
    kubernetes: { kubeconfig: plane.kubeconfig, context: null },
    scope,
  })
  onTestFinished(() => scoped.dispose())
  scoped.start()
  const known = async () =>
    [...(await scoped.writer.resourceCursors(scoped.cluster, 1))]
      .map(([name, { isCustom }]) => `${name} ${isCustom}`)
      .sort()
  await expect.poll(known).toEqual(['deployments.apps false', 'pears.scoped.example true'])
  await scoped.stop()
  await plane.kubectl(['delete', 'crd', 'pears.scoped.example'])
  scoped.start()
  await expect.poll(() => opsOf('pears.scoped.example', scoped)).toContain('delete')
})

it('keeps the objects of a removed aggregated API as unknown, and resumes when it returns', async () => {
  // A second API server on the same etcd is the extension. The main one has no CRD for what it serves.
  const folder = path.join(plane.etcd.folder, 'extension')
  await mkdir(folder)
  const etcd = { ...plane.etcd, folder, stop: async () => {} }
  const extension = await startControlPlane({
    etcd,
    withControllers: false,
    apiserverFlags: ['--etcd-prefix=/extension'],
  })
  onTestFinished(() => extension.stop())
  const [group, name] = ['aggregated.example', 'pears.aggregated.example']
  await create(extension, definitionOf(group))
  // The test's aggregator has no client certificate.
  await extension.kubectl([
    'create',
    'clusterrolebinding',
    'aggregator',
    '--clusterrole=cluster-admin',
    '--user=system:anonymous',
  ])
  await plane.kubectl(['create', 'service', 'externalname', 'extension', '--external-name=127.0.0.1'])
  const service = { namespace: 'default', name: 'extension', port: Number(new URL(extension.address).port) }
  const apiService = {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `v1.${group}` },
    spec: { group, version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service },
  }
  await create(plane, apiService)
  await recordPear(extension, group)

  await plane.kubectl(['delete', 'apiservice', `v1.${group}`])
  // An open watch outlives its APIService. A change of the definition ends it, as stopping the extension would.
  await extension.kubectl(['patch', 'crd', name, '--type=merge', '-p', '{"spec":{"names":{"shortNames":["pe"]}}}'])
  await expect.poll(() => reasonFor(name)).toBe('removed')
  await recording.stop()
  recording.view.setUnreadable([])
  recording.start()
  await expect.poll(() => reasonFor(name)).toBe('removed')
  const key = `/extension/${group}/pears/conference`
  expect(await plane.etcd.etcdctl('get', '--keys-only', key)).toContain(key)

  await extension.kubectl(['label', name, 'conference', 'ripe=yes'])
  await create(plane, apiService)
  await expect.poll(() => opsOf(name)).toEqual(['create', 'update'])
  await expect.poll(() => reasonFor(name)).toBeUndefined()
  await plane.kubectl(['delete', 'apiservice', `v1.${group}`])
})

it('names an aggregated API that has never been up, unless it only serves metrics', async () => {
  const groups = ['metrics.k8s.io', 'down.example']
  const service = { namespace: 'default', name: 'missing' }
  const apiServiceOf = (group: string) => ({
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `v1.${group}` },
    spec: { group, version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service },
  })
  await create(plane, ...groups.map(apiServiceOf))
  await until(
    'both discoveries to fail',
    async () => (await cursorOf('*.metrics.k8s.io')) && cursorOf('*.down.example'),
  )
  expect(groups.map((group) => reasonFor(`*.${group}`))).toEqual([undefined, 'undiscovered'])
  await plane.kubectl(['delete', 'apiservice', ...groups.map((group) => `v1.${group}`)])
  await expect.poll(() => reasonFor('*.down.example')).toBeUndefined()
})

it('starts no epoch and deletes nothing when Events move to an etcd with a higher revision', async () => {
  const other = await startEtcd({ version: '3.5' })
  onTestFinished(() => other.stop())
  const event = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name, namespace: 'default' },
    involvedObject: { namespace: 'default' },
  })
  await create(plane, event('before'))
  await expect.poll(() => opsOf('events')).toContain('create')
  const { revision } = await recording.writer.cursor(recording.cluster)
  for (let written = 0n; written < revision + 300n; written++) {
    await (await fetch(`${other.endpoints[0]}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' })).text()
  }

  await plane.restartApiserver([`--etcd-servers-overrides=/events#${other.endpoints[0]}`])
  await create(plane, event('after'), { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'after' } })
  await expect.poll(() => reasonFor('events')).toBe('other-etcd')
  await expect.poll(() => opsOf('secrets')).toHaveLength(1)
  expect(await opsOf('events')).not.toContain('delete')
  expect((await recording.reader.cluster(testClusterName)).epochs).toHaveLength(1)
  expect((await recording.reader.verify(recording.cluster)).firstBad).toBeNull()
})
