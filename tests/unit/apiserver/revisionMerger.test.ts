import { describe, expect, it } from 'vitest'
import { type Mergeable, type MergerLimits, RevisionMerger } from '@/lib/apiserver/revisionMerger'
import { seededRandom } from '../../support/generators/seededRandom'

const limits: MergerLimits = { holdMs: 1_000, holdUnopenedMs: 10_000, settleMs: 100, heldBytes: 1_000 }

interface TestEvent extends Mergeable {
  readonly name: string
}

const put = (revision: number, name = `p${revision}`): TestEvent => ({
  type: 'put',
  modRevision: BigInt(revision),
  name,
})
const del = (revision: number, name = `d${revision}`): TestEvent => ({
  type: 'delete',
  modRevision: BigInt(revision),
  name,
})

/** Creates a merger at time 0, with two open streams that are complete up to revision 10. */
function createMerger(): RevisionMerger<TestEvent> {
  const revisions = new RevisionMerger<TestEvent>(10n, limits)
  for (const stream of ['pods', 'leases']) {
    revisions.addStream(stream, 10n, 0)
    revisions.setOpen(stream, true, 0)
  }
  return revisions
}

const names = (events: readonly TestEvent[]) => events.map(({ name }) => name)

describe('releasing revisions', () => {
  it('releases a revision immediately after its predecessor', () => {
    const revisions = createMerger()
    revisions.push('pods', put(11), 1, 5)
    revisions.push('leases', put(12), 1, 6)
    expect(revisions.take(6)).toEqual({ late: [], events: [put(11), put(12)], through: 12n, wakeAtMs: null })
  })

  it('releases in order, whichever stream is faster', () => {
    const revisions = createMerger()
    revisions.push('leases', put(12), 1, 5)
    expect(names(revisions.take(5).events)).toEqual([])
    revisions.push('pods', put(11), 1, 40)
    expect(names(revisions.take(40).events)).toEqual(['p11', 'p12'])
  })

  it('releases immediately once every stream has passed the missing revisions', () => {
    const revisions = createMerger()
    revisions.push('pods', put(15), 1, 5)
    expect(revisions.take(5).events).toEqual([])
    revisions.advance('pods', 14n, 5)
    revisions.advance('leases', 14n, 6)
    expect(names(revisions.take(6).events)).toEqual(['p15'])
  })

  it('releases after the hold time if no stream delivers the missing revisions', () => {
    const revisions = createMerger()
    revisions.push('pods', put(15), 1, 500)
    expect(revisions.take(1_499)).toMatchObject({ events: [], through: 10n, wakeAtMs: 1_500 })
    expect(revisions.take(1_500)).toMatchObject({ events: [put(15)], through: 15n, wakeAtMs: null })
  })

  it('waits while a lagging stream is still active', () => {
    const revisions = createMerger()
    revisions.push('pods', put(100), 1, 0)
    revisions.advance('leases', 20n, 900)
    expect(revisions.take(1_500).wakeAtMs).toBe(1_900)
    revisions.advance('leases', 40n, 1_800)
    expect(revisions.take(2_000).wakeAtMs).toBe(2_800)
    expect(names(revisions.take(2_800).events)).toEqual(['p100'])
  })

  it('waits longer, but not forever, for a closed stream', () => {
    const revisions = createMerger()
    revisions.setOpen('leases', false, 0)
    revisions.push('pods', put(15), 1, 0)
    expect(revisions.take(1_500).wakeAtMs).toBe(10_000)
    expect(names(revisions.take(10_000).events)).toEqual(['p15'])
    revisions.push('pods', put(20), 1, 10_001)
    expect(revisions.take(10_001).wakeAtMs).toBe(11_001)
  })

  it('waits for all deletes of one revision', () => {
    const revisions = createMerger()
    revisions.push('leases', del(11, 'a'), 1, 0)
    expect(revisions.take(50)).toMatchObject({ events: [], wakeAtMs: 100 })
    revisions.push('leases', del(11, 'b'), 1, 60)
    revisions.push('leases', put(12), 1, 61)
    revisions.advance('leases', 11n, 61)
    expect(names(revisions.take(61).events)).toEqual(['a', 'b', 'p12'])
  })

  it('releases early when the buffer is full', () => {
    const revisions = createMerger()
    revisions.push('pods', put(15), 600, 0)
    revisions.push('pods', put(17), 600, 0)
    expect(revisions.isFull).toBe(true)
    expect(names(revisions.take(0).events)).toEqual(['p15'])
    expect(revisions.isFull).toBe(false)
  })
})

