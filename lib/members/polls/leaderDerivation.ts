import { classificationOf } from '../../contract/clusters/leaderTransition'
import type { LeaderChangeInput, MemberStateInput } from '../../store'
import { quorumSize } from '../quorum'
import { type Disconnect, noSymptoms, type Symptoms, transitionOf } from './leaderTransition'
import { leadershipOf, type MemberLeaderView, newestReportedLeader, reportsLeader, type TermLeader } from './leaderView'

/**
 * A pure reducer that derives leader changes from each member's (term, leader). `leader_changes_seen_total` is not
 * used, because it resets when a member restarts.
 *
 * A change is reported once two consecutive polls agree on the new leader (the successor) and the old leader's state is
 * known, or after `settledAfterMs`. The change is dated at the first poll that saw the successor. Elections between two
 * polls appear as skipped terms. The time without a leader is an upper bound. It starts when the old leader last
 * served a read, and excludes collector stalls (periods in which this process did not run).
 */

/** The result of polling all members at the same time. */
export interface LeaderPoll {
  /** When the requests were sent. The responses describe a state at or after this time. */
  readonly startedMs: number
  /** When the responses had arrived. */
  readonly atMs: number
  readonly members: readonly MemberLeaderView[]
  /** True if a linearizable read succeeded promptly, false if it stalled. Null if skipped or rejected at once. */
  readonly readPrompt: boolean | null
  readonly revision: bigint | null
  /** How long the collector was stalled since the previous poll. */
  readonly unobservedMs: number
  /** The time between two polls. */
  readonly intervalMs?: number | undefined
  /** How the connection to the last known leader ended, if it has. */
  readonly disconnect: Disconnect | null
}

export interface LeaderState {
  readonly leader: TermLeader
  readonly name: string
  /** When it was first seen as leader. Null if its election was not observed. */
  readonly sinceMs: number | null
  /** The last time at which it is known to have been the leader. */
  readonly lastLedMs: number
  readonly polledMs: number
  /** The start of the last poll that would have shown a successor, and showed none. */
  readonly checkedMs: number
  /** The start time of the last poll, if its linearizable read succeeded promptly. Otherwise it is null. */
  readonly readMs: number | null
  /** The last time at which a prompt linearizable read confirmed this leader. */
  readonly servedMs: number | null
  /** How long the collector was stalled since `lastLedMs`. */
  readonly unobservedMs: number
  /** True if the leader was loaded from the database, and this process has not yet confirmed that it leads. */
  readonly isResumed: boolean
  readonly symptoms: Symptoms
  /** This leader or its successor was leading at the last poll. */
  readonly isLeading: boolean
  /** The next leader, until the change is confirmed. */
  readonly successor: Successor | null
}

interface Successor {
  readonly leader: TermLeader
  /** When a member first reported this successor. */
  readonly atMs: number
  /** Set if the polls before that could not have seen it. It was elected after this time. */
  readonly earliestMs: number | undefined
  readonly revision: bigint | null
  /** True if polling was paused just before the successor was first seen, so that interval is unobserved. */
  readonly afterPause: boolean
  /** True if the linearizable read stalled in the first poll that saw the successor. */
  readonly stalled: boolean
  /** True if the old leader responded much later than another member in that poll. Its process may have been paused. */
  readonly wasOldLate: boolean
}

export interface DerivedLeader {
  readonly state: LeaderState | null
  readonly changes: readonly LeaderChangeInput[]
  readonly memberStates: readonly MemberStateInput[]
}

/** Followers keep reporting a dead leader until their election timeout. etcd recommends at most 10 s for it. */
const maxElectionTimeoutMs = 10_000
/** The maximum leaderless time that is reported across a polling pause. The pause itself is shown as unobserved. */
export const unobservedLeaderlessMs = 60_000

/** A change is exact if the polls before and after it are this close, or follow each other with this delay. */
const exactWithinMs = 3_000
const pollDelayMs = 1_000

/** An unconfirmed successor is accepted after this long, so that a silent old leader cannot block the change. */
const settledAfterMs = 5_000
/** A leader that is this much slower than another member may have missed enough heartbeats to be replaced. */
const lateResponseMs = 500

