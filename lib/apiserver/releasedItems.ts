import type { ObjectEvent } from './apiEvent'
import type { Released } from './revisionMerger'
import type { SourceItem } from './sourceItem'

export interface Received extends ObjectEvent {
  readonly receivedAtMs: number
  readonly catchingUp: boolean
}

/** Events that arrive within this interval share the receive time of the last one. */
const sameTimeWindowMs = 250
const lastReceivedMs = (events: readonly Received[]) => events.reduce((ms, e) => Math.max(ms, e.receivedAtMs), 0)

/**
 * Converts the output of `RevisionMerger` to source items. Live events never share an item with events that were
 * written before their watch opened. Only the last item reports progress up to `released.through`.
 */
export function* itemsOf(released: Released<Received>, deliveredThrough: bigint): Generator<SourceItem> {
  const { late, events, through } = released
  if (late.length > 0) {
    yield { kind: 'late', events: late.map(withoutTiming), receivedAtMs: lastReceivedMs(late) }
  }
  let last = deliveredThrough
  for (const group of groupsOf(events)) {
    const [first] = group
    const end = group.at(-1)
    if (first === undefined || end === undefined) continue
    last = end.modRevision
    const timing = { receivedAtMs: lastReceivedMs(group), catchingUp: first.catchingUp }
    yield { kind: 'events', events: group.map(withoutTiming), through: last, ...timing }
  }
  if (through > last) yield { kind: 'progress', through }
}

/** Splits where `catchingUp` changes or the receive times are too far apart, but never within a revision. */
function* groupsOf(events: readonly Received[]): Generator<readonly Received[]> {
  let start = 0
  for (let i = 1; i < events.length; i++) {
    const [first, before, event] = [events[start] as Received, events[i - 1] as Received, events[i] as Received]
    if (before.modRevision === event.modRevision) continue
    const apart = Math.abs(event.receivedAtMs - first.receivedAtMs) > sameTimeWindowMs
    if (first.catchingUp === event.catchingUp && (!apart || event.catchingUp)) continue
    yield events.slice(start, i)
    start = i
  }
  if (start < events.length) yield events.slice(start)
}

function withoutTiming({ receivedAtMs: _, catchingUp: __, ...event }: Received): ObjectEvent {
  return event
}
