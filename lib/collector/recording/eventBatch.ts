import type { KeyEvent } from '../../etcd'

/** Changes are committed in groups, because each commit costs an fsync that also delays an etcd on the same disk. */
export const batchLimits = {
  /** Changes per transaction. The last revision may exceed the limit, because a revision is never split. */
  changes: 2_000,
  /** The bytes of keys and values per transaction. On SQLite, a running transaction blocks writes of member health. */
  bytes: 2 * 1024 * 1024,
  /** A transaction starts early once this many bytes are queued. */
  gatherBytes: { live: 2 * 1024 * 1024, catchingUp: 256 * 1024 },
} as const

export interface WatchDelivery {
  readonly events: readonly KeyEvent[]
  /** With this delivery, all revisions up to and including this one are complete. */
  readonly through: bigint
  readonly receivedAtMs: number
  /** When each revision was received. Set if the delivery combines live revisions. */
  readonly revisionTimes?: ReadonlyMap<bigint, number>
  readonly catchingUp: boolean
  /** During a backfill, the events right after these. See `withLookahead`. */
  readonly following?: readonly KeyEvent[]
}

/** How long to wait after a transaction with this many changes while the watch is catching up. */
export const catchUpGatherMs = (changes: number): number => Math.min(40, 8 + changes / 2)

/**
 * How many later events are examined before the times of backfilled changes are stored. That gives enough timestamps
 * from other machines to detect a wrong clock. The cost is that `describeEvents` processes these events twice.
 */
export const lookaheadEvents = 64

/** Splits a delivery into transactions at revision boundaries. Only the last one has the delivery's `through`. */
export function* transactionsOf(delivery: WatchDelivery): Generator<WatchDelivery> {
  const { events } = delivery
  let start = 0
  let bytes = 0
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as KeyEvent
    const atBoundary = i > start && events[i - 1]?.modRevision !== event.modRevision
    if (atBoundary && (i - start >= batchLimits.changes || bytes >= batchLimits.bytes)) {
      const through = (events[i - 1] as KeyEvent).modRevision
      yield { ...delivery, events: events.slice(start, i), through, following: events.slice(i, i + lookaheadEvents) }
      start = i
      bytes = 0
    }
    bytes += event.key.length + event.value.length
  }
  yield start === 0 ? delivery : { ...delivery, events: events.slice(start) }
}

/** Merges adjacent deliveries that are both live or both backfilled. Each live revision keeps its receive time. */
export function* mergeDeliveries(deliveries: readonly WatchDelivery[]): Generator<WatchDelivery> {
  /** The last delivery with events supplies the other fields. */
  let last: WatchDelivery | null = null
  let events: KeyEvent[] = []
  let revisionTimes = new Map<bigint, number>()
  let through = 0n
  const merged = (of: WatchDelivery): WatchDelivery => ({
    ...of,
    events,
    through,
    ...(revisionTimes.size > 0 && { revisionTimes }),
  })
  for (const next of deliveries) {
    if (last !== null && events.length > 0 && next.events.length > 0 && !canMerge(last, events.length, next)) {
      yield merged(last)
      ;[events, revisionTimes] = [[], new Map()]
    }
    if (last === null || next.events.length > 0) last = next
    for (const event of next.events) {
      events.push(event)
      if (!next.catchingUp) revisionTimes.set(event.modRevision, next.receivedAtMs)
    }
    through = next.through
  }
  if (last !== null) yield merged(last)
}

const canMerge = (last: WatchDelivery, events: number, next: WatchDelivery): boolean =>
  last.catchingUp === next.catchingUp && events + next.events.length <= batchLimits.changes
