import { classificationOf } from '../../contract/leaderTransition'
import type { LeaderChangeInput, MemberStateInput } from '../../store'
import { type Disconnect, noSymptoms, type Symptoms, transitionOf } from './leaderTransition'
import { holdOf, type MemberLook, type NamedLeader, names, newestNamed } from './leaderView'

/**
 * A pure reducer that derives leader changes from each member's (term, leader). `leader_changes_seen_total` is not
 * used, because it resets when a member restarts.
 *
 * A change is reported once two consecutive polls agree on the successor and the old leader's state is known. Its time
 * is that of the first poll that saw the successor. Elections between two polls show as skipped terms. The leaderless
 * time is an upper bound, from the last proof that the old leader led, and excludes time when the collector was stalled.
 */

/** The result of polling all members at the same time. */
export interface Look {
  /** When the requests were sent. The responses describe a state at or after this time. */
  readonly startedMs: number
  /** When the responses had arrived. */
  readonly atMs: number
  readonly members: readonly MemberLook[]
  /** A linearizable read succeeded promptly (true) or stalled (false). Null if it was not tried or was rejected at once. */
  readonly readPrompt: boolean | null
  readonly revision: bigint | null
  /** How long the collector was stalled since the previous poll. */
  readonly unobservedMs: number
  /** How the connection to the last known leader ended, if it has. */
  readonly disconnect: Disconnect | null
}

export interface LeaderState {
  readonly leader: NamedLeader
  readonly name: string
  /** When it was first seen as leader. Null if it was already the leader at the first poll. */
  readonly sinceMs: number | null
  /** The last time at which it is known to have been the leader. */
  readonly heldMs: number
  /** The time of the last poll. */
  readonly lookedMs: number
  /** Start of the last poll, if its linearizable read succeeded. */
  readonly readMs: number | null
  /** How long the collector was stalled since `lastLedMs`. */
  readonly unobservedMs: number
  /** Loaded from the database and not yet seen to lead by this process. */
  readonly isResumed: boolean
  readonly symptoms: Symptoms
  /** This leader or its successor was leading at the last poll. */
  readonly holds: boolean
  /** The next leader, until the change is confirmed. */
  readonly successor: Successor | null
}

interface Successor {
  readonly leader: NamedLeader
  /** The time of the first poll that saw it. */
  readonly atMs: number
  readonly revision: bigint | null
  /** Polling was paused before that poll, so nothing is known about the time in between. */
  readonly afterPause: boolean
  /** The read of that poll stalled. */
  readonly stalled: boolean
}

export interface Derivation {
  readonly state: LeaderState | null
  readonly changes: readonly LeaderChangeInput[]
  readonly memberStates: readonly MemberStateInput[]
}

/** Followers keep reporting a dead leader until their election timeout. etcd recommends at most 10 s for it. */
export const namedLagMs = 10_000
/** The maximum leaderless time that is reported across a polling pause. The pause itself is shown as unobserved. */
export const unobservedLeaderlessMs = 60_000

/** An unconfirmed successor is accepted after this long, so that a silent old leader cannot block the change. */
const settledAfterMs = 5_000

/** Creates the state after a restart from the last recorded leader, so that a change in the meantime is detected. */
export function resumeLeader(newest: { term: bigint; memberId: string; lastSeenMs: number }): LeaderState {
  return {
    leader: { term: newest.term, memberId: newest.memberId },
    name: '',
    sinceMs: null,
    heldMs: newest.lastSeenMs,
    lookedMs: newest.lastSeenMs,
    readMs: null,
    unobservedMs: 0,
    isResumed: true,
    symptoms: noSymptoms,
    holds: false,
    successor: null,
  }
}

/** Returns the leader at the last poll, including an unconfirmed successor. Null if there is no leader. */
export function leadingNow(
  state: LeaderState | null,
): { readonly leader: NamedLeader; readonly sinceMs: number | null } | null {
  if (state === null || !state.holds) return null
  const { successor } = state
  return successor === null ? state : { leader: successor.leader, sinceMs: successor.atMs }
}

