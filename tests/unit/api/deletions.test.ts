import { afterAll, beforeAll, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { deletions } from '@/lib/query/changes/deletions'
import { provideServerContext } from '@/lib/query/service/serverContext'
import type { StoreReader } from '@/lib/store'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore, put, startMs } from './recordedStore'
import { callRoute } from './routes'

let reader: StoreReader
const cleanups: (() => Promise<void> | void)[] = []
afterAll(async () => {
  for (const step of cleanups) await step()
})

const stored = (kind: string, metadata: object, parts: object = {}) =>
  JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'x', ...metadata }, ...parts })
const deletionRequested = {
  op: 'update',
  summary: 'deletion requested',
  marks: ['deletion-requested'],
  significance: 'spec',
} as const
const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' }

beforeAll(async () => {
  const store = await openTemporaryStore()
  reader = store.reader
  const cluster = await store.writer.ensureCluster('prod', 'etcd', false)
  const ownership = await store.writer.acquire(cluster, 'test', 600_000, Date.now())
  if (!ownership) throw new Error('the lease of a new cluster was refused')
  const identity = (resource: string, namespace: string | null, name: string) => ({ resource, namespace, name })
  const changes = [
    put(
      1,
      '/registry/namespaces/old',
      stored('Namespace', terminating, {
        spec: { finalizers: ['kubernetes'] },
        status: {
          conditions: [{ type: 'NamespaceContentRemaining', status: 'True', message: 'widgets. has 1 instance' }],
        },
      }),
      { ...identity('namespaces', null, 'old'), ...deletionRequested },
    ),
    put(
      2,
      '/registry/persistentvolumeclaims/shop/data',
      stored('PersistentVolumeClaim', {
        ...terminating,
        finalizers: ['kubernetes.io/pvc-protection', 'acme.example/backup'],
      }),
      { ...identity('persistentvolumeclaims', 'shop', 'data'), ...deletionRequested },
    ),
    put(3, '/registry/configmaps/shop/gone', stored('ConfigMap', terminating), {
      ...identity('configmaps', 'shop', 'gone'),
      ...deletionRequested,
    }),
    put(4, '/registry/configmaps/shop/gone', null, {
      ...identity('configmaps', 'shop', 'gone'),
      op: 'delete',
      valueBytes: 0,
      version: 0n,
      createRevision: 0n,
    }),
    ...[5, 6].map((revision) =>
      put(revision, '/registry/secrets/shop/token', null, {
        ...identity('secrets', 'shop', 'token'),
        ...deletionRequested,
        summary: 'value redacted, 90 B, same content, only labels or other metadata changed, deletion requested',
        fingerprint: new Uint8Array(16).fill(revision),
        createRevision: 1n,
      }),
    ),
  ]
  await store.writer.append({ cluster, epoch: 1, ownership, changes, through: 6n })
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: store.reader,
    version: '1',
    startedAtMs: Date.now(),
    settings: { databaseUrl: 'file:record.db', clusters: [{ name: 'prod', endpoints: ['http://10.0.0.1:2379'] }] },
  })
  cleanups.push(dispose, store.close)
})

it('lists pending deletions oldest first, and explains each finalizer', async () => {
  const { items } = await (await callRoute('deletions')).json()
  expect(items).toMatchObject([
    {
      kind: 'Namespace',
      name: 'old',
      waitsFor: [{ finalizer: 'kubernetes', words: 'waiting for all objects in the namespace to be deleted' }],
      remarks: ['widgets. has 1 instance'],
    },
    {
      kind: 'PersistentVolumeClaim',
      namespace: 'shop',
      name: 'data',
      waitsFor: [
        { finalizer: 'kubernetes.io/pvc-protection', words: 'a Pod still uses the claim' },
        {
          finalizer: 'acme.example/backup',
          words: 'the acme.example controller must remove this finalizer: check that it is running',
        },
      ],
    },
    {
      kind: 'Secret',
      name: 'token',
      since: new Date(startMs + 5_000).toISOString(),
      remarks: ['its finalizers, which are redacted with its value'],
    },
  ])
})

it('hides other namespaces and Namespace objects from a caller limited to one namespace', async () => {
  const limited = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
  const { items } = await deletions({ reader: limited, nowMs: Date.now(), version: '1' }, { cluster: 'prod' } as never)
  expect(items.map(({ name }) => name)).toEqual(['data', 'token'])
})
