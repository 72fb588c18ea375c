import { afterAll, beforeAll, expect, it } from 'vitest'
import { endpoints } from '@/lib/contract'
import { changes } from '@/lib/query/changes/changes'
import { exportKeys } from '@/lib/query/evidence/export'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { seededRandom } from '../../support/generators/seededRandom'
import { request } from '../../support/history/prunedHistory'
import { openTemporaryStore, put } from './recordedStore'

const random = seededRandom(4)
const pick = <T>(choices: readonly T[]) => choices[Math.floor(random() * choices.length)]

const configMap = (revision: number, name: string, more: object, namespace = 'shop') =>
  put(
    revision,
    `/registry/configmaps/${namespace}/${name}`,
    `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"${name}"},"data":{"mode":"${pick(['fast', 'slow'])}"}}`,
    { resource: 'configmaps', namespace, name, manager: 'kubectl-edit', op: 'update', ...more },
  )

let store: Awaited<ReturnType<typeof openTemporaryStore>>
const scope = () => ({ reader: store.reader, nowMs: Date.now(), version: 'test' })

beforeAll(async () => {
  store = await openTemporaryStore()
  const cluster = await store.writer.ensureCluster('prod', 'apiserver', false)
  const ownership = await store.writer.acquire(cluster, 'test', 600_000, Date.now())
  const others = Array.from({ length: 60 }, (_, at) =>
    configMap(
      at + 2,
      `other-${at < 19 ? at : at % 25}`,
      {
        origin: at < 19 ? 'resync' : pick(['watch', 'watch', 'resync']),
        manager: pick(['kubectl-edit', 'helm', 'kube-controller-manager', null]),
        significance: pick(['spec', 'metadata', 'status', 'heartbeat']),
      },
      pick(['shop', 'bank']),
    ),
  )
  await store.writer.beginFirstRead(cluster, ownership, 20n)
  const all = [configMap(1, 'found', { origin: 'resync' }), ...others]
  await store.writer.append({ cluster, epoch: 1, ownership, changes: all, through: 61n })
})
afterAll(() => store.close())

async function linesOf({ pieces }: { pieces: AsyncIterable<string> }) {
  return (await Array.fromAsync(pieces)).map((piece) => JSON.parse(piece))
}

async function exported(query: object) {
  const input = { cluster: 'prod', ...endpoints.exportChanges.query.parse({ format: 'ndjson', ...query }) }
  return (await linesOf(await exportChanges(scope(), input))).slice(1)
}

it('exports an object that the first read found as one of People, and says how it was found', async () => {
  expect(await exported({ people: 'true', name: 'found' })).toMatchObject([
    { name: 'found', note: expect.stringContaining('the first read found') },
    { changes: 1, excluded: [] },
  ])
})

it('exports the changes that History lists, and counts the others that match without the filter by author', async () => {
  const choices = {
    people: ['true', 'true'],
    author: ['helm', '-helm'],
    q: ['other-1', 'fast', 'cm/found'],
    namespace: ['shop'],
    manager: ['kubectl-edit'],
    significance: ['spec,metadata', 'spec,metadata,status'],
    prefix: ['/registry/configmaps/bank/'],
    toRevision: ['30'],
  }
  let withRows = 0
  for (let round = 0; round < 60; round++) {
    const query = Object.fromEntries(
      Object.entries(choices).flatMap(([name, values]) =>
        random() < (name === 'people' ? 0.6 : 0.25) ? [[name, pick(values)]] : [],
      ),
    )
    const input = { cluster: 'prod', ...endpoints.changes.query.parse({ ...query, order: 'asc', limit: '1000' }) }
    const listed = (await changes(scope(), input)).items.map(({ revision }) => revision)
    const rows = await exported(query)
    const { excluded = [] } = rows.pop()
    expect(
      rows.map(({ revision }) => revision),
      JSON.stringify(query),
    ).toEqual(listed)
    const { people: _, author: __, ...byAnyone } = query
    const left = excluded.reduce((sum, one) => sum + one.changes, 0)
    expect(listed.length + left, JSON.stringify(query)).toBe((await exported(byAnyone)).length - 1)
    withRows += Number(listed.length > 0)
  }
  expect(withRows).toBeGreaterThan(20)
})

it.each([
  ['/registry/configmaps/shop/', '20'],
  ['/registry/configmaps/shop/', 'now'],
  ['registry/configmaps/shop/', '40'],
])('exports the keys that Keys lists for %s at %s', async (prefix, at) => {
  const query = { prefix, at }
  const listed = await request(store, 'keys', { ...query, limit: '1000' })
  const input = { cluster: 'prod', ...endpoints.export.query.parse({ ...query, format: 'ndjson' }) }
  const lines = await linesOf(await exportKeys(scope(), input))
  expect(lines.length).toBeGreaterThan(3)
  expect(lines.map(({ key }) => key)).toEqual(listed.items.map(({ key }) => key))
})