/** If polls are more than `pausedAfterMs` apart, the time between them counts as unobserved, not as leaderless. */
export function deriveLeader(known: LeaderState | null, look: Look, pausedAfterMs: number): Derivation {
  const unobservedMs = (known?.unobservedMs ?? 0) + look.unobservedMs
  // No member responded, and none is known to be down.
  if (look.members.every((m) => m.reachable === null)) {
    return { state: known && { ...known, unobservedMs }, changes: [], memberStates: [] }
  }
  const named = newestNamed(look.members, known?.leader ?? null)
  const previous = known === null || (named !== null && rolledBack(known.leader, named, look)) ? null : known
  const done = (state: LeaderState | null, changes: readonly LeaderChangeInput[] = []) => {
    const next = state?.successor?.leader ?? null
    const leader = state !== null && next !== null && next.term > state.leader.term ? next : (state?.leader ?? null)
    return { state, changes, memberStates: look.members.flatMap((member) => laneOf(member, leader) ?? []) }
  }
  if (previous === null) {
    if (named === null) return done(null)
    // If two leaders are reported for one term, one of them leads a newer term that is not reported yet.
    const isSettled = look.members.every((m) => m.term !== named.term || m.leader === null || names(m, named))
    return isSettled ? done(observe(enter(named, look, null), look)) : { state: null, changes: [], memberStates: [] }
  }
  const successor = successorOf(previous, named, look, pausedAfterMs)
  if (successor === null) return done(observe({ ...previous, unobservedMs, successor }, look))
  if (!hasSettled(previous, successor, look)) {
    return done({ ...previous, unobservedMs, lookedMs: look.atMs, holds: true, successor })
  }
  const change = changeOf({ ...previous, unobservedMs }, successor, look)
  return done(observe(enter(successor.leader, look, successor.atMs), look), [change])
}

/** Returns the successor of the known leader that this poll or an earlier one has seen. */
function successorOf(
  { leader, successor, lookedMs }: LeaderState,
  named: NamedLeader | null,
  look: Look,
  pausedAfterMs: number,
): Successor | null {
  const isNewer =
    named !== null &&
    (named.term > leader.term || (named.term === leader.term && named.memberId !== leader.memberId)) &&
    (successor === null || named.term >= successor.leader.term)
  if (!isNewer) {
    // A different leader in the same term indicates a new term, which should be reported soon.
    const isStale = successor?.leader.term === leader.term && look.atMs - successor.atMs > settledAfterMs
    return isStale ? null : successor
  }
  if (successor?.leader.memberId === named.memberId) return { ...successor, leader: named }
  const afterPause = successor?.afterPause ?? look.startedMs - lookedMs > pausedAfterMs
  return { leader: named, atMs: look.atMs, revision: look.revision, afterPause, stalled: look.readPrompt === false }
}

function hasSettled(
  { leader, successor: before }: LeaderState,
  { leader: next, atMs }: Successor,
  look: Look,
): boolean {
  if (next.term === leader.term) return false
  if (look.atMs - atMs >= settledAfterMs) return true
  const isConfirmed = before?.leader.term === next.term && before.leader.memberId === next.memberId
  const old = look.members.find((m) => m.memberId === leader.memberId)
  return isConfirmed && look.members.some((m) => names(m, next)) && old?.reachable !== null
}

/**
 * Detects a restore from a backup, which invalidates the known state. Terms never decrease otherwise, so a majority of
 * voters cannot report the leader of an older term.
 */
function rolledBack(known: NamedLeader, named: NamedLeader, look: Look): boolean {
  if (named.term >= known.term) return false
  const voters = look.members.filter((m) => !m.isLearner)
  return voters.filter((m) => names(m, named)).length * 2 > voters.length
}

function enter(leader: NamedLeader, look: Look, sinceMs: number | null): LeaderState {
  return {
    leader,
    name: nameOf(leader.memberId, look.members),
    sinceMs,
    heldMs: look.startedMs,
    lookedMs: look.atMs,
    readMs: null,
    unobservedMs: 0,
    isResumed: false,
    symptoms: noSymptoms,
    holds: true,
    successor: null,
  }
}