/** Creates the state after a restart from the last recorded leader, so that a change in the meantime is detected. */
export function resumeLeader(newest: { term: bigint; memberId: string; lastSeenMs: number }): LeaderState {
  return {
    leader: { term: newest.term, memberId: newest.memberId },
    name: '',
    sinceMs: null,
    lastLedMs: newest.lastSeenMs,
    polledMs: newest.lastSeenMs,
    checkedMs: newest.lastSeenMs,
    servedMs: null,
    readMs: null,
    unobservedMs: 0,
    isResumed: true,
    symptoms: noSymptoms,
    isLeading: false,
    successor: null,
  }
}

/** Returns the leader at the last poll, including an unconfirmed successor. Null if there is no leader. */
export function currentLeader(
  state: LeaderState | null,
): { readonly leader: TermLeader; readonly sinceMs: number | null } | null {
  if (state === null || !state.isLeading) return null
  const { successor } = state
  return successor === null ? state : { leader: successor.leader, sinceMs: electedMs(successor) }
}

const electedMs = ({ atMs, earliestMs }: Successor) => (earliestMs === undefined ? atMs : null)

/** If polls are more than `pausedAfterMs` apart, the time between them counts as unobserved, not as leaderless. */
export function deriveLeader(known: LeaderState | null, poll: LeaderPoll, pausedAfterMs: number): DerivedLeader {
  const unobservedMs = (known?.unobservedMs ?? 0) + poll.unobservedMs
  // No member responded, and none is known to be down.
  if (poll.members.every((m) => m.reachable === null)) {
    return { state: known && { ...known, unobservedMs }, changes: [], memberStates: [] }
  }
  const reported = newestReportedLeader(poll.members, known?.leader ?? null)
  const previous = known === null || (reported !== null && rolledBack(known, reported, poll)) ? null : known
  const done = (state: LeaderState | null, changes: readonly LeaderChangeInput[] = []) => {
    const next = state?.successor?.leader ?? null
    const leader = state !== null && next !== null && next.term > state.leader.term ? next : (state?.leader ?? null)
    return { state, changes, memberStates: poll.members.flatMap((member) => memberStateOf(member, leader) ?? []) }
  }
  if (previous === null) {
    if (reported === null) return done(null)
    // If members report two leaders for one term, one of them leads a newer term that is not reported yet. Accept no
    // leader until the members agree.
    const isSettled = poll.members.every(
      (m) => m.term !== reported.term || m.leader === null || reportsLeader(m, reported),
    )
    return isSettled
      ? done(observe(newLeaderState(reported, poll, null), poll))
      : { state: null, changes: [], memberStates: [] }
  }
  const successor = successorOf(previous, reported, poll, pausedAfterMs)
  if (successor === null) return done(observe({ ...previous, unobservedMs, successor }, poll))
  if (!hasSettled(previous, successor, poll)) {
    return done({ ...previous, unobservedMs, polledMs: poll.atMs, isLeading: true, successor })
  }
  const change = changeOf({ ...previous, unobservedMs }, successor, poll)
  return done(observe(newLeaderState(successor.leader, poll, electedMs(successor)), poll), [change])
}

/** Returns the successor of the known leader that this poll or an earlier one has seen. */
function successorOf(
  { leader, successor, polledMs, checkedMs, lastLedMs }: LeaderState,
  reported: TermLeader | null,
  poll: LeaderPoll,
  pausedAfterMs: number,
): Successor | null {
  const isNewer =
    reported !== null &&
    (reported.term > leader.term || (reported.term === leader.term && reported.memberId !== leader.memberId)) &&
    (successor === null || reported.term >= successor.leader.term)
  if (!isNewer) {
    // Discard a successor that is still reported with the old leader's term after `settledAfterMs`.
    const isStale = successor?.leader.term === leader.term && poll.atMs - successor.atMs > settledAfterMs
    return isStale ? null : successor
  }
  if (successor?.leader.memberId === reported.memberId) return { ...successor, leader: reported }
  const afterPause = successor?.afterPause ?? poll.startedMs - polledMs > pausedAfterMs
  // Use the time of the first response that names the successor, because a slow old leader can delay the poll's end.
  const responsesMs = poll.members.flatMap((m) => (reportsLeader(m, reported) ? (m.respondedMs ?? []) : []))
  const atMs = Math.min(poll.atMs, Math.max(polledMs + 1, Math.min(...responsesMs)))
  const earliestMs = Math.max(checkedMs, lastLedMs)
  // A later poll can replace a successor that was not confirmed.
  const isExact =
    successor?.earliestMs === undefined &&
    atMs - (successor === null ? earliestMs : polledMs) <=
      Math.max(exactWithinMs, 1.5 * (poll.intervalMs ?? 0) + pollDelayMs)
  return {
    leader: reported,
    atMs,
    earliestMs: isExact ? undefined : earliestMs,
    revision: isExact ? poll.revision : null,
    afterPause,
    stalled: poll.readPrompt === false,
    wasOldLate: wasLate(leader.memberId, poll),
  }
}

