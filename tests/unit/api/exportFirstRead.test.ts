import { expect, it, onTestFinished } from 'vitest'
import { endpoints } from '@/lib/contract'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { openTemporaryStore, put } from './recordedStore'

const configMap = (revision: number, name: string, origin: 'resync' | 'watch') =>
  put(
    revision,
    `/registry/configmaps/shop/${name}`,
    `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"${name}"}}`,
    {
      ...{ resource: 'configmaps', namespace: 'shop', name, manager: 'kubectl-edit', op: 'update', origin },
    },
  )

it("does not export what the first read found as people's changes", async () => {
  const { writer, reader, close } = await openTemporaryStore()
  onTestFinished(close)
  const cluster = await writer.ensureCluster('prod', 'apiserver', false)
  const ownership = await writer.acquire(cluster, 'test', 600_000, Date.now())
  const changes = [configMap(5, 'found', 'resync'), configMap(11, 'seen', 'watch'), configMap(12, 'relisted', 'resync')]
  await writer.beginFirstRead(cluster, ownership, 10n)
  await writer.append({ cluster, epoch: 1, ownership, changes, through: 12n })
  const rowsOf = async (query: object) => {
    const input = { cluster: 'prod', ...endpoints.exportChanges.query.parse({ format: 'ndjson', ...query }) }
    const rows = []
    for await (const piece of (await exportChanges({ reader, nowMs: Date.now(), version: 'test' }, input)).pieces)
      rows.push(JSON.parse(piece))
    return rows.slice(1)
  }
  expect(await rowsOf({ people: 'true' })).toMatchObject([
    { name: 'seen' },
    { name: 'relisted' },
    { changes: 2, excluded: [{ author: expect.stringContaining('first read'), changes: 1 }] },
  ])
  const [found] = await rowsOf({})
  expect(found).toMatchObject({ name: 'found', note: expect.stringContaining('the first read found') })
})
