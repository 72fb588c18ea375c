import { expect, it } from 'vitest'
import { listManagerConflicts } from '@/lib/query/changes/managerConflicts'
import { changeRow, clusterRow, emptyRecord, epochRow, fakeReader } from '../../support/fakes/fakeReader'

const encoder = new TextEncoder()

/** Records one write per second, each with its field manager and resulting spec. */
async function responseFor(writes: readonly (readonly [manager: string, spec: object])[]) {
  const record = emptyRecord()
  record.clusters.push(clusterRow({ epochs: [epochRow({ storedRevision: 90n, firstMs: 0, lastMs: 90_000 })] }))
  for (const [at, [manager, spec]] of writes.entries()) {
    const value = encoder.encode(JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: {}, spec }))
    const identity = { resource: 'deployments', namespace: 'shop', name: 'web' }
    record.rows.push(
      changeRow('/registry/deployments/shop/web', at + 1, {
        ...identity,
        value,
        manager,
        op: at === 0 ? 'create' : 'update',
      }),
    )
  }
  const scope = { reader: fakeReader(record), nowMs: Math.max(90, writes.length) * 1_000, version: 'test' }
  return listManagerConflicts(scope, { cluster: 'prod', from: '-1h', to: 'now' })
}
const conflictsOf = async (writes: Parameters<typeof responseFor>[0]) => (await responseFor(writes)).items

const alternating = [3, 1, 3, 1, 3, 1, 3].map(
  (replicas) => [replicas === 1 ? 'argocd-controller' : 'kube-controller-manager', { replicas }] as const,
)

it.each<[string, (readonly [string, object])[]]>([
  ['no other writer', []],
  ['a later write by a third manager', [['kubectl-edit', { replicas: 3, paused: true }]]],
  [
    'later writes by two other managers',
    [
      ['kubectl-edit', { replicas: 3, paused: true }],
      ['helm', { replicas: 3, paused: false }],
    ],
  ],
])('detects two managers that overwrite a field, with %s', async (_others, last) => {
  expect(await conflictsOf([...alternating, ...last])).toMatchObject([
    { field: 'spec.replicas', managers: ['argocd-controller', 'kube-controller-manager'], turns: 4 },
  ])
})

it('reports no conflict if each manager writes its own field', async () => {
  const separateFields = alternating.map(([manager], at) => {
    const mine = Math.ceil(at / 2)
    return [manager, { replicas: mine, minReadySeconds: at - mine }] as const
  })
  expect(await conflictsOf(separateFields)).toEqual([])
})

it.each([
  ['one manager name', true, (n: number) => ['syncer', { image: `till:${n % 2}` }]],
  ['a field that is added and removed', true, (n: number) => (n % 2 ? ['stamper', { fresh: true }] : [null, {}])],
  [
    'upgrades by two managers in turn',
    false,
    (n: number) => [n % 2 ? 'pipeline' : 'kubectl-set', { image: `till:${n}` }],
  ],
  ['an autoscaler alone', false, (n: number) => ['kube-controller-manager', { replicas: 1 + (n % 2) }]],
])('decides whether %s counts as a conflict: %s', async (_name, isConflict, write) => {
  expect(await conflictsOf(Array.from({ length: 16 }, (_, n) => write(n)))).toHaveLength(Number(isConflict))
})

it('sets truncated if only the newest changes of an object were examined', async () => {
  expect((await responseFor(alternating)).truncated).toBe(false)
  const busy = Array.from({ length: 2_100 }, (_, n) => ['robot', { n: n % 2 }] as const)
  expect(await responseFor(busy)).toMatchObject({ items: [{ field: 'spec.n' }], truncated: true })
})

it('sets truncated if a conflict may precede the writes that were sampled', async () => {
  const later = Array.from({ length: 12 }, (_, n) => ['pipeline', { replicas: 3, image: `till:${n}` }] as const)
  expect(await responseFor([...alternating, ...later])).toMatchObject({ items: [], truncated: true })
})
