// @module-tag slow

import { describe, expect, it, vi } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { defaultFragmentPlan, planAfterFailure } from '@/lib/etcd/watch/fragments'
import { WatchAssembly } from '@/lib/etcd/watch/watchAssembly'
import { defaultWatchLimits, type WatchLimits } from '@/lib/etcd/watch/watchLimits'
import type { KeyEvent } from '@/lib/etcd/wire/keyValue'
import type { WatchRequest, WatchResponse } from '@/lib/etcd/wire/watch'
import { seededRandom } from '../../support/generators/seededRandom'
import { WatchServerModel } from './watchServerModel'

const batchRevisions = 10
const limits: WatchLimits = {
  ...defaultWatchLimits,
  segmentRevisions: 10n,
  staggerAboveRevisions: 20n,
  relapseRevisions: 40n,
  maxWatchers: 6,
  firstWatchers: 4,
}

interface Output {
  readonly events: KeyEvent[]
  readonly live: KeyEvent[]
  missing: readonly [bigint, bigint] | null
  compacted: bigint | null
  refused: string | null
}

function assemble(server: WatchServerModel, after: bigint, bounds: WatchLimits = limits) {
  const output: Output = { events: [], live: [], missing: null, compacted: null, refused: null }
  const assembly = new WatchAssembly(after, bounds, {
    send: (request) => server.receive(request),
    deliver: (run, liveFrom) => {
      const revisions = run.events.map((event) => event.modRevision)
      const last = revisions.at(-1) ?? 0n
      // Every delivery must contain complete revisions.
      const eventCount = server.history[Number(last) - 1]?.length ?? -1
      expect(revisions.filter((revision) => revision === last)).toHaveLength(eventCount)
      output.events.push(...run.events)
      if (liveFrom !== null) output.live.push(...run.events.filter((event) => event.modRevision >= liveFrom))
    },
    missing: (from, through) => {
      output.missing = [from, through]
    },
    compacted: (revision) => {
      output.compacted = revision
    },
    refused: (reason) => {
      output.refused = reason
    },
  })
  return { assembly, told: output }
}

const names = (events: readonly KeyEvent[]) => events.map((event) => Buffer.from(event.key).toString())
const historyAfter = (server: WatchServerModel, after: bigint) => names(server.history.slice(Number(after)).flat())

describe('WatchAssembly against a model of etcd', () => {
  it.each(Array.from({ length: 60 }, (_, i) => 7000 + i))(
    'delivers every event once, in order and in complete revisions (seed %i)',
    (seed) => {
      const random = seededRandom(seed)
      const server = new WatchServerModel(random, batchRevisions)
      const write = (count: number) => {
        for (let i = 0; i < count; i++)
          server.write(random() < 0.1 ? 30 : 1 + Math.floor(random() * 3), Math.floor(random() * 200))
      }
      write(Math.floor(random() * 400))
      const after = BigInt(Math.floor(random() * Number(server.head)))
      const reorderBytes = random() < 0.3 ? 3_000 : 1_000_000
      const { assembly, told: output } = assemble(server, after, { ...limits, reorderBytes })
      assembly.start(server.head)
      const isComplete = () => assembly.isLive && assembly.through === server.head
      for (let round = 0; round < 60 || !isComplete(); round++) {
        if (round < 60 && random() < 0.3) write(Math.floor(random() * (random() < 0.1 ? 200 : 15)))
        for (const response of server.round()) {
          assembly.accept(response)
          // The buffer may exceed its limit by one unfinished revision, or the first watcher could not advance.
          expect(assembly.bufferedBytes).toBeLessThan(reorderBytes + 30 * 260 + 300)
        }
        expect(round, 'rounds until everything was delivered').toBeLessThan(2_000)
      }
      // Any further delivery would be a duplicate.
      run(server, assembly, 20)
      expect(names(output.events)).toEqual(historyAfter(server, after))
      expect(assembly.through).toBe(server.head)
      expect(assembly.isLive).toBe(true)
    },
  )
})

function run(server: WatchServerModel, assembly: WatchAssembly, rounds = 200): void {
  for (let round = 0; round < rounds; round++) for (const response of server.round()) assembly.accept(response)
}

const steady = () => 0.5