/** Applies a poll that shows no successor. */
function observe(state: LeaderState, look: Look): LeaderState {
  const { leader } = state
  const hold = holdOf(leader, look.members)
  const holds = hold === 'confirmed' || hold === 'named'
  const itself = look.members.find((m) => m.memberId === leader.memberId)
  // A leader that refuses clients still leads while its followers serve linearizable reads. A read counts one poll
  // later, when it is certain that no successor served it.
  const provenMs = hold === 'confirmed' ? (itself?.askedMs ?? look.startedMs) : holds ? state.readMs : null
  const before = provenMs === null ? state : { ...state, symptoms: noSymptoms, unobservedMs: 0, isResumed: false }
  const stalled = holds && look.readPrompt === false
  // A leader whose response is merely late, or a cluster that cannot be reached, is no evidence of an election.
  const isLeaderless = !holds && (look.disconnect !== null || look.members.some((m) => m.reachable && !m.hasLeader))
  const deserted = itself !== undefined && letGo(itself, leader) ? look.members.filter((m) => names(m, leader)) : []
  return {
    ...before,
    name: itself?.name || state.name,
    lookedMs: look.atMs,
    heldMs: Math.max(state.heldMs, provenMs ?? (holds ? look.startedMs - namedLagMs : state.heldMs)),
    readMs: look.readPrompt === true ? look.startedMs : null,
    holds,
    symptoms: {
      sinceMs: before.symptoms.sinceMs ?? (stalled || isLeaderless ? look.startedMs : null),
      untilMs: look.startedMs,
      stalled: before.symptoms.stalled || stalled,
      missed: before.symptoms.missed || itself?.reachable !== true,
      deserted: [...new Set([...before.symptoms.deserted, ...deserted.map((m) => m.memberId)])],
    },
  }
}

/** True if the leader stopped leading within its term, because it restarted, stepped down or is handing over. */
const letGo = (itself: MemberLook, { term }: NamedLeader) =>
  itself.reachable === true && itself.term === term && !itself.hasLeader

function changeOf(previous: LeaderState, next: Successor, look: Look): LeaderChangeInput {
  const { leader, atMs, revision, afterPause } = next
  const elections = Number(leader.term - previous.leader.term)
  const boundMs = Math.max(0, atMs - previous.heldMs)
  const observedMs = Math.max(0, boundMs - previous.unobservedMs)
  const old = look.members.find((m) => m.memberId === previous.leader.memberId)
  // A transfer can stall one read too, so this read counts only against a leader that has fallen silent.
  const hung = next.stalled && old?.reachable !== true && look.disconnect === null
  const transition = transitionOf({
    from: previous.leader,
    to: leader,
    heldMs: previous.heldMs,
    atMs,
    observed: !afterPause && !previous.isResumed && previous.unobservedMs === 0,
    symptoms: { ...previous.symptoms, stalled: previous.symptoms.stalled || hung },
    disconnect: look.disconnect,
    old,
  })
  return {
    atMs,
    term: leader.term,
    fromMemberId: previous.leader.memberId,
    fromName: nameOf(previous.leader.memberId, look.members) || previous.name || null,
    toMemberId: leader.memberId,
    toName: nameOf(leader.memberId, look.members),
    leaderlessMs: afterPause ? Math.min(observedMs, unobservedLeaderlessMs) : observedMs,
    planned: classificationOf({ transition }) === 'planned',
    transition,
    elections,
    revision,
  }
}

/** Returns null if the member's state is unknown or not yet settled. */
function laneOf(member: MemberLook, leader: NamedLeader | null): MemberStateInput | null {
  const { memberId, name, term } = member
  const state = (state: MemberStateInput['state']) => ({ memberId, name, state, term })
  if (member.reachable === null) return null
  if (!member.reachable) return state('down')
  if (!member.hasLeader) return state('no-leader')
  if (member.isLearner) return state('learner')
  if (member.leader !== memberId) return state('follower')
  if (leader === null || names(member, leader)) return state('leader')
  // It claims to lead either a term that it does not report yet, or an old term whose end it has not noticed.
  return term === leader.term ? null : state('no-leader')
}

function nameOf(memberId: string, members: readonly MemberLook[]): string {
  return members.find((m) => m.memberId === memberId)?.name ?? ''
}
