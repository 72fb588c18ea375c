// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { z } from 'zod'
import { restorableObject } from '@/lib/kubernetes/restore/restorableObject'
import { provideServerContext } from '@/lib/query/service/serverContext'
import type { ChangeInput, StoreReader } from '@/lib/store'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore, put, scenario, startMs } from './recordedStore'
import { callRoute } from './routes'

/** Tests the compare and export endpoints against a real database. */

const canary = 'c4n4ry-s3cr3t'
const cleanups: (() => Promise<void> | void)[] = []
let reads = 0

const object = (kind: string, name: string, more: object = {}, metadata: object = {}) =>
  JSON.stringify({
    kind,
    apiVersion: 'v1',
    metadata: {
      name,
      namespace: 'shop',
      uid: '6c5f2e0a-0000-4000-8000-000000000001',
      generation: 4,
      creationTimestamp: '2026-01-01T00:00:00Z',
      managedFields: [{ manager: 'kubectl', operation: 'Update', fieldsType: 'FieldsV1', fieldsV1: {} }],
      ...metadata,
    },
    ...more,
    status: { observed: true },
  })
const inShop = (resource: string, name: string) => ({ resource, namespace: 'shop', name })
const bulkKeyCount = 1_300

const changes: readonly ChangeInput[] = [
  ...scenario,
  put(
    13,
    '/registry/services/specs/shop/web',
    object('Service', 'web', { spec: { clusterIP: '10.0.0.7', clusterIPs: ['10.0.0.7'], ports: [{ port: 80 }] } }),
    inShop('services', 'web'),
  ),
  put(
    14,
    '/registry/services/specs/shop/headless',
    object('Service', 'headless', { spec: { clusterIP: 'None', clusterIPs: ['None'] } }),
    inShop('services', 'headless'),
  ),
  put(
    15,
    '/registry/configmaps/shop/settings',
    object(
      'ConfigMap',
      'settings',
      { data: { mode: 'on', version: '1.10' } },
      {
        annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}', team: 'shop' },
        ownerReferences: [{ apiVersion: 'v1', kind: 'App', name: 'shop\nkind: Evil', uid: 'u-1' }],
      },
    ),
    inShop('configmaps', 'settings'),
  ),
  // Redaction can miss a Secret (older recorder, unknown prefix). It still must not be exported as a document.
  put(16, '/other/secret', object('Secret', 'stray', { data: { password: canary } })),
  ...Array.from({ length: bulkKeyCount }, (_, n) =>
    put(17, `bulk/${String(n).padStart(5, '0')}`, `v${n}`, { ordinal: n }),
  ),
  put(18, '/registry/configmaps/shop/settings', object('ConfigMap', 'settings', { data: { mode: 'off' } }), {
    ...inShop('configmaps', 'settings'),
    op: 'update',
    version: 2n,
    createRevision: 15n,
  }),
  put(19, '/registry/configmaps/shop/settings', object('ConfigMap', 'settings', { data: { mode: 'auto' } }), {
    ...inShop('configmaps', 'settings'),
    op: 'update',
    version: 3n,
    createRevision: 15n,
    summary: 'mode off → auto',
  }),
  ...bank(),
]