describe('catching up', () => {
  it('requests each segment once if none is dropped', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 1_000; i++) server.write(1, 10)
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(server.head)
    run(server, assembly)
    expect(names(output.events)).toEqual(historyAfter(server, 0n))
    expect(server.created).toBeLessThanOrEqual(100)
  })

  it('counts only writes after the creation of the live watcher as live', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 5; i++) server.write(1, 10)
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(server.head)
    run(server, assembly)
    expect(output.live).toEqual([])
    server.write(2, 10)
    run(server, assembly)
    expect(names(output.live)).toEqual(['6/0', '6/1'])
  })

  it('replaces a live watcher that is far behind with concurrent ones', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    server.write(1, 10)
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(server.head)
    run(server, assembly)
    for (let i = 0; i < 300; i++) server.write(1, 10)
    run(server, assembly)
    expect(server.created).toBeGreaterThan(10)
    expect(names(output.events)).toEqual(historyAfter(server, 0n))
  })

  it('uses fewer watchers for large revisions, so that little is requested twice', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 500; i++) server.write(1, 1_000)
    const reorderBytes = 45_000
    const { assembly, told: output } = assemble(server, 0n, { ...limits, firstWatchers: 1, reorderBytes })
    assembly.start(server.head)
    run(server, assembly, 500)
    expect(output.events).toHaveLength(500)
    expect(server.sent).toBeLessThan(600)
  })
})

const header = { clusterId: 'c', memberId: 'm', revision: 30n, raftTerm: 1n }

const response = (parts: Partial<WatchResponse>): WatchResponse => ({
  header,
  watchId: 1n,
  created: false,
  canceled: false,
  compactRevision: 0n,
  cancelReason: '',
  fragment: false,
  events: [],
  sizeBytes: 10,
  ...parts,
})

const event = (revision: bigint): KeyEvent => ({
  type: 'put',
  key: Buffer.from('k'),
  value: new Uint8Array(0),
  modRevision: revision,
  createRevision: 1n,
  version: 1n,
  leaseId: 0n,
})

describe('the cursor', () => {
  const open = () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 5; i++) server.write(1, 0)
    const assembled = assemble(server, 0n)
    assembled.assembly.start(5n)
    return assembled
  }

  it('does not advance to the revision in a response header', () => {
    const { assembly } = open()
    assembly.accept(response({ events: [event(1n)] }))
    expect(assembly.through).toBe(1n)
  })

  it.each([1n, -1n])('does not advance on a progress response (watch ID %s)', (watchId) => {
    const { assembly } = open()
    assembly.accept(response({ events: [event(1n)] }))
    assembly.accept(response({ watchId }))
    expect(assembly.through).toBe(1n)
  })

  it('does not advance on the creation response', () => {
    const { assembly } = open()
    assembly.accept(response({ created: true }))
    expect(assembly.through).toBe(0n)
  })

  it('reports a skipped revision as missing, after all earlier ones', () => {
    const { assembly, told: output } = open()
    assembly.accept(response({ created: true }))
    assembly.accept(response({ events: [event(1n), event(2n), event(5n), event(6n)] }))
    expect([output.events.map((e) => e.modRevision), output.missing]).toEqual([
      [1n, 2n],
      [3n, 4n],
    ])
    assembly.accept(response({ events: [event(7n)] }))
    expect(assembly.through).toBe(2n)
  })

  it('reports a skipped revision at the boundary of two segments', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 200; i++) server.write(1, 10)
    const lost = server.history[19]?.splice(0) ?? []
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(server.head)
    run(server, assembly)
    expect(lost).toHaveLength(1)
    expect([output.events.at(-1)?.modRevision, output.missing]).toEqual([19n, [20n, 20n]])
  })

  it('buffers fragments until the revision is complete', () => {
    const { assembly, told: output } = open()
    assembly.accept(response({ events: [event(1n), event(2n)], fragment: true }))
    expect(output.events.map((e) => e.modRevision)).toEqual([1n])
    assembly.accept(response({ events: [event(3n)] }))
    expect(output.events.map((e) => e.modRevision)).toEqual([1n, 2n, 3n])
  })
})

describe('behind a gRPC proxy', () => {
  it('opens only one watcher however far behind it is, and adopts the ID that the proxy assigns', () => {
    const sent: WatchRequest[] = []
    const delivered: bigint[] = []
    const live: (bigint | null)[] = []
    const assembly = new WatchAssembly(0n, limits, {
      send: (request) => sent.push(request),
      deliver: ({ events }, liveFrom) => {
        delivered.push(...events.map((e) => e.modRevision))
        live.push(liveFrom)
      },
      missing: () => expect.fail('nothing is missing'),
      compacted: (revision) => delivered.push(-revision),
      refused: (reason) => expect.fail(reason),
    })
    assembly.start(1_000n)
    assembly.accept(response({ created: true, watchId: 0n, header: { ...header, revision: 1n } }))
    for (const first of [1n, 11n]) {
      const events = Array.from({ length: 10 }, (_, i) => event(first + BigInt(i)))
      assembly.accept(response({ watchId: 0n, events, header: { ...header, revision: 1_000n } }))
    }
    expect(sent).toEqual([{ create: expect.objectContaining({ startRevision: 1n }) }])
    expect(delivered).toEqual(Array.from({ length: 20 }, (_, i) => BigInt(i + 1)))
    expect(live).toEqual([1_001n, 1_001n])
    assembly.accept(
      response({ watchId: 0n, canceled: true, compactRevision: 500n, header: { ...header, revision: 0n } }),
    )
    expect(delivered.at(-1)).toBe(-500n)
  })
})

