import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { provideServerContext } from '@/lib/query/service/serverContext'
import type { ChangeInput } from '@/lib/store'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore, put, startMs } from './recordedStore'
import { callRoute } from './routes'

/** Tests the multi-cluster endpoints against a real database. */

const cleanups: (() => Promise<void> | void)[] = []
const labels = {
  'eu-1': { environment: 'production', region: 'eu' },
  'eu-2': { environment: 'staging', region: 'eu' },
  us: { environment: 'production', region: 'us' },
} as const
type Name = keyof typeof labels
const names = Object.keys(labels) as Name[]

const object = (kind: string, name: string, uid: string, more: object = {}, metadata: object = {}) =>
  JSON.stringify({
    kind,
    apiVersion: 'v1',
    metadata: { name, namespace: 'shop', uid, creationTimestamp: '2026-01-01T00:00:00Z', ...metadata },
    ...more,
  })
const at = (resource: string, name: string) => ({ resource, namespace: 'shop', name })
const bytes = (text: string) => new TextEncoder().encode(text)
const secret = (revision: number, content: string) =>
  put(revision, '/registry/secrets/shop/db', null, {
    ...at('secrets', 'db'),
    fingerprint: bytes(content),
    valueBytes: 100,
  })

/** Each cluster has the same application, with a few differences that the tests check. */
function shopOf(cluster: Name): ChangeInput[] {
  const uid = `uid-${cluster}`
  const image = cluster === 'us' ? 'web:2' : 'web:1'
  return [
    put(
      1,
      '/registry/configmaps/shop/flags',
      object('ConfigMap', 'flags', uid, { data: { mode: 'on' } }),
      at('configmaps', 'flags'),
    ),
    put(
      2,
      '/registry/deployments/shop/web',
      object('Deployment', 'web', uid, {
        spec: { template: { spec: { containers: [{ name: 'web', image }] } } },
        status: { ready: cluster },
      }),
      at('deployments', 'web'),
    ),
    put(
      3,
      `/registry/pods/shop/web-${cluster}`,
      object(
        'Pod',
        `web-${cluster}`,
        uid,
        {},
        { ownerReferences: [{ kind: 'ReplicaSet', name: 'web', controller: true }] },
      ),
      at('pods', `web-${cluster}`),
    ),
    // Only the first half of a fingerprint covers the Secret's data. The second half covers its metadata.
    secret(4, `${cluster === 'us' ? 'password' : 'geheimni'}${cluster.padEnd(8)}`),
    put(5, `/registry/leases/shop/${cluster}`, '{}', { ...at('leases', cluster), significance: 'heartbeat' }),
    ...(cluster === 'eu-2'
      ? [put(6, '/registry/configmaps/shop/trial', object('ConfigMap', 'trial', uid), at('configmaps', 'trial'))]
      : []),
    // Some changes in different clusters share the same millisecond.
    ...Array.from({ length: 40 }, (_, n) =>
      put(10 + n, `app/${cluster}/${n}`, `v${n}`, {
        atMs: startMs + 20_000 + Math.floor(n / (names.indexOf(cluster) + 1)) * 50,
      }),
    ),
  ]
}

beforeAll(async () => {
  const store = await openTemporaryStore()
  for (const name of names) {
    const cluster = await store.writer.ensureCluster(name, 'etcd', false)
    const ownership = await store.writer.acquire(cluster, 'test', 600_000, Date.now())
    if (!ownership) throw new Error('the lease of a new cluster was refused')
    await store.writer.append({ cluster, epoch: 1, ownership, changes: shopOf(name), through: 60n })
    const document = {
      state: 'live',
      since: new Date(startMs).toISOString(),
      error: null,
      version: null,
      clusterId: null,
      leader: null,
      raftTerm: null,
      revision: '60',
      compactRevision: null,
      storedRevision: '60',
      lagMs: 0,
      eventsPerSecond: 0,
      healthy: true,
      members: [],
      alarms: [],
      endpoint: null,
      labels: labels[name],
    }
    await store.writer.writeStatusDocument(cluster, { state: 'live', document, atMs: Date.now() })
  }
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: store.reader,
    version: '9.8.7',
    startedAtMs: Date.now(),
    settings: { databaseUrl: 'file:record.db', clusters: [] },
  })
  cleanups.push(dispose, store.close)
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

async function responseOf(name: Parameters<typeof callRoute>[0], query: Record<string, string>, of?: Name) {
  const response = await callRoute(name, query, of === undefined ? {} : { params: { cluster: of } })
  const body = await response.json()
  expect(response.status, JSON.stringify(body)).toBe(200)
  return body
}