/** A namespace with an application, a claim, its volume and Jobs, followed by deletions and a new ConfigMap. */
function bank(): ChangeInput[] {
  const stored = (kind: string, name: string, more: object = {}, metadata: object = {}) =>
    object(kind, name, more, { namespace: 'bank', ...metadata })
  const at = (resource: string, name: string) => ({ resource, namespace: 'bank', name })
  const template = (labels: object) => ({ metadata: { labels }, spec: { containers: [] } })
  const jobLabels = { 'controller-uid': 'u-1', 'batch.kubernetes.io/job-name': 'import' }
  const api = { labels: { 'app.kubernetes.io/instance': 'api' } }
  const owner = { kind: 'Deployment', name: 'api', uid: 'u-1', controller: true }
  const named = {
    spec: {
      containers: [{ name: 'api', envFrom: [{ secretRef: { name: 'keys' } }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  }
  const closed = { resource: 'configmaps', namespace: 'closed', name: 'api' }
  const closedSpace = { resource: 'namespaces', namespace: null, name: 'closed' }
  const all: [string, string, { resource: string; namespace: string | null; name: string }][] = [
    ['configmaps/bank/rates', stored('ConfigMap', 'rates', {}, api), at('configmaps', 'rates')],
    ['deployments/bank/api', stored('Deployment', 'api', { spec: { template: named } }, api), at('deployments', 'api')],
    ['jobs/bank/done', finishedJob(stored('Job', 'done')), at('jobs', 'done')],
    [
      'jobs/bank/import',
      stored('Job', 'import', {
        spec: { selector: { matchLabels: jobLabels }, template: template({ ...jobLabels, app: 'import' }) },
      }),
      at('jobs', 'import'),
    ],
    ['namespaces/bank', stored('Namespace', 'bank'), { resource: 'namespaces', namespace: null, name: 'bank' }],
    [
      'persistentvolumeclaims/bank/data',
      stored(
        'PersistentVolumeClaim',
        'data',
        { spec: { volumeName: 'disk-1' } },
        {
          annotations: { 'pv.kubernetes.io/bind-completed': 'yes', team: 'bank' },
          // The StatefulSet controller creates claims with this field manager.
          managedFields: [{ manager: 'kube-controller-manager', operation: 'Update', fieldsV1: {} }],
        },
      ),
      at('persistentvolumeclaims', 'data'),
    ],
    [
      'persistentvolumes/disk-1',
      stored('PersistentVolume', 'disk-1', {
        spec: {
          claimRef: {
            kind: 'PersistentVolumeClaim',
            namespace: 'bank',
            name: 'data',
            uid: 'u-9',
            resourceVersion: '7',
          },
          persistentVolumeReclaimPolicy: 'Delete',
        },
      }),
      { resource: 'persistentvolumes', namespace: null, name: 'disk-1' },
    ],
    [
      'replicasets/bank/api-1',
      stored('ReplicaSet', 'api-1', {}, { ownerReferences: [owner] }),
      at('replicasets', 'api-1'),
    ],
  ]
  const created = all.map(([key, value, identity], ordinal) =>
    put(22, `/registry/${key}`, value, { ...identity, ordinal }),
  )
  const redacted = { valueBytes: 40, fingerprint: Buffer.from('fingerprint-two!'), ordinal: all.length }
  created.push(put(22, '/registry/secrets/bank/keys', null, { ...at('secrets', 'keys'), ...redacted }))
  created.push(
    put(22, '/registry/namespaces/closed', stored('Namespace', 'closed'), { ...closedSpace, ordinal: all.length + 1 }),
    put(22, '/registry/configmaps/closed/api', stored('ConfigMap', 'api'), { ...closed, ordinal: all.length + 2 }),
  )
  const gone = { op: 'delete', valueBytes: 0, version: 0n, createRevision: 0n } as const
  return [
    ...created,
    put(23, '/registry/jobs/bank/import', null, { ...at('jobs', 'import'), ...gone }),
    put(23, '/registry/persistentvolumeclaims/bank/data', null, {
      ...at('persistentvolumeclaims', 'data'),
      ...gone,
      ordinal: 1,
    }),
    put(23, '/registry/secrets/bank/keys', null, { ...at('secrets', 'keys'), ...gone, ordinal: 2 }),
    put(23, '/registry/configmaps/closed/api', null, { ...closed, ...gone, ordinal: 3 }),
    put(23, '/registry/namespaces/closed', null, { ...closedSpace, ...gone, ordinal: 4 }),
    put(24, '/registry/configmaps/bank/extra', stored('ConfigMap', 'extra'), at('configmaps', 'extra')),
    put(
      25,
      '/registry/configmaps/bank/rates',
      stored('ConfigMap', 'rates', {}, { ownerReferences: [{ kind: 'App', name: 'bank', uid: 'u-2' }] }),
      { ...at('configmaps', 'rates'), op: 'update', version: 2n, createRevision: 22n },
    ),
  ]
}

function finishedJob(job: string): string {
  return JSON.stringify({ ...JSON.parse(job), status: { conditions: [{ type: 'Complete', status: 'True' }] } })
}

beforeAll(async () => {
  const store = await openTemporaryStore()
  const prod = await store.writer.ensureCluster('prod', 'etcd', false)
  const ownership = await store.writer.acquire(prod, 'test', 600_000, Date.now())
  if (!ownership) throw new Error('the lease of a new cluster was refused')
  await store.writer.append({ cluster: prod, epoch: 1, ownership, changes, through: 25n })
  const custom = await store.writer.ensureCluster('custom', 'etcd', false)
  await store.writer.append({
    cluster: custom,
    epoch: 1,
    ownership: await store.writer.acquire(custom, 'test', 600_000, Date.now()),
    changes: changes.map((change) => ({
      ...change,
      key: Buffer.from(Buffer.from(change.key).toString('latin1').replace('/registry/', '/tenant/'), 'latin1'),
    })),
    through: 25n,
  })
  const counted: StoreReader = {
    ...store.reader,
    valueAt: (...input) => {
      reads += 1
      return store.reader.valueAt(...input)
    },
  }
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: counted,
    version: '9.8.7',
    startedAtMs: Date.now(),
    settings: {
      databaseUrl: 'file:record.db',
      clusters: [
        { name: 'prod', endpoints: ['http://10.0.0.1:2379'] },
        { name: 'custom', endpoints: [], kubernetesPrefixes: ['/tenant'] },
      ],
    },
  })
  cleanups.push(dispose, store.close)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

const lineShape = z.looseObject({ key: z.string().optional(), keyBase64: z.string().optional() })
async function linesOf(query: Record<string, string>) {
  const response = await callRoute('export', { format: 'ndjson', ...query })
  expect(response.status).toBe(200)
  const text = await response.text()
  return text === ''
    ? []
    : text
        .trimEnd()
        .split('\n')
        .map((line) => lineShape.parse(JSON.parse(line)))
}
async function yamlOf(query: Record<string, string> = {}, cluster = 'prod') {
  const response = await callRoute('export', query, { cluster })
  const text = await response.text()
  expect(response.status, text).toBe(200)
  const documents = parseAllDocuments(text)
  if (!Array.isArray(documents)) throw new Error('the YAML stream is empty')
  for (const document of documents) expect(document.errors).toEqual([])
  const objects = documents.map((document) => document.toJS()).filter((found) => found !== null)
  return { text, objects, response }
}

describe('an NDJSON export', () => {
  it('matches the value endpoint for every key', async () => {
    const lines = await linesOf({ at: '16' })
    expect(lines).toHaveLength(12)
    for (const line of lines) {
      const query = line.key === undefined ? { keyBase64: line.keyBase64 ?? '' } : { key: line.key }
      const value = z
        .record(z.string(), z.unknown())
        .parse(await (await callRoute('value', { ...query, at: '16' })).json())
      expect(value).toMatchObject(line)
      expect(Object.keys(line).filter((name) => ['object', 'text', 'base64', 'redacted'].includes(name))).toHaveLength(
        1,
      )
    }
  })
  it('contains every key once, in key order, across many pages', async () => {
    const lines = await linesOf({ prefix: 'bulk/' })
    expect(lines.map((line) => line.key)).toEqual(
      Array.from({ length: bulkKeyCount }, (_, n) => `bulk/${String(n).padStart(5, '0')}`),
    )
  })
  it('reads only as fast as the client, and stops when it disconnects', async () => {
    const before = reads
    const body = (await callRoute('export', { prefix: 'bulk/', format: 'ndjson' })).body?.getReader()
    await body?.read()
    await body?.cancel()
    expect(reads - before).toBeGreaterThan(0)
    expect(reads - before).toBeLessThan(bulkKeyCount)
  })
  it('contains one line for a single key', async () => {
    expect(await linesOf({ key: 'app/flags', at: '5' })).toMatchObject([
      { key: 'app/flags', modRevision: '2', text: '{"a":1,"list":[1,2]}' },
    ])
  })
})

describe('a YAML export', () => {
  it('contains objects for kubectl, without server-managed fields', async () => {
    const { objects, text, response } = await yamlOf({ prefix: '/registry/', at: '16' })
    expect(objects.map((one) => `${one.kind}/${one.metadata.name}`)).toEqual([
      'ConfigMap/settings',
      'Service/headless',
      'Service/web',
      'Pod/web-1',
    ])
    for (const one of objects) {
      expect(one).not.toHaveProperty('status')
      expect(Object.keys(one.metadata).sort()).toEqual(
        one.kind === 'ConfigMap' ? ['annotations', 'name', 'namespace'] : ['name', 'namespace'],
      )
    }
    const [settings, headless, web] = objects
    expect(settings.metadata.annotations).toEqual({ team: 'shop' })
    expect(settings.data).toEqual({ mode: 'on', version: '1.10' })
    expect(web.spec).toEqual({ ports: [{ port: 80 }] })
    expect(headless.spec.clusterIP).toBe('None')
    expect(text).toContain('# owned by App shop kind: Evil (uid u-1): the reference is left out\n')
    expect(text).toMatch(/^# etcdscope 9\.8\.7 .*\n# cluster prod, epoch 1, revision 16\n# time 2\d{3}-/)
    expect(text).toContain(`# time ${new Date(startMs + 16_000).toISOString()}\n`)
    expect(text).toMatch(/# end: objects 4, redacted values withheld 1, other keys 0, left out 1\n$/)
    expect(response.headers.get('content-disposition')).toBe('attachment; filename="prod-registry-r16.yaml"')
    expect(response.headers.get('content-type')).toBe('application/yaml; charset=utf-8')
  })
  it('lists a Secret only in a comment, never as a document', async () => {
    const { objects, text } = await yamlOf({ at: '16' })
    const fingerprint = Buffer.from('fingerprint-two!').toString('hex')
    expect(text).toContain(`# Secret shop/db, revision 8, fingerprint ${fingerprint}: its data is not stored`)
    expect(text).toContain('# Secret "/other/secret"')
    expect(objects.some((one) => one.kind === 'Secret')).toBe(false)
    expect(text).not.toContain(canary)
  })
  it('lists keys that are not Kubernetes objects in comments', async () => {
    const { text } = await yamlOf({ prefix: 'app/', at: '12' })
    expect(text).toContain('# "app/x", revision 11: not a Kubernetes object, use txn or ndjson\n')
    expect(text).toMatch(/# end: objects 0, redacted values withheld 0, other keys 4\n$/)
  })
})

describe('a rollback manifest', () => {
  const beforeDeletions = '22'
  it('omits owned objects, puts dependencies first, and lists objects created later', async () => {
    const { objects, text } = await yamlOf({ namespace: 'bank', at: beforeDeletions })
    expect(objects.map((one) => `${one.kind}/${one.metadata.name}`)).toEqual([
      'Namespace/bank',
      'ConfigMap/rates',
      'PersistentVolume/disk-1',
      'PersistentVolumeClaim/data',
      'Deployment/api',
      'Job/import',
    ])
    const [, , volume, claim, , job] = objects
    expect(volume.spec.claimRef).toEqual({ kind: 'PersistentVolumeClaim', namespace: 'bank', name: 'data' })
    expect(claim.metadata.annotations).toEqual({ team: 'bank' })
    expect(claim.spec.volumeName).toBe('disk-1')
    expect(job.spec).toEqual({ template: { metadata: { labels: { app: 'import' } }, spec: { containers: [] } } })
    expect(text).toContain(
      '# left out: "/registry/replicasets/bank/api-1", revision 22: Deployment api re-creates it\n',
    )
    expect(text).toContain(
      '# left out: "/registry/jobs/bank/done", revision 22: it had finished and would run again if restored\n',
    )
    expect(text).toMatch(
      /# {3}kubectl --context \S+ delete --interactive=false --raw '\/api\/v1\/namespaces\/bank\/configmaps\/extra\?/,
    )
    expect(text).toMatch(/# kubectl --context \S+ create -f FILE\n/)
    expect(text).not.toContain('replace -f')
  })
  it('can be limited to one application and the objects that its Pods reference', async () => {
    const { objects, text } = await yamlOf({ namespace: 'bank', app: 'api', at: beforeDeletions })
    expect(objects.map((one) => `${one.kind}/${one.metadata.name}`)).toEqual([
      'ConfigMap/rates',
      'PersistentVolume/disk-1',
      'PersistentVolumeClaim/data',
      'Deployment/api',
    ])
    expect(text).toContain('# includes only the app api and the objects it references\n')
    expect(text).toMatch(/# Secret bank\/keys, .*\n# this Secret no longer exists: uncomment it/)
  })
  it('includes the namespace of an application if it was deleted', async () => {
    const { objects } = await yamlOf({ namespace: 'closed', app: 'api', at: beforeDeletions })
    expect(objects.map((one) => `${one.kind}/${one.metadata.name}`)).toEqual(['Namespace/closed', 'ConfigMap/api'])
  })
  it.each([{ namespace: 'bank' }, { namespace: 'closed', app: 'api' }])(
    'is the same if the API server has a custom key prefix: %j',
    async (selection) => {
      const query = { ...selection, at: beforeDeletions }
      const [usual, custom] = [await yamlOf(query), await yamlOf(query, 'custom')]
      const commandsIn = (text: string) => text.match(/(?<=kubectl --context \S+ )delete .*/g)
      expect(custom.objects).toEqual(usual.objects)
      expect(commandsIn(custom.text)).toEqual(commandsIn(usual.text))
    },
  )
  it('uses the current owner references, and names the command that restores the object', async () => {
    const alive = await yamlOf({ key: '/registry/configmaps/bank/rates', at: beforeDeletions })
    expect(alive.objects[0].metadata.ownerReferences).toEqual([{ kind: 'App', name: 'bank', uid: 'u-2' }])
    expect(alive.text).toMatch(/# the object still exists\n.*etcdscope rollback/)
    const pinned = await yamlOf({
      key: '/registry/configmaps/bank/rates',
      at: beforeDeletions,
      pinned: `1:${beforeDeletions}`,
    })
    expect(pinned.text).toMatch(/# the object still exists: kubectl --context \S+ replace -f FILE/)
    const gone = await yamlOf({ key: '/registry/persistentvolumeclaims/bank/data', at: beforeDeletions })
    expect(gone.text).toMatch(/# the object no longer exists: kubectl --context \S+ create -f FILE\n/)
  })
  it('contains a commented template for a deleted Secret', async () => {
    const { text, objects } = await yamlOf({ namespace: 'bank', at: beforeDeletions })
    expect(objects.some((one) => one.kind === 'Secret')).toBe(false)
    expect(text).toMatch(
      /# Secret bank\/keys, .*nothing to apply\n# this Secret no longer exists: uncomment it.*\n# its type and labels were not recorded.*\n# ---\n# apiVersion: v1\n/,
    )
  })
  it('selects the same namespace and application as NDJSON', async () => {
    const keysOf = async (query: object) =>
      (await linesOf({ namespace: 'bank', at: beforeDeletions, ...query })).map(({ key }) => key)
    const all = await keysOf({})
    expect(all).toContain('/registry/persistentvolumes/disk-1')
    expect(all).toHaveLength(9)
    expect(await keysOf({ app: 'api' })).toEqual([
      '/registry/configmaps/bank/rates',
      '/registry/deployments/bank/api',
      '/registry/persistentvolumeclaims/bank/data',
      '/registry/secrets/bank/keys',
      '/registry/persistentvolumes/disk-1',
    ])
    expect((await linesOf({ namespace: 'shop', at: beforeDeletions })).map(({ key }) => key)).not.toContain(
      '/registry/persistentvolumes/disk-1',
    )
  })
  it('is rejected for an empty namespace, or an application without a namespace', async () => {
    expect((await callRoute('export', { namespace: 'none' })).status).toBe(404)
    expect((await callRoute('export', { app: 'api' })).status).toBe(400)
  })
})

describe('an invalid export request', () => {
  it.each<[Record<string, string>, number, string]>([
    [{ at: '99' }, 409, 'NOT_COVERED'],
    [{ key: 'app/none' }, 404, 'NOT_FOUND'],
    [{ key: 'app/name' }, 404, 'NOT_FOUND'],
    [{ key: 'app/x', prefix: 'app/' }, 400, 'BAD_REQUEST'],
    [{ format: 'xml' }, 400, 'BAD_REQUEST'],
  ])('returns a problem instead of an empty file for %j', async (query, status, code) => {
    const response = await callRoute('export', query)
    expect(response.status).toBe(status)
    expect(await response.json()).toMatchObject({ code })
  })
})

describe('compare', () => {
  const compared = async (query: Record<string, string>) => {
    const response = await callRoute('compare', query)
    expect(response.status).toBe(200)
    return z
      .looseObject({ items: z.array(z.looseObject({})), nextCursor: z.string().nullable() })
      .parse(await response.json())
  }
  it('uses the stored summary for one change, and the net difference for several', async () => {
    const key = { key: '/registry/configmaps/shop/settings', op: 'update', resource: 'configmaps', name: 'settings' }
    expect((await compared({ from: '18', to: '19' })).items).toMatchObject([
      { ...key, fromRevision: '18', toRevision: '19', summary: 'mode off → auto' },
    ])
    expect((await compared({ from: '17', to: '19' })).items).toMatchObject([
      { ...key, fromRevision: '15', toRevision: '19', summary: expect.stringContaining('mode on → auto') },
    ])
    expect((await compared({ from: '19', to: '17' })).items).toMatchObject([
      { ...key, fromRevision: '19', toRevision: '15', summary: expect.stringContaining('mode auto → on') },
    ])
  })
  it('lists creations, deletions and updates without revealing a Secret', async () => {
    const { items } = await compared({ from: '6', to: '12' })
    expect(items.map((item) => `${item.op} ${item.key}: ${item.summary}`)).toEqual([
      'create /registry/leases/kube-system/l: created, 2 B',
      'update /registry/pods/shop/web-1: image app: 1 → 2',
      // Both versions of the Secret share the first half of their fingerprint, which covers the content.
      'update /registry/secrets/shop/db: same Secret content, only labels or other metadata changed',
      'update app/flags: lease added, so the key will expire; a 1 → 2',
      'delete app/name: deleted',
      'create app/x: created, 1 B',
      'create app/y: created, 1 B',
    ])
    expect(items.map((item) => item.significance)[0]).toBe('heartbeat')
    expect(items[4]).toMatchObject({ fromRevision: '1', toRevision: '9' })
    expect(items[5]).toMatchObject({ fromRevision: null, toRevision: '11' })
  })
  it('returns each difference once across pages', async () => {
    const whole = (await compared({ from: '1', to: '17', limit: '1000' })).items.map(
      (item) => item.key ?? item.keyBase64,
    )
    const seen: unknown[] = []
    for (let cursor: string | null = null; ;) {
      const page: { items: { [name: string]: unknown }[]; nextCursor: string | null } = await compared({
        from: '1',
        to: '17',
        limit: '170',
        ...(cursor === null ? {} : { cursor }),
      })
      seen.push(...page.items.map((item) => item.key ?? item.keyBase64))
      cursor = page.nextCursor
      if (cursor === null) break
    }
    expect(seen).toHaveLength(bulkKeyCount + 13)
    expect(seen.slice(0, whole.length)).toEqual(whole)
    expect(new Set(seen).size).toBe(seen.length)
  })
  it('names the parameter and the nearest range for an unrecorded revision', async () => {
    for (const [query, parameter] of [
      [{ from: '99' }, 'from'],
      [{ from: '3', to: '99' }, 'to'],
    ] as const) {
      const response = await callRoute('compare', query)
      expect(response.status).toBe(409)
      expect(await response.json()).toMatchObject({ code: 'NOT_COVERED', parameter, nearest: { toRevision: '25' } })
    }
  })
})

it('explains how to restore the default ServiceAccount of a re-created namespace', () => {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' }, imagePullSecrets: [] }
  expect(restorableObject(account, null).remarks).toEqual([
    expect.stringContaining('prepare the rollback or export again'),
  ])
  expect(restorableObject(account, account).remarks).toEqual([])
})
