import { expect, it, onTestFinished } from 'vitest'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openTables } from '../../../support/history/databaseTables'
import { prune } from '../../../support/history/prunedHistory'
import { bytes, change, noEnd, testDatabase, text } from '../testDatabase'

const everyKey = { from: noEnd, to: noEnd }
const page = { limit: 500, afterKey: null, fromKey: null }
const put = (revision: bigint, key: string, more = {}) => change({ revision, key: bytes(key), ...more })
const remove = (revision: bigint, key: string, more = {}) => put(revision, key, { op: 'delete', value: null, ...more })

async function counted() {
  const record = await testDatabase()
  const { writer, reader, cluster, ownership } = record
  const tables = openTables(record.path)
  onTestFinished(tables.close)
  return {
    ...record,
    tables,
    census: () => writer.takeCensus(cluster, ownership, async () => {}, new AbortController().signal),
    appendLate: (...changes) => writer.appendResync({ cluster, ownership, epoch: 1, changes }),
    keysAt: async (revision: bigint, epoch = 1) =>
      (await reader.keysAt(cluster, epoch, revision, everyKey, page)).map(({ key }) => text(key)),
    marked: () => Number(tables.cell('SELECT count(ended_epoch_id) FROM key')),
    cost: () => reader.retentionCost(cluster, { heartbeats: null, events: null, status: null, configuration: null }),
  }
}

it('changes no answer while keys are deleted, created again and pruned', async () => {
  const [own, plain] = [await counted(), await counted()]
  const random = seededRandom(7)
  const live = new Set<string>()
  const answersOf = async ({ reader, cluster, keysAt, cost }: typeof own, from: bigint, to: bigint) => [
    await keysAt(from),
    await reader.treeAt(cluster, 1, from, bytes('/'), 0x2f, page),
    await reader.growth(cluster, { by: 'namespace', epoch: 1, from, to }),
    await reader.differences(
      cluster,
      { from: { epoch: 1, revision: from }, to: { epoch: 1, revision: to } },
      everyKey,
      page,
    ),
    await cost(),
  ]
  for (let last = 30n; last <= 240n; last += 30n) {
    const changes = Array.from({ length: 30 }, (_, at) => {
      const [revision, id] = [last - 29n + BigInt(at), Math.floor(random() * 25)]
      const key = `/${id % 3}/${id}`
      const significance = ['spec', 'status', 'status', 'heartbeat'][Math.floor(random() * 4)]
      const more = id < 4 ? { resource: 'events', significance: 'heartbeat' } : { significance }
      if (random() < 0.5 && live.delete(key)) return remove(revision, key, more)
      const op = live.has(key) ? 'update' : 'create'
      live.add(key)
      return put(revision, key, { ...more, op })
    })
    const { atMs } = change({ revision: last - 20n })
    for (const record of [own, plain]) {
      await record.append(changes)
      await prune(record, { status: atMs, events: atMs - 3_000 })
    }
    if (last % 90n !== 0n) await own.census()
    expect(await own.keysAt(last)).toEqual([...live].sort())
    for (const from of [last / 4n, last / 2n, last - 25n, last])
      expect(await answersOf(own, from, last)).toEqual(await answersOf(plain, from, last))
  }
  expect([own.marked() > 2, plain.marked()]).toEqual([true, 0])
})

it('finds the keys of a small range at each revision, among many that were deleted', async () => {
  const { reader, cluster, append, census, marked } = await counted()
  const keyOf = (at: number) => `/${at % 100 === 0 ? 'few' : 'many'}/${String(at).padStart(4, '0')}`
  // Key N is created at the revision 2N + 2, and deleted when 250 more have been created.
  const writes = Array.from({ length: 2_000 }, (_, at) => [
    put(BigInt(2 * at + 2), keyOf(at), { op: 'create' }),
    ...(at < 250 ? [] : [remove(BigInt(2 * at + 3), keyOf(at - 250))]),
  ])
  await append(writes.flat())
  await census()
  expect(marked()).toBe(1_750)
  const range = { from: bytes('/few/'), to: bytes('/few0') }
  const existingAt = (revision: number) =>
    Array.from({ length: 20 }, (_, at) => 100 * at)
      .filter((at) => 2 * at + 2 <= revision && revision < 2 * (at + 250) + 3)
      .map(keyOf)
  for (const revision of [2, 201, 202, 502, 503, 1_500, 4_001]) {
    const keys = await reader.keysAt(cluster, 1, BigInt(revision), range, page)
    expect(keys.map(({ key }) => text(key))).toEqual(existingAt(revision))
    const tree = await reader.treeAt(cluster, 1, BigInt(revision), range.from, 0x2f, page)
    expect(tree.map(({ key }) => text(key))).toEqual(existingAt(revision))
  }
})

it('finds and counts late changes, before and after the next census', async () => {
  const { append, appendLate, census, keysAt, cost, marked } = await counted()
  await append([put(2n, '/a'), remove(3n, '/a'), put(4n, '/b'), put(8n, '/c'), remove(9n, '/c')])
  await census()
  expect(marked()).toBe(2)
  await appendLate(put(5n, '/a'), remove(6n, '/b'))
  for (const marks of [1, 2, 2]) {
    expect([await keysAt(9n), (await cost()).configuration.changes, marked()]).toEqual([['/a'], 7, marks])
    await census()
  }
})

it('hides no key in another epoch than that of its deletion', async () => {
  const { writer, cluster, ownership, append, census, keysAt, marked } = await counted()
  await append([put(2n, '/a'), put(3n, '/b'), put(4n, '/c'), remove(5n, '/b'), remove(6n, '/c')])
  await writer.openEpoch(cluster, ownership, {
    etcdClusterId: 'b',
    kind: 'restored',
    reason: 'restored',
    atMs: 1_700_000_001_000,
  })
  await append([put(2n, '/a'), put(3n, '/b'), remove(4n, '/a')])
  await census()
  expect([await keysAt(6n), await keysAt(4n, 2), marked()]).toEqual([['/a'], ['/b'], 2])
})
