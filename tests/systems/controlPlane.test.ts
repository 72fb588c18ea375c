// @module-tag gate
// @module-tag etcd
// @module-tag kubernetes

import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { presentValue } from '../../lib/kubernetes'
import { isJsonObject, type JsonObject } from '../../lib/kubernetes/decode/decodeObject'
import { outsideWritePrefix } from '../../lib/kubernetes/describe/outsideWrite'
import { toServedVersion } from '../../lib/kubernetes/restore/toServedVersion'
import { encryption } from '../../lib/query/values/encryption'
import type { StoreReader } from '../../lib/store'
import { type ApiRecording, createApiRecording } from '../support/apiserver/apiRecording'
import { type CollectorHarness, createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { byName } from '../support/etcd/etcdSettings'
import { allChanges, recordedCluster, recordedState } from '../support/history/readHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { runCli } from '../support/product/runCli'
import { until, untilValue } from '../support/until'

/** Records a real Kubernetes control plane through both sources, and applies exported rollback manifests to it. */

let plane: ControlPlane
let etcd: CollectorHarness
let apiserver: ApiRecording

const shop = `
apiVersion: v1
kind: ConfigMap
metadata: { name: settings, namespace: shop }
data: { mode: fast, colour: 'on', odd: "a\\u2028b\\u0085c\\ufeff\\ttab\\n" }
---
apiVersion: v1
kind: Secret
metadata: { name: key, namespace: shop, labels: { app: web } }
type: kubernetes.io/basic-auth
stringData: { password: c4n4ry }
---
apiVersion: v1
kind: LimitRange
metadata: { name: defaults, namespace: shop }
spec: { limits: [{ type: Container, default: { memory: 96Mi } }] }
---
apiVersion: v1
kind: Service
metadata: { name: public, namespace: shop }
spec: { type: NodePort, ports: [{ name: assigned, port: 80 }, { name: chosen, port: 81, nodePort: 30081 }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }, storageClassName: '' }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    # No scheduler runs here, and no kubelet that would end them.
    spec: { nodeName: node-1, terminationGracePeriodSeconds: 0, containers: [{ name: web, image: 'nginx:1' }] }
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: import, namespace: shop }
spec: { template: { spec: { restartPolicy: Never, terminationGracePeriodSeconds: 0, containers: [{ name: import, image: busybox }] } } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report, namespace: shop }
spec:
  schedule: '0 3 * * *'
  jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: report, image: busybox }] } } } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reader, namespace: shop }
rules: [{ apiGroups: [''], resources: [pods], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: reader, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader }
subjects: [{ kind: ServiceAccount, name: default, namespace: shop }]
---
apiVersion: acme.example/v1
kind: Widget
metadata: { name: small, namespace: shop }
spec: { size: 3, serial: 9007199254740993 }
`

const version = (name: string, storage: boolean) => ({
  name,
  storage,
  served: true,
  schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
})
const definition = (stored: string) =>
  JSON.stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.acme.example' },
    spec: {
      group: 'acme.example',
      scope: 'Namespaced',
      names: { plural: 'widgets', singular: 'widget', kind: 'Widget' },
      versions: ['v1', 'v2'].map((name) => version(name, name === stored)),
    },
  })
/** A CRD as stored by Kubernetes before 1.16, which preserves fields that are not in the schema. */
const storedDefinition = JSON.stringify({
  apiVersion: 'apiextensions.k8s.io/v1beta1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'gadgets.acme.example', uid: '25fde3a8-1232-4ebe-a586-fce928e2edee', generation: 1 },
  spec: {
    group: 'acme.example',
    version: 'v1',
    scope: 'Namespaced',
    names: { plural: 'gadgets', singular: 'gadget', kind: 'Gadget', listKind: 'GadgetList' },
    validation: { openAPIV3Schema: { properties: { spec: { properties: { parts: { type: 'array' } } } } } },
    versions: [{ name: 'v1', served: true, storage: true }],
    preserveUnknownFields: true,
  },
  status: { conditions: [], acceptedNames: { plural: '', kind: '' }, storedVersions: ['v1'] },
})
const gadget = JSON.stringify({
  apiVersion: 'acme.example/v1',
  kind: 'Gadget',
  metadata: { name: 'one', namespace: 'default' },
  spec: { parts: [{ unnamed: { a: 1 } }], unnamed: { b: [{ c: 2 }] } },
  unnamed: { d: 3 },
})
const volumeClass = JSON.stringify({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'VolumeAttributesClass',
  metadata: { name: 'gold' },
  driverName: 'disk.example',
  parameters: { iops: '3000' },
})
const node = JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } })

const kinds =
  'configmaps,secrets,limitranges,persistentvolumeclaims,deployments,services,jobs,cronjobs,roles,rolebindings,serviceaccounts,widgets'

