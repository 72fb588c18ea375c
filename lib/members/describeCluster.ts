import { chained, contains, hullOf, intersect, lengthOf, type TimeSpan, widened } from '../core/time/timeSpan'
import type { LeaderChangeInput, MemberStateInterval } from '../store'
import { handoversOf, wasHandover } from './handovers'
import { loggedChanges } from './loggedChanges'
import { loggedStates } from './loggedStates'
import { type Seat, seatChanges, seatsOf } from './membership'
import { idOf, indexAt, type ObservedMember, responsesOf } from './observations'
import { type RoleReport, scrapedChanges } from './scrapedChanges'
import { scrapedStates } from './scrapedStates'
import type { Verdict } from './silence'
import { joined, layered, type StateSpan, spansOf, without } from './stateSpans'

/** Turns the scrapes and log lines of all members into their states and the leader changes (ADR 0058). */

interface Context {
  /** Where the scrapes come from. It is stored with a leader change that only they show. */
  readonly source?: 'metrics' | 'prometheus'
  /** What is known about the leader outside the observed period. */
  readonly roles?: readonly RoleReport[]
  /** Times at which the cluster was seen to commit a write. */
  readonly commitsMs?: readonly number[]
  /** Two scrapes that are further apart than this leave a gap in the member's states. */
  readonly maxGapMs?: number
  /** The period that the logs cover. Without it, they only describe leader changes. */
  readonly logged?: TimeSpan | undefined
  /** Lists a member as a follower while nothing in the logs speaks against it. Such states must not be shown. */
  readonly assumesFollowers?: boolean
}

export interface DescribedMember {
  /** Oldest first. The state between two intervals is unknown. */
  readonly states: readonly MemberStateInterval[]
  /** Why the newest scrape failed, if it did. */
  readonly verdict: Verdict
}

/** `seenMs` is when a scrape first showed the change. It is null if only the log shows it. */
export type DescribedChange = LeaderChangeInput & { readonly seenMs: number | null }

/** A logged change and a scraped one can be the same if they are this close. The log uses the member's clock. */
const sameChangeMs = 60_000
/** Raft waits for up to twice the configured timeout, which is 1 s by default. */
const defaultElectionTimeoutMs = 2_000
/** etcd rejects a configured timeout above 50 s. */
const longestElectionTimeoutMs = 100_000

export function describeCluster(members: readonly ObservedMember[], context: Context = {}) {
  const { source = 'metrics', roles = [], commitsMs = [], maxGapMs, logged, assumesFollowers = false } = context
  const reports = members.flatMap((one) => {
    const member = { id: idOf(one), name: one.name }
    return responsesOf(one).map(({ atMs, state, changesSeen, processStart }) => ({
      member,
      atMs,
      state,
      changesSeen,
      processStart,
    }))
  })
  const { changes, leader } = scrapedChanges([...roles, ...reports], source)
  const reigns = [...roles, ...reports].flatMap(({ atMs, state, member }) =>
    state === 'leader' && logged && atMs <= logged.fromMs + sameChangeMs ? { atMs, id: member.id } : [],
  )
  const history = seatChanges(members)
  const seated = members.map((member) => {
    const seats = seatsOf(member, members, history)
    return { ...member, seats, isLearnerAt: (atMs: number) => seats[indexAt(seats, atMs)]?.seat === 'learner' }
  })
  const fromLogs = logged && lengthOf(logged) > 0 ? loggedStates(seated, logged, reigns) : []

  const described = seated.map((member, index): DescribedMember => {
    const peers = seated.filter((one) => one !== member)
    const { spans, verdict } = scrapedStates(member, peers, commitsMs, maxGapMs)
    const merged = combined(member, spans, fromLogs[index] ?? [], assumesFollowers)
    const { seats } = member
    const states = joined(whileListed(merged, seats))
    return {
      states: states.map((one) => ({ ...one, memberId: idOf(member), name: member.name, term: null })),
      verdict: verdict !== 'heard' && seats.at(-1)?.seat === null ? 'removed' : verdict,
    }
  })
  return { members: described, changes: mergedChanges(changes, members), leader }
}

