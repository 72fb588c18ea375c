import type { KeyEvent } from '../etcd'

/**
 * Gathers whole revisions between two transactions. A single put is written at once; what follows closely becomes one
 * transaction every few milliseconds, so that a stream of puts costs few fsyncs: each one stalls this process, and the
 * etcd beside it when they share a disk.
 */
export const batchLimits = {
  /** Changes in one transaction; the last revision may go over, since a revision is never split. */
  changes: 2_000,
  /** Bytes of keys and values in one transaction. */
  bytes: 8 * 1024 * 1024,
  /**
   * From the end of one transaction to the start of the next: longer by half a millisecond for each change that the
   * last one held, within bounds, unless `gatherBytes` wait before.
   */
  gatherLeastMs: 8,
  gatherMostMs: 40,
  gatherBytes: 256 * 1024,
  /** Deliveries that came further apart than this keep times of their own. */
  sameMomentMs: 250,
} as const

export interface Delivery {
  readonly events: readonly KeyEvent[]
  /** Everything up to here is delivered with these events. */
  readonly through: bigint
  readonly receivedAtMs: number
  readonly catchingUp: boolean
  /** Of a back-fill: the events right behind these; see `withFollowing`. */
  readonly following?: readonly KeyEvent[]
}

/** How long to gather after a transaction of so many changes: the busier etcd is, the fewer fsyncs disturb it. */
export function gatherMs(changes: number): number {
  return Math.min(batchLimits.gatherMostMs, batchLimits.gatherLeastMs + changes / 2)
}

/**
 * So many events behind a transaction are looked at before its times are stored: enough for the clocks of a cluster to
 * outvote one of them. Each is described twice.
 */
export const followingEvents = 64

/** Cuts a delivery into transactions at revision borders. Only the last piece reaches the delivery's `through`. */
export function* transactionsOf(delivery: Delivery): Generator<Delivery> {
  const { events } = delivery
  let start = 0
  let bytes = 0
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as KeyEvent
    const atBorder = i > start && events[i - 1]?.modRevision !== event.modRevision
    if (atBorder && (i - start >= batchLimits.changes || bytes >= batchLimits.bytes)) {
      const through = (events[i - 1] as KeyEvent).modRevision
      yield { ...delivery, events: events.slice(start, i), through, following: events.slice(i, i + followingEvents) }
      start = i
      bytes = 0
    }
    bytes += event.key.length + event.value.length
  }
  yield start === 0 ? delivery : { ...delivery, events: events.slice(start) }
}

/** Joins neighbours that are of one kind, so that small live ones share a transaction. */
export function* joined(deliveries: readonly Delivery[]): Generator<Delivery> {
  /** The last one with events speaks for all. */
  let last: Delivery | null = null
  let events: KeyEvent[] = []
  let through = 0n
  for (const next of deliveries) {
    if (last !== null && events.length > 0 && next.events.length > 0 && !mayJoin(last, events.length, next)) {
      yield { ...last, events, through }
      events = []
    }
    if (last === null || next.events.length > 0) last = next
    for (const event of next.events) events.push(event)
    through = next.through
  }
  if (last !== null) yield { ...last, events, through }
}

function mayJoin(last: Delivery, events: number, next: Delivery): boolean {
  if (last.catchingUp !== next.catchingUp || events + next.events.length > batchLimits.changes) return false
  return next.catchingUp || Math.abs(next.receivedAtMs - last.receivedAtMs) <= batchLimits.sameMomentMs
}