/** Returns the objects by kind and name, without their status and server-generated fields. */
async function declaredObjects(): Promise<Record<string, unknown>> {
  const list = JSON.parse(await plane.kubectl(['get', kinds, '-n', 'shop', '-o', 'json']))
  const text = JSON.stringify(list.items, (name, value) => (generatedFields.has(name) ? undefined : value))
  return Object.fromEntries(
    JSON.parse(text).map((one: Record<string, unknown> & { metadata: { name: string } }) => {
      const { status: _, metadata, ...rest } = one
      return [`${one.kind}/${metadata.name}`, { ...rest, metadata }]
    }),
  )
}
const generatedFields = new Set([
  'annotations',
  'batch.kubernetes.io/controller-uid',
  'clusterIP',
  'clusterIPs',
  'controller-uid',
  'creationTimestamp',
  'generation',
  'nodePort',
  'resourceVersion',
  'uid',
])

/** Waits until both sources have recorded the latest revision, and returns it. */
async function waitForHead(): Promise<string> {
  const { header } = JSON.parse(await plane.etcd.etcdctl('get', 'none', '-w', 'json'))
  await etcd.recorded(BigInt(header.revision))
  // The API server source may not reach etcd's head, because some revisions change only keys that are not served. It
  // only has to reach the resource version of a list.
  const list = JSON.parse(await plane.kubectl(['get', '--raw', '/api/v1/namespaces?limit=1']))
  await apiserver.recorded(BigInt(list.metadata.resourceVersion))
  return String(header.revision)
}

async function exported(...args: string[]): Promise<string> {
  // The command warns while the collector's status is a few seconds late.
  const { code, out, err } = await untilValue(
    'an export from a current recording',
    () => runCli(['export', ...args], { env: { DATABASE_URL: etcd.databaseUrl } }),
    (result) => !result.err.includes('Recorded state is shown as of'),
  )
  expect(err).toBe('')
  expect(code).toBe(0)
  return out
}

async function outsideWrites(reader: StoreReader) {
  const cluster = await recordedCluster(reader, testClusterName)
  const rows = await allChanges(reader, cluster, 1)
  expect(rows.length).toBeGreaterThan(300)
  return rows
    .filter(({ summary }) => summary?.startsWith(outsideWritePrefix))
    .map(({ key, summary }) => `${Buffer.from(key)}: ${summary}`)
}

