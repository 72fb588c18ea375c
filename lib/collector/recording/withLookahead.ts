import { type Clock, systemClock } from '../../core/clock'
import type { KeyEvent, WatchItem } from '../../etcd'
import { lookaheadEvents } from './eventBatch'

/**
 * Attaches the next few events to each backfilled batch. A backfilled change is dated by a timestamp in its object,
 * which may be wrong. The writer compares it with the next events before storing it, because a stored time is never
 * corrected. Order is preserved, nothing is dropped, and live events are not delayed.
 */

/** How long to wait for the next batch. During a backfill, a member sends it sooner than this. */
const lookaheadWaitMs = 500

type Events = Extract<WatchItem, { kind: 'events' }>
export type LookaheadItem = Exclude<WatchItem, Events> | (Events & { readonly following?: readonly KeyEvent[] })

export async function* withLookahead<OutOfBand extends { readonly kind: 'late' | 'gap' | 'after' }>(
  items: AsyncIterable<WatchItem | OutOfBand>,
  clock: Clock = systemClock,
): AsyncGenerator<LookaheadItem | OutOfBand> {
  const iterator = items[Symbol.asyncIterator]()
  let pending: Events | null = null
  try {
    for (;;) {
      const next = iterator.next()
      if (pending !== null) {
        yield { ...pending, following: await peekEvents(next, clock) }
        pending = null
      }
      const { done, value } = await next
      if (done) return
      if (value.kind === 'events' && value.catchingUp) pending = value
      else yield value
    }
  } finally {
    await iterator.return?.()
  }
}

async function peekEvents(
  next: Promise<IteratorResult<{ readonly kind: string; readonly events?: readonly KeyEvent[] }>>,
  clock: Clock,
): Promise<readonly KeyEvent[]> {
  const finished = new AbortController()
  const events = next.then(
    ({ done, value }) => (!done && value.kind === 'events' ? (value.events ?? []).slice(0, lookaheadEvents) : []),
    // Ignore the error here. The caller gets it from the iterator, after the events that preceded it.
    () => [],
  )
  try {
    return await Promise.race([events, clock.sleep(lookaheadWaitMs, finished.signal).then(() => [])])
  } finally {
    finished.abort()
  }
}