/** A member's own log times its troubles best, but cannot show that it hangs. */
function combined(member: ObservedMember, scraped: StateSpan[], logged: StateSpan[], assumesFollowers: boolean) {
  const silences = chained(silencesOf(member), 0).map(hullOf)
  const evident = logged.filter(({ state }) => state !== 'follower')
  // Results that are stored piece by piece cannot be corrected, so the log only fills the time without scrapes.
  if (!assumesFollowers) return layered(without(evident, without([always], silences)), scraped)
  const troubles = member.lines.length > 0 ? evident.filter(({ state }) => state !== 'leader') : []
  const down = scraped.filter(({ state }) => state === 'down')
  return layered(without(logged, silences), evident, scraped, troubles, down)
}

const always = { fromMs: 0, toMs: Number.POSITIVE_INFINITY }

function silencesOf({ scrapes }: ObservedMember): TimeSpan[] {
  return scrapes.flatMap(({ state, atMs }, index) =>
    state === null ? { fromMs: scrapes[index - 1]?.atMs ?? atMs, toMs: scrapes[index + 1]?.atMs ?? Infinity } : [],
  )
}

/** Limits the states to the time in which the member was listed. A learner is not a follower. */
function whileListed(spans: readonly StateSpan[], seats: readonly { atMs: number; seat: Seat }[]): StateSpan[] {
  const periods = spansOf(
    seats.map(({ atMs, seat }) => ({ atMs, state: seat })),
    Number.POSITIVE_INFINITY,
  )
  return spans.flatMap((span) =>
    periods.flatMap(({ state: seat, ...period }) => {
      const part = intersect(span, period)
      if (seat === null || lengthOf(part) < Math.min(1, lengthOf(span))) return []
      return { ...part, state: seat === 'learner' && span.state === 'follower' ? 'learner' : span.state }
    }),
  )
}

/** Replaces a scraped change with the logged ones that led to the same leader, because they have the time and term. */
function mergedChanges(scraped: readonly LeaderChangeInput[], members: readonly ObservedMember[]): DescribedChange[] {
  const handovers = members.flatMap(handoversOf)
  const logged = loggedChanges(members)
  let unmatched = logged
  const seen = scraped.flatMap((change) => {
    const between = { fromMs: change.atMs - change.leaderlessMs, toMs: change.atMs }
    const distanceMs = ({ atMs }: LeaderChangeInput) => lengthOf(hullOf([between, { fromMs: atMs, toMs: atMs }]))
    const [last] = unmatched
      .filter((one) => one.toMemberId === change.toMemberId && contains(widened(between, sameChangeMs), one.atMs))
      .sort((a, b) => distanceMs(a) - distanceMs(b) || b.atMs - a.atMs)
    const same = unmatched.filter(
      (one) => one === last || (last && one.atMs < last.atMs && contains(between, one.atMs)),
    )
    unmatched = unmatched.filter((one) => !same.includes(one))
    return (last ? same : [change]).map((one, index) => ({
      ...one,
      // The followers log the loss of their leader only after their election timeout, so it began earlier.
      leaderlessMs: last
        ? one.leaderlessMs + timeoutBefore(one, same[index - 1]?.atMs ?? between.fromMs)
        : one.leaderlessMs,
      planned: one.planned || wasHandover(one, handovers, logged),
      seenMs: change.atMs,
    }))
  })
  return [...seen, ...unmatched.map((one) => ({ ...one, seenMs: null }))].sort((a, b) => a.atMs - b.atMs)
}

/** Bounds the election timeout by the last time at which the old leader was seen. It can lead in name for a moment. */
function timeoutBefore({ atMs, leaderlessMs }: LeaderChangeInput, lastLedMs: number): number {
  return Math.min(longestElectionTimeoutMs, Math.max(defaultElectionTimeoutMs, atMs - leaderlessMs - lastLedMs))
}

/** Whether a change that a scrape showed was planned. The log can split it into several, which must all be planned. */
export function isPlannedIn(changes: readonly DescribedChange[], { seenMs }: DescribedChange): boolean {
  const same = changes.filter((one) => one.seenMs === seenMs)
  return same.length > 0 && same.every(({ planned }) => planned)
}
