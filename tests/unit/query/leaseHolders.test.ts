import { describe, expect, it } from 'vitest'
import { controllerCandidates } from '@/lib/history/problems/controllerCandidates'
import { applications } from '@/lib/query/applications/applications'
import { leaseHolders } from '@/lib/query/changes/leaseHolders'
import { etcdUsers, leases } from '@/lib/query/members/liveEtcd'
import { changeRow, clusterRow, emptyRecord, epochRow, fakeReader } from '../../support/fakes/fakeReader'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'

const encoder = new TextEncoder()
const leaseRow = (namespace: string, name: string, revision: number, spec: object, summary: string | null = null) =>
  changeRow(`/registry/leases/${namespace}/${name}`, revision, {
    resource: 'leases',
    namespace,
    name,
    summary,
    value: encoder.encode(
      JSON.stringify({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { namespace, name }, spec }),
    ),
  })

function scopeOf(rows: ReturnType<typeof changeRow>[]) {
  const record = emptyRecord()
  record.clusters.push(clusterRow({ epochs: [epochRow({ storedRevision: 90n, firstMs: 0, lastMs: 90_000 })] }))
  record.rows.push(...rows)
  return { reader: fakeReader(record), nowMs: 100_000, version: 'test' }
}

describe('leaseHolders', () => {
  const scheduler = { holderIdentity: 'b_1', leaseTransitions: 1, acquireTime: '2026-03-01T12:00:00.000000Z' }
  const queryHolders = (rows: ReturnType<typeof changeRow>[]) =>
    leaseHolders(scopeOf(rows), { cluster: 'prod', from: '-90s', to: 'now' })

  it('lists leader election Leases and their holder changes', async () => {
    const { items, changes } = await queryHolders([
      leaseRow('kube-system', 'kube-scheduler', 20, { ...scheduler, holderIdentity: 'a_1' }, 'renewed by a_1'),
      leaseRow('kube-system', 'kube-scheduler', 30, scheduler, 'holder a_1 → b_1'),
      leaseRow('kube-system', 'apiserver-x', 31, { holderIdentity: 'apiserver-x_9' }, 'renewed by apiserver-x_9'),
      leaseRow('kube-node-lease', 'node-1', 32, { holderIdentity: 'node-1', acquireTime: scheduler.acquireTime }),
    ])
    expect(items).toEqual([
      {
        key: '/registry/leases/kube-system/kube-scheduler',
        namespace: 'kube-system',
        name: 'kube-scheduler',
        holder: 'b_1',
        since: '2026-03-01T12:00:00.000Z',
        transitions: 1,
      },
    ])
    expect(changes).toMatchObject([{ name: 'kube-scheduler', revision: '30', from: 'a_1', to: 'b_1' }])
  })

  it('reports no holder for a released Lease', async () => {
    const { items, changes } = await queryHolders([
      leaseRow('kube-system', 'kube-scheduler', 30, { ...scheduler, holderIdentity: '' }, 'holder a_1 → nobody'),
    ])
    expect(items[0]?.holder).toBeNull()
    expect(changes).toMatchObject([{ from: 'a_1', to: null }])
  })
})

it.each([
  [15, null, ['b', null]],
  [600, 'b', ['b']],
])('shows a Lease of %i seconds without a renewal as held by %s', async (leaseDurationSeconds, holder, terms) => {
  const spec = { holderIdentity: 'b', leaseTransitions: 1, leaseDurationSeconds }
  const scope = scopeOf([{ ...leaseRow('kube-system', 'kube-scheduler', 30, spec), atMs: 30_000 }])
  const [{ leadership }] = (await applications(scope, { cluster: 'prod', from: '-90s', to: 'now' })).items
  expect([leadership.holder, leadership.terms.map((term) => term.holder)]).toEqual([holder, terms])
  expect((await applications(scope, { cluster: 'prod', from: '-90s', to: 'now', leases: 'false' })).items).toEqual([])
})

it.each([
  ['lists a scheduler whose Lease expired while a Node renews its own', 'kube-scheduler', 15, 80_000, 1],
  ['does not list it if no Lease was recorded afterwards', 'kube-scheduler', 15, 50_000, 0],
  ['does not list it while its Lease is valid', 'kube-scheduler', 600, 80_000, 0],
  ['does not list the old Lease of an uninstalled operator', 'kube-vip', 15, 80_000, 0],
])('controllerCandidates %s', async (_case, name, leaseDurationSeconds, nodeRenewedMs, count) => {
  const spec = { holderIdentity: 'b', leaseTransitions: 1, leaseDurationSeconds }
  const scope = scopeOf([
    { ...leaseRow('kube-system', name, 30, spec), atMs: 30_000 },
    { ...leaseRow('kube-node-lease', 'node-1', 50, { holderIdentity: 'node-1' }), atMs: nodeRenewedMs },
  ])
  const cluster = await scope.reader.cluster('prod')
  const point = { epoch: 1, revision: cluster.epochs[0].storedRevision, atMs: scope.nowMs }
  expect(await controllerCandidates({ scope, cluster, point })).toHaveLength(count)
})

describe('live etcd queries', () => {
  it('name the leader or oldest candidate as a lease holder, never a waiter', async ({ onTestFinished }) => {
    const cases = [
      ['worker-3', ['/locks/a', { holder: 'worker-3' }]],
      ['worker-4', ['/election/2', 'worker-4']],
      [null, ['/election/3', 'worker-5']],
      ['lease 4', ['/nightly/4', '']],
      [null, ['/nightly/5', '']],
      ['birch', ['/service/pg/leader', 'birch'], ['/service/pg/members/birch', { conn_url: 'x', role: 'master' }]],
      [null, ['/app/config', 'worker-6']],
      [null, ['/locks/b', { holder: 'worker-7' }], ['/locks/c', { holder: 'worker-8' }]],
    ]
    const writes = cases.flatMap(([, ...keys], at) => keys.map((write) => [...write, at + 1]))
    const { scope, dispose } = await recordPlain(eventsOf(writes))
    onTestFinished(dispose)
    const items = cases.map(([, ...keys]) => ({ keys: keys.length, firstKeys: keys.map(([key]) => ({ key })) }))
    const response = await leases({ ...scope, etcd: { leases: async () => ({ items }) } }, { cluster: 'plain' })
    expect(response.items.map(({ holder }) => holder)).toEqual(cases.map(([holder]) => holder))
  })

  it('reject with UNREACHABLE in a process without etcd connections', async () => {
    await expect(etcdUsers(scopeOf([]) as never, { cluster: 'prod' } as never)).rejects.toMatchObject({
      code: 'UNREACHABLE',
    })
  })
})