function wasLate(memberId: string, { members }: LeaderPoll): boolean {
  const latenciesMs = (some: readonly MemberLeaderView[]) =>
    some.flatMap(({ requestedMs, respondedMs }) => (requestedMs && respondedMs ? respondedMs - requestedMs : []))
  const [ownMs = 0] = latenciesMs(members.filter((m) => m.memberId === memberId))
  return ownMs - Math.min(...latenciesMs(members)) > lateResponseMs
}

function hasSettled(
  { leader, successor: before }: LeaderState,
  { leader: next, atMs }: Successor,
  poll: LeaderPoll,
): boolean {
  if (next.term === leader.term) return false
  if (poll.atMs - atMs >= settledAfterMs) return true
  const isConfirmed = before?.leader.term === next.term && before.leader.memberId === next.memberId
  const old = poll.members.find((m) => m.memberId === leader.memberId)
  return isConfirmed && poll.members.some((m) => reportsLeader(m, next)) && old?.reachable !== null
}

/**
 * True if a majority of voters reports a leader that cannot follow the known one, because the cluster was restored from
 * a backup. Its term is then older, or the same term is used again.
 */
function rolledBack({ leader, successor }: LeaderState, reported: TermLeader, poll: LeaderPoll): boolean {
  // An ordinary successor reports the old term only until it has applied an entry, which a linearizable read waits for.
  const reusesTerm =
    reported.term === leader.term &&
    reported.memberId === successor?.leader.memberId &&
    poll.readPrompt === true &&
    poll.atMs - successor.atMs >= settledAfterMs
  if (reported.term >= leader.term && !reusesTerm) return false
  const voters = poll.members.filter((m) => !m.isLearner)
  return voters.filter((m) => reportsLeader(m, reported)).length >= quorumSize(voters.length)
}

function newLeaderState(leader: TermLeader, poll: LeaderPoll, sinceMs: number | null): LeaderState {
  return {
    leader,
    name: nameOf(leader.memberId, poll.members),
    sinceMs,
    lastLedMs: poll.startedMs,
    polledMs: poll.atMs,
    checkedMs: poll.startedMs,
    readMs: null,
    servedMs: null,
    unobservedMs: 0,
    isResumed: false,
    symptoms: noSymptoms,
    isLeading: true,
    successor: null,
  }
}

/** Applies a poll that shows no successor. */
function observe(state: LeaderState, poll: LeaderPoll): LeaderState {
  const { leader } = state
  const leadership = leadershipOf(leader, poll.members)
  const isLeading = leadership === 'confirmed' || leadership === 'named'
  const itself = poll.members.find((m) => m.memberId === leader.memberId)
  // A leader that refuses clients still leads if its followers serve linearizable reads. The proof is the previous
  // poll's read (`state.readMs`). This poll's read may have been served under a new leader that is not reported yet.
  const provenMs =
    leadership === 'confirmed' ? (itself?.requestedMs ?? poll.startedMs) : isLeading ? state.readMs : null
  // An election timeout can be as long as 50 s, so the followers' word does not count once a read has stalled.
  const ledMs =
    provenMs ?? (isLeading && !state.symptoms.stalled ? poll.startedMs - maxElectionTimeoutMs : state.lastLedMs)
  const before = provenMs === null ? state : { ...state, symptoms: noSymptoms, unobservedMs: 0, isResumed: false }
  const stalled = isLeading && poll.readPrompt === false
  // A late response or an unreachable cluster does not prove that there is no leader.
  const isLeaderless = !isLeading && (poll.disconnect !== null || poll.members.some((m) => m.reachable && !m.hasLeader))
  const deserted =
    itself !== undefined && hasSteppedDown(itself, leader) ? poll.members.filter((m) => reportsLeader(m, leader)) : []
  return {
    ...before,
    name: itself?.name || state.name,
    polledMs: poll.atMs,
    checkedMs: Math.max(state.checkedMs, checkedMsOf(poll)),
    lastLedMs: Math.max(state.lastLedMs, ledMs),
    readMs: poll.readPrompt === true ? poll.startedMs : null,
    servedMs: leadership !== 'confirmed' || poll.readPrompt === true ? (provenMs ?? state.servedMs) : state.servedMs,
    isLeading,
    symptoms: {
      sinceMs: before.symptoms.sinceMs ?? (stalled || isLeaderless ? poll.startedMs : null),
      untilMs: poll.startedMs,
      stalled: before.symptoms.stalled || stalled,
      missed: before.symptoms.missed || itself?.reachable !== true,
      deserted: [...new Set([...before.symptoms.deserted, ...deserted.map((m) => m.memberId)])],
    },
  }
}