describe('the change list of all clusters', () => {
  const idOf = (item: { cluster: string; revision: string }) => `${item.cluster} ${item.revision}`

  it.each([1, 7, 100])('returns each change once, newest first, in pages of %i', async (limit) => {
    const found: { cluster: string; revision: string; at: string }[] = []
    let cursor: string | null = ''
    while (cursor !== null) {
      const page: { items: typeof found; nextCursor: string | null } = await responseOf('allChanges', {
        limit: String(limit),
        ...(cursor === '' ? {} : { cursor }),
      })
      found.push(...page.items)
      cursor = page.nextCursor
    }
    expect(new Set(found.map(idOf)).size).toBe(names.reduce((sum, name) => sum + shopOf(name).length, 0))
    expect(found).toHaveLength(new Set(found.map(idOf)).size)
    expect(found.map(({ at: time }) => time)).toEqual(
      found
        .map(({ at: time }) => time)
        .toSorted()
        .toReversed(),
    )
    for (const name of names) {
      const own = found.filter(({ cluster }) => cluster === name).map(({ revision }) => Number(revision))
      expect(own).toEqual(own.toSorted((a, b) => b - a))
    }
  })

  it.each([
    [{ label: 'environment=production' }, ['eu-1', 'us']],
    [{ label: 'environment=production,environment=staging,region=eu' }, ['eu-1', 'eu-2']],
    [{ label: 'region' }, ['eu-1', 'eu-2', 'us']],
    [{ cluster: 'us,eu-2' }, ['eu-2', 'us']],
    [{ label: 'region=moon' }, []],
  ])('filters by %o', async (query, clusters) => {
    const { items } = await responseOf('allChanges', { resource: 'deployments', ...query })
    expect(items.map(({ cluster }: { cluster: string }) => cluster).toSorted()).toEqual(clusters)
  })

  it('excludes resources that start with a minus, and keeps keys without a resource', async () => {
    const { items } = await responseOf('allChanges', { resource: '-pods,-secret,-leases', q: 'shop', cluster: 'us' })
    expect(items.map(({ resource }: { resource: string }) => resource)).toEqual(['deployments', 'configmaps'])
    const plain = await responseOf('allChanges', { resource: '-pods', prefix: 'app/', cluster: 'us', limit: '3' })
    expect(plain.items).toHaveLength(3)
  })

  it('returns 404 for an unknown cluster', async () => {
    const response = await callRoute('allChanges', { cluster: 'us,mars' })
    expect([response.status, (await response.json()).parameter]).toEqual([404, 'cluster'])
  })
})

it('searches all clusters and lists only those with matches', async () => {
  const { items } = await responseOf('searchClusters', { q: 'trial' })
  expect(items).toMatchObject([{ cluster: 'eu-2', objects: [{ name: 'trial' }], workloads: [] }])
  const everywhere = await responseOf('searchClusters', { q: 'flags' })
  expect(everywhere.items.map(({ cluster }: { cluster: string }) => cluster)).toEqual(names)
})

it("reports each cluster's write rate and noise count in the overview", async () => {
  const { items } = await responseOf('overview', { from: '-1h', step: '10m' })
  expect(items).toMatchObject(
    names.map((cluster) => ({ cluster, leaderChanges: [], workloads: null, written: { noise: 1 } })),
  )
  // A rate divides by recorded time, so only the intervals after the start of the recording have their full length.
  const [first] = (await responseOf('overview', { from: new Date(startMs + 8_000).toISOString(), step: '10s' })).items
  const sum = first.written.points.reduce((all: number, [, rate]: [number, number | null]) => all + (rate ?? 0) * 10, 0)
  expect(Math.round(sum)).toBe(40)
})

it("estimates each cluster's daily storage growth by resource", async () => {
  const { items } = await responseOf('recordCosts', { from: '-1h', cluster: 'us' })
  const [cost] = items
  const changes = shopOf('us').length
  expect(cost.changesPerDay).toBe(Math.round((changes * 86_400_000) / cost.overMs))
  expect(cost.resources).toHaveLength(cost.total)
  expect(cost.resources[0]).toMatchObject({ resource: '' })
  const sum = cost.resources.reduce((all: number, one: { bytesPerDay: number }) => all + one.bytesPerDay, 0)
  expect(Math.abs(sum / cost.bytesPerDay - 1)).toBeLessThan(0.01)
  // The values are only a few bytes, so this is mostly the overhead of the row, its indexes and its header.
  expect(cost.bytesPerDay / cost.changesPerDay).toBeGreaterThan(80)
  expect(cost.bytesPerDay / cost.changesPerDay).toBeLessThan(250)
})

describe('comparing two clusters', () => {
  const compared = async (query: Record<string, string>) => {
    const { items, nextCursor } = await responseOf('compare', { prefix: '/registry/', from: 'now', ...query }, 'eu-1')
    return { nextCursor, items: items.map(({ op, key }: { op: string; key: string }) => `${op} ${key.slice(10)}`) }
  }

  it('ignores UIDs, timestamps, owned objects and Secrets with equal data', async () => {
    expect(await compared({ with: 'eu-2' })).toEqual({ nextCursor: null, items: ['create configmaps/shop/trial'] })
    expect(await compared({ with: 'us' })).toEqual({
      nextCursor: null,
      items: ['update deployments/shop/web', 'update secrets/shop/db'],
    })
  })

  it('continues from a page cursor', async () => {
    const first = await compared({ with: 'us', limit: '1' })
    expect(first.items).toEqual(['update deployments/shop/web'])
    const rest = await compared({ with: 'us', limit: '5', cursor: first.nextCursor })
    expect(rest).toEqual({ nextCursor: null, items: ['update secrets/shop/db'] })
  })

  it('shows the field differences of one key', async () => {
    const key = '/registry/deployments/shop/web'
    const { changes } = await responseOf('diff', { key, from: 'now', with: 'us' }, 'eu-1')
    expect(changes).toEqual([
      { path: 'spec.template.spec.containers[name=web].image', op: 'replace', before: 'web:1', after: 'web:2' },
    ])
  })
})
