import { expect, it } from 'vitest'
import { withLookahead } from '@/lib/collector/recording/withLookahead'
import type { Clock } from '@/lib/core/clock'
import type { KeyEvent, WatchItem } from '@/lib/etcd'

const event = (revision: number): KeyEvent => ({
  type: 'put',
  key: Buffer.from('a'),
  value: Buffer.from('1'),
  createRevision: 1n,
  modRevision: BigInt(revision),
  version: 1n,
  leaseId: 0n,
})
const delivery = (from: number, to: number, catchingUp = true): WatchItem => ({
  kind: 'events',
  events: Array.from({ length: to - from + 1 }, (_, i) => event(from + i)),
  through: BigInt(to),
  receivedAtMs: 1,
  catchingUp,
})

/** A clock whose sleep ends immediately if `isSilent`, and otherwise never. */
const clock = (isSilent: boolean): Clock => ({
  nowMs: () => 0,
  sleep: () => (isSilent ? Promise.resolve() : new Promise(() => undefined)),
})

async function read(items: AsyncIterable<WatchItem>) {
  const seen: string[] = []
  try {
    for await (const item of withLookahead(items, clock(false))) {
      const following = 'following' in item ? (item.following ?? []).map((one) => one.modRevision) : null
      seen.push(`${'through' in item ? item.through : item.kind}${following === null ? '' : ` before ${following[0]}`}`)
    }
  } catch (error) {
    seen.push(String(error))
  }
  return seen
}

it('attaches the events that come next to each backfill delivery, and passes live events through', async () => {
  async function* items() {
    yield delivery(1, 100)
    yield delivery(101, 200)
    yield { kind: 'progress', through: 210n } as const
    yield delivery(211, 300)
    yield delivery(301, 301, false)
    yield delivery(302, 302, false)
    yield delivery(303, 303)
  }
  expect(await read(items())).toEqual([
    '100 before 101',
    '200 before undefined',
    '210',
    '300 before 301',
    '301',
    '302',
    '303 before undefined',
  ])
})

it('does not wait for another write at the end of a backfill', async () => {
  const items = { [Symbol.asyncIterator]: () => ({ next: next.bind(null, [delivery(1, 2)]) }) }
  function next(left: WatchItem[]): Promise<IteratorResult<WatchItem>> {
    const value = left.shift()
    return value === undefined ? new Promise(() => undefined) : Promise.resolve({ done: false, value })
  }
  const followed = withLookahead(items, clock(true))
  expect((await followed.next()).value).toMatchObject({ through: 2n, following: [] })
})

it('throws an error only after the preceding deliveries', async () => {
  async function* items() {
    yield delivery(1, 2)
    throw new Error('cut')
  }
  expect(await read(items())).toEqual(['2 before undefined', 'Error: cut'])
})