/** One member without a leader can be cut off from an election. A majority cannot, nor can one that has a leader. */
function checkedMsOf({ members, startedMs }: LeaderPoll): number {
  const voters = members.filter((m) => !m.isLearner)
  const responding = voters.filter((m) => m.reachable === true)
  const isConclusive = responding.length >= quorumSize(voters.length) || responding.some((m) => m.hasLeader)
  return isConclusive ? Math.max(...responding.map((m) => m.requestedMs ?? startedMs)) : 0
}

/** True if the leader stopped leading within its term, because it restarted, stepped down or is handing over. */
const hasSteppedDown = (itself: MemberLeaderView, { term }: TermLeader) =>
  itself.reachable === true && itself.term === term && !itself.hasLeader

function changeOf(previous: LeaderState, next: Successor, poll: LeaderPoll): LeaderChangeInput {
  const { leader, atMs, earliestMs, revision, afterPause } = next
  const elections = Number(leader.term - previous.leader.term)
  const old = poll.members.find((m) => m.memberId === previous.leader.memberId)
  // A leadership transfer can also stall one read. Count the stall as a hang only if the old leader stopped responding.
  const hung = next.stalled && old?.reachable !== true && poll.disconnect === null
  const transition = transitionOf({
    from: previous.leader,
    to: leader,
    lastLedMs: previous.lastLedMs,
    atMs,
    observed: !afterPause && !previous.isResumed && previous.unobservedMs === 0,
    symptoms: {
      ...previous.symptoms,
      stalled: previous.symptoms.stalled || hung,
      missed: previous.symptoms.missed || next.wasOldLate,
    },
    disconnect: poll.disconnect,
    old,
  })
  const planned = classificationOf({ transition }) === 'planned'
  // A leader that was removed or cut off is named by everyone until the election timeout, but it serves no reads.
  const { lastLedMs, servedMs } = previous
  const workedMs =
    planned || servedMs === null ? lastLedMs : Math.min(lastLedMs, Math.max(servedMs, atMs - maxElectionTimeoutMs))
  const observedMs = Math.max(0, atMs - workedMs - previous.unobservedMs)
  return {
    atMs,
    ...(earliestMs !== undefined && { earliestMs: Math.floor(earliestMs) }),
    term: leader.term,
    fromMemberId: previous.leader.memberId,
    fromName: nameOf(previous.leader.memberId, poll.members) || previous.name || null,
    toMemberId: leader.memberId,
    toName: nameOf(leader.memberId, poll.members),
    leaderlessMs: afterPause ? Math.min(observedMs, unobservedLeaderlessMs) : observedMs,
    planned,
    transition,
    elections,
    revision,
  }
}

/** Returns null if the member's state is unknown or not yet settled. */
function memberStateOf(member: MemberLeaderView, leader: TermLeader | null): MemberStateInput | null {
  const { memberId, name, term } = member
  const state = (state: MemberStateInput['state']) => ({ memberId, name, state, term })
  if (member.reachable === null) return null
  if (!member.reachable) return state('down')
  if (!member.hasLeader) return state('no-leader')
  if (member.isLearner) return state('learner')
  if (member.leader !== memberId) return state('follower')
  if (leader === null || reportsLeader(member, leader)) return state('leader')
  // The member claims to lead. It either has not reported its new term yet, or has not noticed that it was replaced.
  return term === leader.term ? null : state('no-leader')
}

function nameOf(memberId: string, members: readonly MemberLeaderView[]): string {
  return members.find((m) => m.memberId === memberId)?.name ?? ''
}