describe('a canceled watcher', () => {
  it('reports a compaction after delivering all available revisions', () => {
    const server = new WatchServerModel(steady, batchRevisions)
    for (let i = 0; i < 200; i++) server.write(1, 10)
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(server.head)
    for (const message of server.round()) assembly.accept(message)
    server.compactRevision = 150n
    run(server, assembly)
    expect(output.compacted).toBe(150n)
    const delivered = output.events.length
    expect(names(output.events)).toEqual(historyAfter(server, 0n).slice(0, delivered))
    expect(delivered).toBeLessThan(150)
  })

  it.each([1n, -1n])('reports a rejection if there is no compact revision (watch ID %s)', (watchId) => {
    const server = new WatchServerModel(steady, batchRevisions)
    const { assembly, told: output } = assemble(server, 0n)
    assembly.start(5n)
    const refused = { watchId, created: true, canceled: true, cancelReason: 'etcdserver: permission denied' }
    assembly.accept(response(refused))
    expect(output.refused).toBe('etcdserver: permission denied')
  })
})

describe('fragmentation', () => {
  function opened(after: bigint, fragment: boolean | null = null) {
    const requested: [bigint, boolean][] = []
    const live: (bigint | null)[] = []
    const crowded = vi.fn()
    const assembly = new WatchAssembly(
      after,
      defaultWatchLimits,
      {
        send: (request) =>
          'create' in request && requested.push([request.create.startRevision, request.create.fragment]),
        deliver: (_, liveFrom) => live.push(liveFrom),
        compacted: () => expect.unreachable(),
        missing: () => expect.unreachable(),
        refused: () => expect.unreachable(),
        reopenUnfragmented: crowded,
      },
      fragment,
    )
    const at = (revision: bigint, parts: Partial<WatchResponse>) =>
      assembly.accept(response({ header: { ...header, revision }, ...parts }))
    assembly.start(100n)
    at(100n, { created: true })
    return { asked: requested, live, at, crowded }
  }

  it('requests fragments until it has caught up, and counts writes during the watcher switch as live', () => {
    const { asked: requested, live, at } = opened(0n)
    at(100n, { events: Array.from({ length: 100 }, (_, i) => event(BigInt(i + 1))) })
    expect(requested).toEqual([
      [1n, true],
      [101n, false],
    ])
    at(101n, { events: [event(101n)] })
    at(101n, { watchId: 2n, created: true })
    at(101n, { watchId: 2n, events: [event(101n)] })
    expect(live).toEqual([101n, 101n])
  })

  it('requests fragments again if a watcher falls behind with large batches', () => {
    const { asked: requested, at } = opened(100n)
    at(101n, { events: [event(101n)], sizeBytes: 9e6 })
    at(900n, { events: [event(102n)] })
    at(900n, { events: [event(103n)], sizeBytes: 9e6 })
    expect(requested).toEqual([
      [101n, false],
      [104n, true],
    ])
  })

  it.each([
    ['disables fragments that contain thousands of small events', null, 10_000, 1],
    ['keeps fragments that contain few events', null, 1_000, 0],
    ['accepts fragments that were not requested', false, 10_000, 0],
    ['keeps fragments if the unfragmented response was too large', true, 10_000, 0],
  ])('%s', (_, fragment, length, times) => {
    const { at, crowded } = opened(0n, fragment)
    at(100n, { events: Array.from({ length }, () => event(1n)), sizeBytes: 2e6, fragment: true })
    expect(crowded).toHaveBeenCalledTimes(times)
  })

  it('does not request fragments for a large batch of small events', () => {
    const { asked: requested, at } = opened(0n, false)
    at(900n, { events: Array.from({ length: 50_000 }, () => event(1n)), sizeBytes: 9e6 })
    expect(requested).toEqual([[1n, false]])
  })

  it('disables fragments after a stall, but extends the timeout if they are required', () => {
    let plan = defaultFragmentPlan
    const plans = ['other', 'standsStill', 'tooLarge', 'standsStill', 'other'].map((cause) => {
      plan = planAfterFailure(plan, new AppError('UNREACHABLE', '', { detail: { [cause]: true } }))
      return [opened(0n, plan.fragment).asked[0]?.[1], plan.timeoutFactor]
    })
    expect(plans).toEqual([
      [true, 1],
      [false, 1],
      [true, 4],
      [true, 16],
      [true, 16],
    ])
  })
})
