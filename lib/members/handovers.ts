import { classificationOf } from '../contract/clusters/leaderTransition'
import { overlaps, type TimeSpan } from '../core/time/timeSpan'
import type { LeaderChangeInput } from '../store'
import { idOf, type ObservedMember, responsesOf } from './observations'

/** An increase of a member's count of successful `MoveLeader` calls between two scrapes. */
export interface Handover extends TimeSpan {
  readonly memberId: string
  readonly count: number
}

export function handoversOf(member: ObservedMember): Handover[] {
  return responsesOf(member).flatMap(({ atMs, handovers, processStart, state, changesSeen }, index, all) => {
    const before = all[index - 1]
    if (before?.processStart !== processStart || handovers <= before.handovers) return []
    // etcd also counts a call that names the current leader, and so moves nothing.
    if (state === 'leader' && changesSeen === before.changesSeen) return []
    return { memberId: idOf(member), fromMs: before.atMs, toMs: atMs, count: handovers - before.handovers }
  })
}

/** On a slow cluster, a transfer stalls reads for as long as an election. The polls then report one of these. */
const slowTransferTransitions = new Set<LeaderChangeInput['transition']>(['timeout', 'unresponsive', 'isolated'])

/** Whether the polls reported a failure that a slow transfer would also explain. */
export function mayBeSlowTransfer(change: LeaderChangeInput): boolean {
  const { planned, transition, elections, fromMemberId, toMemberId } = change
  return !planned && slowTransferTransitions.has(transition) && elections === 1 && fromMemberId !== toMemberId
}

/**
 * Whether a change of unknown type was a handover after all. The log must say so, or the old leader and its successors
 * must have counted a `MoveLeader` call for every election. Neither needs precise timing.
 */
export function wasHandover(
  change: LeaderChangeInput,
  handovers: readonly Handover[],
  logged: readonly LeaderChangeInput[],
): boolean {
  const { elections, fromMemberId, term } = change
  if (classificationOf(change) !== 'unknown') return false
  const terms = logged.filter((one) => one.term <= term && one.term > term - BigInt(elections))
  if (terms.length === elections) return terms.every(({ planned }) => planned)
  const during = handovers.filter((one) => overlaps(one, spanOf(change)))
  return countOf(during) >= elections && during.some(({ memberId }) => memberId === fromMemberId)
}

/**
 * Corrects a change that looked like a failure, if it was a transfer or may have been one. The log decides if it has the term. Otherwise the old
 * leader must have counted a call for each of its changes in `recent`, so that one call never excuses two changes.
 */
export function asSlowTransfer(
  change: LeaderChangeInput,
  recent: readonly LeaderChangeInput[],
  handovers: readonly Handover[],
  logged: readonly LeaderChangeInput[],
): LeaderChangeInput | null {
  if (!mayBeSlowTransfer(change)) return null
  const inLog = logged.find(({ term }) => term === change.term)
  if (inLog !== undefined && classificationOf(inLog) !== 'unknown')
    return inLog.planned ? { ...change, planned: true, transition: 'transfer' } : null
  const calls = handovers.filter((one) => one.memberId === change.fromMemberId && overlaps(one, spanOf(change)))
  const candidates = recent.filter(
    (other) => other.fromMemberId === change.fromMemberId && calls.some((one) => overlaps(one, spanOf(other))),
  )
  if (calls.length === 0 || countOf(calls) < candidates.length) return null
  // A leader that missed polls or its successor may have failed just after a call that moved nothing.
  return change.transition === 'timeout' ? { ...change, planned: true } : { ...change, transition: 'possible-transfer' }
}

const spanOf = ({ atMs, leaderlessMs }: LeaderChangeInput): TimeSpan => ({ fromMs: atMs - leaderlessMs, toMs: atMs })
const countOf = (handovers: readonly Handover[]) => handovers.reduce((sum, one) => sum + one.count, 0)
