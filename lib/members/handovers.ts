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
  return responsesOf(member).flatMap(({ atMs, handovers, processStart }, index, all) => {
    const before = all[index - 1]
    if (before?.processStart !== processStart || handovers <= before.handovers) return []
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
 * Whether a change that looked like a failure was a transfer. The log decides if it has the term. Otherwise the old
 * leader must have counted a call for each of its changes in `recent`, so that one call never excuses two changes.
 */
export function wasSlowTransfer(
  change: LeaderChangeInput,
  recent: readonly LeaderChangeInput[],
  handovers: readonly Handover[],
  logged: readonly LeaderChangeInput[],
): boolean {
  if (!mayBeSlowTransfer(change)) return false
  const inLog = logged.find(({ term }) => term === change.term)
  if (inLog !== undefined && classificationOf(inLog) !== 'unknown') return inLog.planned
  const calls = handovers.filter((one) => one.memberId === change.fromMemberId && overlaps(one, spanOf(change)))
  const candidates = recent.filter(
    (other) => other.fromMemberId === change.fromMemberId && calls.some((one) => overlaps(one, spanOf(other))),
  )
  return calls.length > 0 && countOf(calls) >= candidates.length
}

const spanOf = ({ atMs, leaderlessMs }: LeaderChangeInput): TimeSpan => ({ fromMs: atMs - leaderlessMs, toMs: atMs })
const countOf = (handovers: readonly Handover[]) => handovers.reduce((sum, one) => sum + one.count, 0)