describe('a real control plane', () => {
  beforeAll(async () => {
    plane = await startControlPlane()
    const { certificates, endpoints } = plane.etcd
    etcd = await createCollectorHarness(plane.etcd)
    await etcd.start({ endpoints, tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null } })
    apiserver = await createApiRecording('', { kubernetes: { kubeconfig: plane.kubeconfig, context: null } })
    apiserver.start()
    await waitForHead()
    await plane.kubectl(['create', '-f', '-'], definition('v1'))
    await plane.kubectl(['create', '-f', '-'], node)
    await plane.kubectl(['create', 'namespace', 'shop'])
    await plane.kubectl(['wait', '--for=condition=Established', '--timeout=120s', 'crd/widgets.acme.example'])
    await plane.kubectl(['apply', '-f', '-'], shop)
    await until('the pods', async () => (await podNames()).length === 3)
  })
  afterAll(async () => {
    await etcd?.dispose()
    await apiserver?.dispose()
    await plane?.stop()
  })

  const podNames = async () =>
    (await plane.kubectl(['get', 'pods', '-n', 'shop', '-o', 'name'])).split('\n').filter(Boolean)

  describe('a point-in-time export', () => {
    it('reverts edits and additions in an existing namespace', async () => {
      const before = await declaredObjects()
      const savedRevision = await waitForHead()
      const edits: [string, object][] = [
        ['configmap/settings', { data: { mode: 'slow', added: 'x' } }],
        ['deployment/web', { spec: { replicas: 5, template: { spec: { nodeSelector: { disk: 'ssd' } } } } }],
        ['service/web', { spec: { ports: [{ port: 81, name: 'more' }], selector: { tier: 'x' } } }],
        ['role/reader', { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] }],
        ['widget/small', { spec: { size: 9, added: true } }],
        ['cronjob/report', { spec: { suspend: true } }],
      ]
      for (const [name, patch] of edits) {
        await plane.kubectl(['patch', name, '-n', 'shop', '--type=merge', '-p', JSON.stringify(patch)])
      }
      await plane.kubectl(['create', 'configmap', 'newcomer', '-n', 'shop'])
      expect(await declaredObjects()).not.toEqual(before)

      await waitForHead()
      const file = await exported('--namespace', 'shop', '--at', savedRevision)
      expect(file).not.toContain('c4n4ry')
      expect((await plane.tryKubectl(['replace', '-f', '-'], file)).err).toBe('')
      const removal =
        /#\s+kubectl --context \S+ delete --interactive=false --raw '(\S+\/shop\/configmaps\/newcomer\?\S+)'\n/.exec(
          file,
        )?.[1]
      await plane.kubectl(['delete', '--raw', removal])
      expect(await declaredObjects()).toEqual(before)
    })

    it('restores a deleted namespace with its limits, Secret types, chosen ports and 64-bit integers', async () => {
      const before = await declaredObjects()
      const get = (name: string, field: string) =>
        plane.kubectl(['get', name, '-n', 'shop', '-o', `jsonpath={${field}}`])
      const nodePort = await get('service/public', '.spec.ports[0].nodePort')
      const savedRevision = await waitForHead()
      await plane.kubectl(['delete', 'namespace', 'shop'])
      await plane.kubectl(['create', 'service', 'nodeport', 'other', '--tcp=80', `--node-port=${nodePort}`])
      await waitForHead()

      const file = await exported('--namespace', 'shop', '--at', savedRevision)
      expect(file).toMatch(/# none of these objects exist any more: kubectl --context \S+ create -f FILE\n/)
      expect(file).toContain('#   password: FILL IN\n')
      const filledIn = file
        .replace(/^# ---\n(# .*\n)+?# {3}password: .*\n/m, (secret) => secret.replace(/^# /gm, ''))
        .replace('FILL IN', 'c4n4ry')
      expect(await plane.tryKubectl(['create', '-f', '-'], filledIn)).toMatchObject({ code: 0, err: '' })
      await until('the pods', async () => (await podNames()).length === 3)
      expect(await declaredObjects()).toEqual(before)
      expect(await get('pods', '..limits.memory')).toBe('96Mi 96Mi 96Mi')
      expect(await get('service/public', '.spec.ports[1].nodePort')).toBe('30081')
      expect(await get('widget/small', '.spec.serial')).toBe('9007199254740993')
    })

    it('re-creates objects that are stored in an unserved version, and preserves unknown custom resource fields', async () => {
      const key = '/registry/apiextensions.k8s.io/customresourcedefinitions/gadgets.acme.example'
      await putRaw(key, Buffer.from(storedDefinition))
      await plane.kubectl(['create', '-f', '-'], volumeClass)
      const savedRevision = await waitForHead()
      await plane.kubectl(['delete', 'crd/gadgets.acme.example', 'volumeattributesclass/gold'])
      await waitForHead()

      for (const prefix of [key, '/registry/volumeattributesclasses/gold']) {
        const file = await exported(prefix, '--at', savedRevision)
        expect(await plane.tryKubectl(['create', '-f', '-'], file)).toMatchObject({ code: 0, err: '' })
      }
      await plane.kubectl(['wait', '--for=condition=Established', '--timeout=120s', 'crd/gadgets.acme.example'])
      await plane.kubectl(['create', '-f', '-'], gadget)
      const kept = JSON.parse(await plane.kubectl(['get', 'gadget/one', '-n', 'default', '-o', 'json']))
      expect(kept).toMatchObject(JSON.parse(gadget))
      await plane.kubectl(['delete', 'crd/gadgets.acme.example', 'volumeattributesclass/gold'])
    })
  })

  it('records the same objects through both sources', async () => {
    await waitForHead()
    const [etcdCluster, apiserverCluster] = [
      await recordedCluster(await etcd.reader(), testClusterName),
      await recordedCluster(apiserver.reader, testClusterName),
    ]
    // The API server keeps renewing its Lease, so both recordings must be read at the same revision.
    const head = apiserverCluster.epochs.at(-1)?.storedRevision ?? 0n
    await etcd.recorded(head)
    const states = await Promise.all([
      recordedState(await etcd.reader(), etcdCluster, 1, head),
      recordedState(apiserver.reader, apiserverCluster, 1, head),
    ])
    const [throughEtcd, throughApiserver] = states.map(objectsOf)
    expect(throughApiserver?.size).toBeGreaterThan(150)
    for (const [key, object] of throughApiserver ?? []) {
      // The API server returns each object in its preferred `apiVersion`, and fills in the default phase of a
      // PersistentVolumeClaim. The comparison therefore ignores `apiVersion` and the status of claims.
      const served = { apiVersion: null, ...(key.includes('claims/') ? { status: null } : {}) }
      const stored = throughEtcd?.get(key) ?? {}
      expect({ ...toServedVersion(stored).object, ...served }, key).toEqual({ ...object, ...served })
    }
  })

  describe('detection of writes that bypass the API server', () => {
    it('reports no spec change for an encryption key rotation or a storage version migration', async () => {
      await plane.kubectl(['create', 'secret', 'generic', 'rotated', '-n', 'shop', '--from-literal=password=c4n4ry'])
      const from = BigInt(await waitForHead())
      const config = path.join(plane.etcd.folder, 'encryption.json')
      const rotate = async (...names: string[]) => {
        const keys = names.map((name) => ({ name, secret: keyOf(name) }))
        const providers = [{ aescbc: { keys } }, { identity: {} }]
        const resources = [{ resources: ['secrets', 'configmaps'], providers }]
        await writeFile(config, JSON.stringify({ apiVersion, kind: 'EncryptionConfiguration', resources }))
        await plane.restartApiserver([`--encryption-provider-config=${config}`])
        // This is the re-encryption procedure from the Kubernetes documentation.
        const all = await plane.kubectl(['get', 'secrets,configmaps', '-A', '-o', 'json'])
        await plane.kubectl(['replace', '-f', '-'], all)
      }
      await rotate('first')
      await rotate('second', 'first')
      await plane.kubectl(['replace', '-f', '-'], definition('v2'))
      await until('the new version to be stored', async () => {
        const widgets = await plane.kubectl(['get', 'widgets', '-A', '-o', 'json'])
        await plane.kubectl(['replace', '-f', '-'], widgets)
        const stored = await plane.etcd.etcdctl('get', '/registry/acme.example/widgets/shop/small')
        return stored.includes('acme.example/v2')
      })
      await waitForHead()

      const reader = await etcd.reader()
      const rows = await allChanges(reader, await recordedCluster(reader, testClusterName), 1)
      const rewritten = rows.filter(
        ({ revision, resource }) => revision > from && /^(secrets|configmaps|widgets)/.test(resource ?? ''),
      )
      expect(rewritten.length).toBeGreaterThan(10)
      expect(rewritten.filter(({ significance }) => significance === 'spec')).toEqual([])
      expect(rewritten.map(({ summary }) => summary)).toContain(
        'encrypted at rest by aescbc with key second, content of the same length',
      )
      const scope = { reader, nowMs: Date.now(), version: 'test' }
      const { items } = await encryption(scope, { cluster: testClusterName } as never)
      expect(items.map(({ resource, key, newest }) => `${resource} ${key} ${newest}`)).toEqual([
        'configmaps second true',
        'secrets second true',
      ])
    })

    it('flags none of the deletions, the drain or the writes of the earlier tests', async () => {
      const drain = ['drain', 'node-1', '--ignore-daemonsets', '--timeout=1s']
      expect((await plane.tryKubectl(drain)).out).toContain('evicting pod shop/web')
      await plane.kubectl(['delete', 'crd', 'widgets.acme.example'])
      await waitForHead()
      expect(await outsideWrites(await etcd.reader())).toEqual([])
      expect(await outsideWrites(apiserver.reader)).toEqual([])
    })

    it('flags a direct write to etcd', async () => {
      const key = '/registry/deployments/shop/web'
      const { kvs } = JSON.parse(await plane.etcd.etcdctl('get', key, '-w', 'json'))
      const value = Buffer.from(kvs[0].value, 'base64')
      const at = value.indexOf('nginx:1')
      expect(at).toBeGreaterThan(0)
      value.write('nginx:6', at)
      await putRaw(key, value)
      await waitForHead()
      const [outsideWrite = ''] = await outsideWrites(await etcd.reader())
      expect(outsideWrite).toMatch(/written outside the apiserver: image web: 1 → 6 \(its generation stayed \d+\)/)
    })
  })
})

const apiVersion = 'apiserver.config.k8s.io/v1'
const secretKeys = new Map<string, string>()
function keyOf(name: string): string {
  const known = secretKeys.get(name) ?? randomBytes(32).toString('base64')
  secretKeys.set(name, known)
  return known
}

function objectsOf(state: Map<string, [string, bigint]>): Map<string, JsonObject> {
  const objects = new Map<string, JsonObject>()
  for (const [key64, [value64, revision]] of state) {
    const [key, value] = [Buffer.from(key64, 'base64'), Buffer.from(value64, 'base64')]
    const { object } = presentValue(key, value, revision)
    if (isJsonObject(object)) objects.set(key.toString(), object)
  }
  return objects
}

/** Writes a value directly to etcd. It uses a client library, because etcdctl does not accept binary values. */
async function putRaw(key: string, value: Buffer): Promise<void> {
  const { certificates, endpoints } = plane.etcd
  const credentials = { rootCertificate: certificates?.ca ?? Buffer.alloc(0) }
  const client = new Etcd3({ hosts: [...endpoints], credentials, grpcOptions: byName })
  await client.put(key).value(value)
  client.close()
}
