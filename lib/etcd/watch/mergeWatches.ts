import { minBigInt } from '../../core/int64'
import type { WatchItem } from './watchItem'

type Events = Extract<WatchItem, { kind: 'events' }>

/** The state of one range's watch. */
interface Lane {
  readonly items: AsyncIterator<WatchItem>
  through: bigint
  /** Events that were received but are ahead of another watch. */
  buffered: Events | null
  state: Extract<WatchItem, { kind: 'connection' }>['state']
}

/**
 * Merges the watches of disjoint ranges into revision order. Only the watch that is furthest behind is read, so each of
 * the others holds at most one item. The merge ends when any of the watches ends.
 */
export async function* mergeWatches(
  watches: readonly AsyncIterable<WatchItem>[],
  afterRevision: bigint,
): AsyncGenerator<WatchItem> {
  const lanes = watches.map(
    (watch): Lane => ({
      items: watch[Symbol.asyncIterator](),
      through: afterRevision,
      buffered: null,
      state: 'connecting',
    }),
  )
  // Starts all watches, since an iterator does nothing until it is read.
  const reads = new Map(lanes.map((lane) => [lane, read(lane)]))
  let released = afterRevision
  for (;;) {
    const behind = lanes.filter(({ through }) => through === released)
    const { lane, result } = await Promise.race(behind.map((one) => reads.get(one) ?? startRead(one)))
    reads.delete(lane)
    if (result.done) return
    const item = result.value
    if (item.kind !== 'events' && item.kind !== 'progress') {
      if (item.kind === 'connection') lane.state = item.state
      const isPartlyOpen = lane.state === 'open' && lanes.some(({ state }) => state !== 'open')
      if (item.kind !== 'connection' || !isPartlyOpen) yield item
      continue
    }
    lane.through = item.through
    if (item.kind === 'events') lane.buffered = item
    const reached = lanes.map(({ through }) => through).reduce(minBigInt)
    if (reached === released) continue
    released = reached
    yield* release(lanes, reached)
  }

  function startRead(lane: Lane) {
    const reading = read(lane)
    reads.set(lane, reading)
    return reading
  }
}

function read(lane: Lane) {
  const reading = lane.items.next().then((result) => ({ lane, result }))
  // Prevents an unhandled rejection: if another watch fails first, this promise is never awaited.
  reading.catch(() => undefined)
  return reading
}

function* release(lanes: readonly Lane[], through: bigint): Generator<WatchItem> {
  const due = lanes.flatMap((lane) => {
    const { buffered } = lane
    if (buffered === null) return []
    const events = buffered.events.filter(({ modRevision }) => modRevision <= through)
    lane.buffered = buffered.through <= through ? null : { ...buffered, events: buffered.events.slice(events.length) }
    return events.map((event) => ({ event, held: buffered }))
  })
  due.sort((a, b) => Number(a.event.modRevision - b.event.modRevision))
  // Split the events into items by their original batch, so they keep its receive time. Never split a revision.
  for (let start = 0, end = 0; start < due.length; start = end) {
    const buffered = due[start]?.held
    const isSameRevision = () => due[end]?.event.modRevision === due[end - 1]?.event.modRevision
    while (end < due.length && (due[end]?.held === buffered || isSameRevision())) end++
    const events = due.slice(start, end).map(({ event }) => event)
    if (buffered !== undefined) yield { ...buffered, events, through: events.at(-1)?.modRevision ?? through }
  }
  if (due.at(-1)?.event.modRevision !== through) yield { kind: 'progress', through }
}
