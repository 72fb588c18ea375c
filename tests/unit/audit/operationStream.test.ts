import { expect, it } from 'vitest'
import { operationsIn } from '@/lib/format/changeEntries'
import { AuthorTally } from '@/lib/query/report/coverSheet/authorTally'
import { OperationStream } from '@/lib/query/report/coverSheet/operationStream'
import { seededRandom } from '../../support/generators/seededRandom'

const by = (user: string, certainty = 'likely') => ({ user, actingAs: null, tool: 'kubectl', certainty })

function write(revision: number, atMs: number, given: { tool?: string; writer?: string; [field: string]: unknown }) {
  const { tool, writer = tool, drain, ...rest } = given
  const grouping = { ...(tool && { operation: { writer, tool, title: tool, atMs } }), ...(drain && { drain }) }
  const at = new Date(atMs).toISOString()
  return {
    epoch: 1,
    revision: String(revision),
    ordinal: 0,
    at,
    op: 'update',
    key: `k${revision}`,
    manager: null,
    grouping,
    ...rest,
  }
}

function streamed(changes, pageSize: number, limits?) {
  const found = []
  const stream = new OperationStream((operation) => found.push(operation), limits)
  for (let at = 0; at < changes.length; at += pageSize) stream.add(changes.slice(at, at + pageSize))
  const beforeEnd = found.length
  stream.end()
  const spans = found.map(({ first, last, changes: count }) => [Number(first.revision), Number(last.revision), count])
  return { spans: spans.sort(([a], [b]) => a - b), beforeEnd }
}

it.each([1, 2, 3, 4, 5])('finds the operations of the whole list, whatever the pages: seed %i', (seed) => {
  const random = seededRandom(seed)
  const pick = (items) => items[Math.floor(random() * items.length)]
  let [atMs, drain] = [0, 'drain 0']
  const changes = Array.from({ length: 2_000 }, (_, at) => {
    atMs += random() < 0.9 ? pick([5, 50, 400]) : pick([2_000, 40_000, 1_000_000, 4_000_000])
    const tool = pick(['helm', 'sync', 'command', 'command', 'drain', undefined])
    if (random() < 0.03) {
      drain = `drain ${at}`
      return write(at, atMs, { tool: 'command', drain })
    }
    const writer = tool === 'drain' ? drain : tool
    return write(at, atMs, { tool, writer, key: `k${Math.floor(random() * 12)}` })
  })
  const operations = operationsIn(changes.toReversed())
  const joined = new Set(operations.flat())
  const expected = [...operations, ...changes.filter((one) => !joined.has(one)).map((one) => [one])]
    .map((writes) => [Number(writes.at(-1).revision), Number(writes[0].revision), writes.length])
    .sort(([a], [b]) => a - b)
  expect(operations.length).toBeGreaterThan(100)
  for (const pageSize of [1, 7, 500]) expect(streamed(changes, pageSize).spans).toEqual(expected)
  // Nothing is left in memory once every writer has paused.
  expect(streamed([...changes, write(2_000, atMs + 4_000_000, {})], 1).beforeEnd).toBe(expected.length + 1)
})

const limits = { waiting: 40, kept: 10 }

it('counts an operation that is larger than what waits in memory as one', () => {
  const changes = Array.from({ length: 1_000 }, (_, at) => write(at, at, { tool: 'sync' }))
  expect(streamed(changes, 7, limits).spans).toEqual([[0, 999, 1_000]])
})

it('reports the operations of a writer that never pauses before the end', () => {
  const changes = Array.from({ length: 999 }, (_, at) => write(at, at, { tool: 'sync', key: `k${at % 3}` }))
  const { spans, beforeEnd } = streamed(changes, 7, limits)
  expect(spans).toEqual(Array.from({ length: 333 }, (_, at) => [3 * at, 3 * at + 2, 3]))
  expect(beforeEnd).toBeGreaterThan(315)
})

it('never joins the changes of a known and a possible author', () => {
  const authors = [by('ada'), by('ada', 'exact'), by('ada', 'oneOf'), undefined]
  const changes = authors.map((author, at) => write(at, at, { tool: 'helm', by: author }))
  expect(streamed(changes, 10).spans).toEqual([
    [0, 1, 2],
    [2, 2, 1],
    [3, 3, 1],
  ])
})

it('keeps exact counts and the oldest operations when it shortens its lists', () => {
  const tally = new AuthorTally({})
  const add = (revision: number, user: string) => {
    const change = write(revision, revision, { by: by(user) })
    tally.add({ first: change, last: change, changes: 2, exactChanges: 0 })
  }
  for (let at = 3_000; at > 0; at--) add(at, 'ada')
  for (let at = 0; at < 2_500; at++) add(at, `system:node:${at}`)
  const [ada] = tally.authors('person')
  expect(ada).toMatchObject({ operations: 3_000, changes: 6_000 })
  expect(ada.listed.length).toBeLessThanOrEqual(1_000)
  expect(tally.oldestOf(ada).map(({ first }) => Number(first.revision))).toEqual(
    Array.from({ length: 500 }, (_, at) => at + 1),
  )
  const nodes = tally.authors('automation')
  expect([nodes.length, nodes.reduce((sum, one) => sum + one.operations, 0)]).toEqual([2_001, 2_500])
})
