import { contains, hullOf, type TimeSpan } from '../core/time/timeSpan'
import type { SeatChange } from './membership'
import type { StateSpan } from './stateSpans'

/** Decides who votes at a time, from stored states, the stored member list and the changes that the logs show. */

export interface SeatEvidence {
  readonly memberId: string
  /** Oldest first. */
  readonly states: readonly StateSpan[]
  /** The periods in which the member responded without a leader. */
  readonly leaderless: readonly TimeSpan[]
  /** What the member list says at that time. Undefined if there is no list, or if it lacks the member. */
  readonly listed: 'voter' | 'learner' | undefined
  /** What the member list last said in the minute before. */
  readonly lastListed: 'voter' | 'learner' | undefined
}

/** A member that is no longer observed still votes, unless its absence began this long before any trouble. */
const leftAfterMs = 60_000

export function votersAmong<T extends SeatEvidence>(
  members: readonly T[],
  changes: readonly SeatChange[],
  atMs: number,
): T[] {
  const hasList = members.some(({ listed }) => listed !== undefined)
  const troubles = members.flatMap(({ leaderless }) => leaderless.filter((one) => contains(one, atMs)))
  const sinceMs = Math.min(atMs, hullOf(troubles).fromMs) - leftAfterMs
  return members.filter(({ memberId, states, listed, lastListed }) => {
    const past = states.filter(({ fromMs }) => fromMs <= atMs)
    const current = past.findLast((one) => contains(one, atMs))?.state
    const role = past.findLast(({ state }) => state !== 'down' && state !== 'no-leader')?.state
    const own = changes.filter(({ id }) => id === memberId)
    // A learner that is down, or has never started, has no state that shows its seat.
    const logged = own.findLast((one) => one.atMs <= atMs)?.to ?? own[0]?.from
    const seat = lastListed ?? (role === undefined ? logged : role === 'learner' ? 'learner' : 'voter')
    if (seat === 'learner' || current === 'learner') return false
    if (current !== undefined || listed === 'voter') return true
    const isRemoved = own.some((one) => one.to === null && one.atMs <= atMs)
    const isExpected = past.length > 0 && (states.at(-1)?.toMs ?? 0) >= sinceMs
    return !hasList && !isRemoved && isExpected
  })
}
