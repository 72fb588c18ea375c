import { describe, expect, it } from 'vitest'
import { batchLimits, mergeDeliveries, transactionsOf, type WatchDelivery } from '@/lib/collector/recording/eventBatch'
import type { KeyEvent } from '@/lib/etcd'

const event = (revision: number, valueBytes = 1): KeyEvent => ({
  type: 'put',
  key: Buffer.from(`k${revision}`),
  value: new Uint8Array(valueBytes),
  modRevision: BigInt(revision),
  createRevision: BigInt(revision),
  version: 1n,
  leaseId: 0n,
})
const delivery = (events: KeyEvent[], through: number, catchingUp = false): WatchDelivery => ({
  events,
  through: BigInt(through),
  receivedAtMs: 1,
  catchingUp,
})

describe('transactionsOf', () => {
  it('keeps a small delivery in one transaction', () => {
    const one = delivery([event(2), event(3)], 9)
    expect([...transactionsOf(one)]).toEqual([one])
  })

  it('turns a progress notification into a transaction without events', () => {
    expect([...transactionsOf(delivery([], 7))].map((t) => [t.events.length, t.through])).toEqual([[0, 7n]])
  })

  it('never splits a revision, however many events it has', () => {
    const huge = Array.from({ length: 10_000 }, () => event(5))
    const pieces = [...transactionsOf(delivery([event(4), ...huge, event(6)], 6))]
    expect(pieces.map((p) => p.events.length)).toEqual([10_001, 1])
  })

  it("splits at the change limit, and gives only the last transaction the delivery's `through`", () => {
    const events = Array.from({ length: batchLimits.changes * 2 + 10 }, (_, i) => event(i + 1))
    const pieces = [...transactionsOf(delivery(events, 99_999))]
    expect(pieces.map((p) => p.through)).toEqual([2_000n, 4_000n, 99_999n])
    expect(pieces.flatMap((p) => p.events)).toEqual(events)
  })

  it('splits at the byte limit', () => {
    const events = Array.from({ length: 5 }, (_, i) => event(i + 1, 1024 * 1024))
    const pieces = [...transactionsOf(delivery(events, 5))]
    expect(pieces.map((p) => p.events.length)).toEqual([2, 2, 1])
  })
})

describe('mergeDeliveries', () => {
  it('merges adjacent deliveries and uses the later `through`', () => {
    const [both] = mergeDeliveries([delivery([event(1)], 1), delivery([event(2)], 5)])
    expect(both?.events.length).toBe(2)
    expect(both?.through).toBe(5n)
  })

  it('does not merge backfilled with live events', () => {
    expect([...mergeDeliveries([delivery([event(1)], 1, true), delivery([event(2)], 2)])]).toMatchObject([
      { through: 1n, catchingUp: true },
      { through: 2n, catchingUp: false },
    ])
  })

  it('merges progress into the preceding events without changing their time', () => {
    expect(
      [...mergeDeliveries([delivery([event(1)], 1, true), { ...delivery([], 4), receivedAtMs: 0 }])][0],
    ).toMatchObject({
      through: 4n,
      receivedAtMs: 1,
      catchingUp: true,
    })
  })

  it('keeps the time at which each live revision was received', () => {
    const [both] = mergeDeliveries([delivery([event(1)], 1), { ...delivery([event(2)], 2), receivedAtMs: 480 }])
    expect([...both.revisionTimes]).toEqual([
      [1n, 1],
      [2n, 480],
    ])
  })

  it('does not exceed the change limit of a transaction', () => {
    const many = Array.from({ length: batchLimits.changes }, (_, i) => event(i + 1))
    expect([...mergeDeliveries([delivery(many, 1), delivery([event(9_999)], 9_999)])]).toHaveLength(2)
  })
})
