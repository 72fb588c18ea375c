// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { createDescriber } from '@/lib/applications'
import { joinSmallPages } from '@/lib/collector/apiserver/joinSmallPages'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { resync } from '@/lib/collector/recording/resync'
import { seededRandom } from '../../support/generators/seededRandom'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'

const spanOf = (resource: string) => ({ fromKey: Buffer.from(`/${resource}/`), toKey: Buffer.from(`/${resource}0`) })

async function* pagesOf(lists: Iterable<[string, string[]]>, modRevision: bigint, valueBytes = 1) {
  const version = {
    value: Buffer.alloc(valueBytes, 'x'),
    modRevision,
    createRevision: modRevision,
    version: 1n,
    leaseId: 0n,
  }
  for (const [resource, keys] of lists) {
    const { fromKey, toKey } = spanOf(resource)
    yield { fromKey, nextKey: toKey, kvs: keys.map((key) => ({ type: 'put', key: Buffer.from(key), ...version })) }
  }
}

it.each([1, 2, 3])('deletes only the missing keys of the resources that were read (seed %i)', async (seed) => {
  const random = seededRandom(seed)
  const database = await openWorkloadDatabase()
  onTestFinished(() => database.close())
  const { writer, cluster, ownership } = database
  const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1) })
  const context = { changeWriter: createChangeWriter(writer, describer), cluster, ownership, nowMs: Date.now }
  const expected = new Map(Array.from({ length: 40 }, (_, at): [string, string[]] => [`r${100 + at}`, []]))
  const randomKeys = (resource: string) =>
    Array.from({ length: resource.endsWith('7') ? 1_100 : 3 }, (_, at) => `/${resource}/${1_000 + at}`).filter(
      () => random() < 0.5,
    )
  for (const revision of [10n, 20n, 30n]) {
    const readable = [...expected.keys()].filter(() => random() < 0.7)
    const lists = new Map(readable.map((resource) => [resource, randomKeys(resource)]))
    for (const [resource, keys] of lists) expected.set(resource, keys)
    const pages = joinSmallPages(pagesOf(lists, revision - 1n), () => false, { nowMs: () => 0 })
    const cursor = await writer.cursor(cluster)
    expect(await resync(pages, revision, cursor, { kind: 'lost', reason: 'test' }, context)).toBeNull()
    const live = await writer.liveKeys(cluster, 1, [...expected.keys()].map(spanOf))
    expect(live.map((keys) => keys.map(({ key }) => Buffer.from(key).toString()))).toEqual([...expected.values()])
  }
})

it.each([
  { name: 'joins small pages', isUrgent: false, valueBytes: 1, sizes: [3] },
  { name: 'does not delay an urgent page', isUrgent: true, valueBytes: 1, sizes: [1, 1, 1] },
  { name: 'lets the throttle see each slow list', isUrgent: false, valueBytes: 1, listMs: 2_000, sizes: [1, 1, 1] },
  { name: 'does not collect large values', isUrgent: false, valueBytes: 1_000_000, sizes: [1, 1, 1] },
])('$name', async ({ isUrgent, valueBytes, sizes, listMs = 0 }) => {
  let readings = 0
  const clock = { nowMs: () => listMs * readings++ }
  const lists = new Map(['a', 'b', 'c'].map((resource) => [resource, [`/${resource}/1`]]))
  const found: number[] = []
  for await (const { kvs } of joinSmallPages(pagesOf(lists, 2n, valueBytes), () => isUrgent, clock))
    found.push(kvs.length)
  expect(found).toEqual(sizes)
})