describe('late events', () => {
  it('returns an event below the released revision once, as late', () => {
    const revisions = createMerger()
    revisions.push('pods', put(15), 1, 0)
    expect(names(revisions.take(2_000).events)).toEqual(['p15'])
    revisions.push('leases', put(12), 1, 2_001)
    revisions.push('leases', put(16), 1, 2_001)
    expect(revisions.take(2_001)).toMatchObject({ late: [put(12)], events: [put(16)], through: 16n })
  })
})

describe('without events', () => {
  it('advances to the lowest bookmark of all streams', () => {
    const revisions = createMerger()
    revisions.advance('pods', 30n, 0)
    expect(revisions.take(0).through).toBe(10n)
    revisions.advance('leases', 25n, 0)
    expect(revisions.take(0).through).toBe(25n)
  })

  it('does not wait for a removed stream', () => {
    const revisions = createMerger()
    revisions.advance('pods', 30n, 0)
    revisions.removeStream('leases')
    expect(revisions.take(0).through).toBe(30n)
  })
})

describe('random arrival order', () => {
  it.each([1, 2, 3, 4, 5])('returns complete revisions in order, and each event once (seed %i)', (seed) => {
    const random = seededRandom(seed)
    const streams = ['a', 'b', 'c'].map((name) => ({ name, due: [] as TestEvent[] }))
    const all = new Set<string>()
    for (let revision = 11; revision < 400; revision++) {
      if (random() < 0.1) continue // No stream has this revision.
      const stream = streams[Math.floor(random() * 3)]
      const many = random() < 0.1 ? 3 : 1
      for (let i = 0; i < many; i++) {
        const name = `${revision}.${i}`
        stream?.due.push(many === 1 ? put(revision, name) : del(revision, name))
        all.add(name)
      }
    }
    const revisions = new RevisionMerger<TestEvent>(10n, { ...limits, heldBytes: 1_000_000 })
    for (const { name } of streams) {
      revisions.addStream(name, 10n, 0)
      revisions.setOpen(name, true, 0)
    }
    const seen: string[] = []
    let nowMs = 0
    let through = 10n
    for (let step = 0; step < 5_000 && seen.length < all.size; step++) {
      nowMs += Math.floor(random() * 400)
      const { name, due } = streams[Math.floor(random() * 3)] as (typeof streams)[number]
      const event = due.shift()
      if (event !== undefined) {
        revisions.push(name, event, 1, nowMs)
        revisions.advance(name, event.modRevision - 1n, nowMs)
      }
      const released = revisions.take(nowMs)
      for (const one of released.late) expect(one.modRevision).toBeLessThanOrEqual(through)
      for (const one of released.events) {
        expect(one.modRevision).toBeGreaterThanOrEqual(through)
        expect(one.modRevision).toBeLessThanOrEqual(released.through)
      }
      for (let i = 1; i < released.events.length; i++) {
        expect((released.events[i] as TestEvent).modRevision >= (released.events[i - 1] as TestEvent).modRevision).toBe(
          true,
        )
      }
      through = released.through
      seen.push(...names(released.late), ...names(released.events))
    }
    expect([...seen].sort()).toEqual([...all].sort())
  })
})
