import type { LeaderTransition } from '../../contract/clusters/leaderTransition'
import { contains, intersect, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { quorumSize } from '../../members/quorum'
import { without } from '../../members/stateSpans'
import type { LeaderChangeInput } from '../../store/store'
import { linesIn } from './logLines'
import type { MemberHistory } from './memberHistory'
import { unstartedAt, votersAt } from './outages'
import { stepMs } from './sampleGrid'
import type { Timeline } from './timeline'

/**
 * Without pre-vote, a member that has lost its leader keeps raising its term, and deposes that leader when it returns.
 * Leader changes, incidents and the judgement of the quorum all recognize such an election here, so they agree.
 */

type Voter = Pick<MemberHistory, 'memberId' | 'name' | 'down' | 'leaderless' | 'lifetimes'>

export interface Return {
  readonly member: string
  /** The period in which it had no leader. Absent if it had restarted. */
  readonly cut?: TimeSpan
}

/** A member's state can be observed this late, because polls are one second apart and one may be in flight. */
export const pollSlackMs = 2_500
/** With these transitions, the old leader failed by itself or was not seen. */
const unforced: readonly LeaderTransition[] = ['unresponsive', 'crash', 'stopped', 'isolated', 'unobserved']
/** The returning member cannot win, but spoils each round that it begins. Even so, it takes less than this. */
const maxElectionMs = 60_000
/** Each round of an election begins within twice the election timeout, which is rarely above five seconds. */
const maxSilenceMs = 10_000

/** Returns the members that came back as an election began, if the old leader and a majority ran throughout without them. */
function returnsIn(voters: readonly Voter[], leaderId: string | null, election: TimeSpan): Return[] {
  const returns = voters.flatMap(({ memberId, name: member, leaderless, lifetimes }): Return | [] => {
    if (memberId === leaderId) return []
    // A member that starts later has ended the time without a leader, and not begun it.
    const started = intersect(election, { ...election, toMs: election.fromMs + 2 * pollSlackMs })
    if (lifetimes.some(({ startMs }) => contains(widened(started, pollSlackMs, 0), startMs))) return { member }
    const cut = leaderless.find(({ fromMs, toMs }) => fromMs < election.fromMs && toMs > election.fromMs)
    return cut === undefined ? [] : { member, cut }
  })
  const steady = voters.filter(
    ({ name, down }) => !returns.some(({ member }) => member === name) && !down.some((one) => overlaps(one, election)),
  )
  const wasLeaderFine = steady.some(({ memberId }) => memberId === leaderId)
  return wasLeaderFine && steady.length >= quorumSize(voters.length) ? returns : []
}

/** Returns the members that forced a leader change. */
export function forcersOf(change: LeaderChangeInput, voters: readonly Voter[]): Return[] {
  const { atMs, leaderlessMs, planned, transition, term, elections, fromMemberId } = change
  if (planned || (transition !== undefined && unforced.includes(transition))) return []
  const returns = returnsIn(voters, fromMemberId, { fromMs: atMs - leaderlessMs, toMs: atMs })
  if (term !== 0n) return elections > 1 ? returns : []
  // Metrics do not show that the term jumped, so the member must have found its leader in this very election.
  return returns.filter(({ cut }) => cut !== undefined && cut.toMs <= atMs + leaderlessMs)
}

export function voterHistoriesAt(timeline: Timeline, atMs: number): MemberHistory[] {
  const names = votersAt(timeline, atMs)
  return timeline.histories.filter(({ name }) => names.includes(name))
}

/**
 * Returns the members that forced a period without a leader. That needs no leader change, so the election can still be
 * running. Instead, their messages must arrive again, and a majority must stay in contact. Otherwise the quorum is lost.
 */
export function forcersDuring(timeline: Timeline, span: TimeSpan): Return[] {
  const voters = voterHistoriesAt(timeline, span.fromMs)
  const [reign] = voters
    .flatMap(({ states }) => states.filter(({ state, fromMs }) => state === 'leader' && fromMs < span.fromMs))
    .sort((a, b) => b.toMs - a.toMs)
  if (reign === undefined || span.toMs - reign.toMs >= maxElectionMs) return []
  // Each member is seen to lose its leader at another time, so only one that lost it earlier than that has returned.
  const election = { fromMs: Math.min(reign.toMs, span.fromMs) - pollSlackMs, toMs: span.toMs }
  const returns = returnsIn(voters, reign.memberId, election)
  // A voter that has never started raises the quorum, although it has no history.
  if (returns.length === 0 || unstartedAt(timeline, span.fromMs).length > 0) return []
  const names = voters.map(({ name }) => name)
  const steps = linksOf(timeline, names, span)
  // A candidate asks every voter, so one member reaches a majority in each round.
  const connected = steps.filter(({ links }) =>
    names.some((name) => new Set(links.filter((ends) => ends.includes(name)).flat()).size >= quorumSize(names.length)),
  )
  // The traffic of the last seconds has not been scraped yet.
  const scraped = { fromMs: span.fromMs, toMs: Math.min(span.toMs, timeline.span.toMs - timeline.intervalMs) }
  if (without<TimeSpan>([scraped], connected).some((silence) => lengthOf(silence) >= maxSilenceMs)) return []
  return returns.filter(({ member }) => steps.some(({ links }) => links.flat().includes(member)))
}

/** Returns, for each step of a period, the pairs of members of which one received a Raft message from the other, and could answer. */
function linksOf(timeline: Timeline, members: readonly string[], span: TimeSpan) {
  const first = timeline.stepAt(span.fromMs)
  const votes = linesIn(timeline, { ...span, fromMs: timeline.timeOf(first) }, 'higher-term')
  // The traffic between two distant scrapes is spread over a silence between them.
  const isDated = (member: string, period: TimeSpan) =>
    timeline.intervalMs <= maxSilenceMs &&
    !timeline.historyOf(member)?.unscraped.some((gap) => overlaps(gap, period, -1))
  return Array.from({ length: timeline.stepAt(span.toMs) - first + 1 }, (_, index) => {
    const step = first + index
    const period = { fromMs: timeline.timeOf(step), toMs: timeline.timeOf(step) + stepMs }
    const hears = (member: string, peer: string) =>
      (isDated(member, period) && timeline.at('peerBytes', member, step, peer) > 0) ||
      votes.some(
        (line) =>
          line.member === member && contains(period, line.atMs) && timeline.nameOf(line.fields.peer ?? '') === peer,
      )
    // A vote needs both directions. Its answer can fall into another step than its request.
    const isDeaf = (member: string, peer: string) =>
      [step - 1, step, step + 1].every((one) => !(timeline.at('peerBytes', member, one, peer) > 0)) &&
      timeline.at('peerBytes', member, step, peer) === 0
    const links = members.flatMap((member) =>
      members.filter((peer) => hears(member, peer) && !isDeaf(peer, member)).map((peer) => [member, peer]),
    )
    return { ...period, links }
  })
}
