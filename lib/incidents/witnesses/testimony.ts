import { groupBy } from '../../core/groupBy'
import { byteText } from '../../core/text/byteText'
import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { ChangeRow } from '../../store/store'

/**
 * Judges from steady writers whether etcd accepted writes in a period (ADR 0210). It counts their writes instead of
 * looking for a pause, because a link that hangs delivers them late and all at once.
 */

export interface Testimony {
  /** `accepted` means that about as many writes as usual reached etcd. They can have waited through a stall. */
  readonly verdict: 'stopped' | 'accepted'
  /** The least time for which any of the writers did not write. */
  readonly missedMs: number
}

export type Write = Pick<ChangeRow, 'key' | 'atMs' | 'atSource' | 'origin'>

/** The rhythm of a writer is taken from this time before the period, or from its last few writes. */
const rhythmMs = 15_000
const minIntervals = 3
/** A poll finds a silence this long after it began. */
const noticeMs = 5_000
/** A writer is back once its writes have arrived at their usual rate for this long. */
const settleMs = 3_000
/** A writer's rate is known about this well. If more of its writes are missing, it does not speak against an outage. */
const rateError = 0.1

interface Rhythm {
  readonly lastMs: number
  readonly meanMs: number
  readonly longestMs: number
  readonly later: readonly Write[]
}

/** `writes` is in the order of revisions. The result is null if they show neither. */
export function testimonyOf(writes: readonly Write[], span: TimeSpan): Testimony | null {
  if (keptArriving(writes, span)) return { verdict: 'accepted', missedMs: 0 }
  // All writes together stand for a client that writes to many keys.
  const streams = [...groupBy(writes, ({ key }) => byteText(key)).values(), writes]
  const writers = streams.flatMap((own) => rhythmOf(own, span.fromMs) ?? [])
  const ends = writers.map((one) => returnOf(one, span.toMs))
  // Until a writer is back, the missing writes can still be on their way.
  if (ends.every((end) => end === null)) return null
  const lengthMs = lengthOf(span)
  const measured = writers.map((one, at) => {
    const { atMs, count } = ends[at] ?? { atMs: span.toMs, count: one.later.length }
    return { ...one, missedMs: atMs - one.lastMs - count * one.meanMs, isBack: ends[at] !== null }
  })
  // A stall costs a writer all of its time, apart from the write that waited and the one that was due at its end.
  const wentOn = measured.filter(
    ({ missedMs, longestMs, isBack }) =>
      isBack &&
      missedMs < Math.min(lengthMs / 2, lengthMs - 2 * longestMs) &&
      missedMs < Math.max(noticeMs + 2 * longestMs, rateError * lengthMs),
  )
  const stopped = measured.filter(({ missedMs, longestMs }) => missedMs >= Math.max(lengthMs / 2, 2 * longestMs))
  const least = (some: typeof measured) => Math.max(0, Math.min(...some.map(({ missedMs }) => missedMs)))
  if (wentOn.length > 0) return { verdict: 'accepted', missedMs: least(wentOn) }
  // After a gap, the keys were read again, and the writes in between are not recorded.
  const hasGap = writes.some(({ origin, atMs }) => origin === 'resync' && atMs >= span.fromMs - noticeMs)
  return stopped.length === 0 || hasGap ? null : { verdict: 'stopped', missedMs: least(stopped) }
}

export const isLive = ({ atSource, origin }: Write) => atSource === 'observed' && origin === 'watch'

/** An open watch can outlive the polls, as when only new connections fail. Nothing then needs to be counted. */
function keptArriving(writes: readonly Write[], span: TimeSpan): boolean {
  const thirdMs = lengthOf(span) / 3
  return [0, 1, 2].every((third) =>
    writes.some((one) => isLive(one) && Math.floor((one.atMs - span.fromMs) / thirdMs) === third),
  )
}

/** Returns null unless the writer wrote evenly until the period began. */
function rhythmOf(writes: readonly Write[], fromMs: number): Rhythm | null {
  const end = writes.findLastIndex((one) => isLive(one) && one.atMs <= fromMs)
  const lastMs = writes[end]?.atMs ?? 0
  const start = writes.findLastIndex(({ atMs }, at) => at <= end - minIntervals && atMs <= lastMs - rhythmMs)
  const before = start < 0 ? [] : writes.slice(start, end + 1)
  const [first] = before
  if (first === undefined || !before.every(isLive)) return null
  const intervals = before.slice(1).map(({ atMs }, at) => atMs - (before[at]?.atMs ?? atMs))
  const [meanMs, longestMs] = [(lastMs - first.atMs) / intervals.length, Math.max(...intervals)]
  const early = before.filter(({ atMs }) => atMs < (first.atMs + lastMs) / 2).length
  const isEven = Math.abs(2 * early - before.length) <= 1 + before.length / 5 && longestMs <= 10 * meanMs
  const wasDue = fromMs - lastMs <= longestMs + noticeMs
  return isEven && wasDue ? { lastMs, meanMs, longestMs, later: writes.slice(end + 1) } : null
}

/** Returns the first time after the period at which no write can still be under way, and the writes until then. */
function returnOf({ later, meanMs }: Rhythm, toMs: number): { atMs: number; count: number } | null {
  let end = 0
  for (const [start, write] of later.entries()) {
    if (!isLive(write) || write.atMs < toMs) continue
    while (end <= start || (later[end]?.atMs ?? Infinity) < write.atMs + settleMs) end++
    const last = later[end]
    if (last === undefined) return null
    if (isLive(last) && (end - start) * meanMs <= 1.5 * (last.atMs - write.atMs))
      return { atMs: last.atMs, count: end + 1 }
  }
  return null
}
