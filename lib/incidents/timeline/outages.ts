import type { MemberExit } from '../../contract'
import {
  chained,
  contains,
  hullOf,
  intersect,
  lengthOf,
  overlaps,
  type TimeSpan,
  widened,
} from '../../core/time/timeSpan'
import { earlierMs } from '../../members/lostContact'
import { quorumLoss } from '../../members/quorum'
import { votersAmong } from '../../members/voters'
import { episodesOf } from './episodes'
import { linesIn, type TimelineLogLine } from './logLines'
import type { Outage } from './memberHistory'
import { isCleanExit, type PodExit } from './podExits'
import { stepMs } from './sampleGrid'
import type { Timeline } from './timeline'
import { silentAdditions } from './unstarted'

/** An outage is seen up to this long after the event that caused it, and log timestamps come from another clock. */
const lagMs = 10_000

export interface MemberOutage extends Outage {
  readonly member: string
  readonly members: readonly [string]
  /** How the member lost its leadership, if it was the leader. */
  readonly transition: string | undefined
  /** The line with which the member began a clean shutdown. */
  readonly stopLine: TimelineLogLine | undefined
  /** The exit that its Pod reported for the start of this outage. */
  readonly podExit: PodExit | undefined
  /** True if the member told its clients that it was shutting down. */
  readonly isAnnounced: boolean
  readonly isClean: boolean
  /** True if its source could not have shown a clean stop. */
  readonly isExitHidden: boolean
}

export function outagesOf(timeline: Timeline): MemberOutage[] {
  const unstarted = silentAdditions(timeline).map(({ id }) => id)
  const hasRun = (member: string, { fromMs }: Outage) =>
    !timeline.idsAt([member], fromMs).some((id) => unstarted.includes(id))
  return timeline.histories.flatMap(({ name: member, outages }) =>
    onePerRestart(
      timeline,
      member,
      outages.filter((one) => hasRun(member, one) && !wasReplaced(timeline, member, one)),
    ).map((outage, index, outages) => {
      const fromMs = Math.max(outage.fromMs - lagMs, outages[index - 1]?.toMs ?? 0)
      const onset = { members: [member] as const, fromMs, toMs: Math.min(outage.toMs + 1_000, outage.fromMs + lagMs) }
      const { transition } =
        timeline.leaderChanges.find(({ fromName, atMs }) => fromName === member && contains(onset, atMs)) ?? {}
      const stopLine = linesIn(timeline, onset, 'signal')[0]
      // A scrape finds an exit up to one interval late, and a kubelet reports whole seconds.
      const exitFromMs = Math.max(outage.fromMs - lagMs - timeline.intervalMs, (outages[index - 1]?.toMs ?? 0) - 1_000)
      const [podExit] = timeline.podExits
        .filter(
          (one) =>
            one.member === member && outage.end !== 'resumed' && contains({ ...onset, fromMs: exitFromMs }, one.atMs),
        )
        .sort((a, b) => a.atMs - b.atMs)
      const exit = polledExitIn(timeline, member, onset)
      const isAnnounced = exit === 'announced' || transition === 'shutdown' || transition === 'stopped'
      const hasStopped = stopLine !== undefined || isAnnounced
      const isClean = podExit ? isCleanExit(podExit) || (hasStopped && !podExit.isOutOfMemory) : hasStopped
      // Without polls and scrapes, the outage is known from the log, which would have the stop too.
      const isScraped = !isPolled(timeline, member) && timeline.hasMetrics(onset)
      const isExitHidden = exit === 'unknown' || (exit === undefined && isScraped)
      return {
        ...outage,
        member,
        members: onset.members,
        transition,
        stopLine,
        podExit,
        isAnnounced,
        isClean,
        isExitHidden,
      }
    }),
  )
}

/** Returns the last exit that polls saw. One that is `unknown` can come from a collector that has only just started. */
function polledExitIn(timeline: Timeline, member: string, onset: TimeSpan): MemberExit | undefined {
  // The grid moves a sample into the step before its time.
  const [first, last] = [timeline.stepAt(onset.fromMs) - 1, timeline.stepAt(onset.toMs)]
  const steps = Array.from({ length: last + 1 - first }, (_, index) => first + index)
  const seen = steps.flatMap((step) =>
    (['unknown', 'announced', 'unannounced'] as const).filter((exit) => timeline.at('exits', member, step, exit) > 0),
  )
  return seen.findLast((exit) => exit !== 'unknown') ?? seen[0]
}

/** A new member under the old name is not a restart. */
function wasReplaced(timeline: Timeline, member: string, outage: Outage): boolean {
  const around = widened(outage, 60_000, lagMs)
  const ids = timeline.historyOf(member)?.states.flatMap((one) => (overlaps(one, around) ? one.memberId : [])) ?? []
  const isAdded = timeline.seatChanges.some(
    (one) => one.from === null && timeline.nameOf(one.id) === member && contains(around, one.atMs),
  )
  // An outage that began long before the replacement was its reason.
  return lengthOf(outage) < listedAfterMs && outage.end === 'restarted' && (isAdded || new Set(ids).size > 1)
}

/** A member that stops or starts can respond briefly in between, which splits the outage of one restart. */
function onePerRestart(timeline: Timeline, member: string, outages: readonly Outage[]): Outage[] {
  return chained(outages, 3_000).flatMap((chain) => {
    if (chain.length === 1 || !chain.some(({ end }) => end === 'restarted')) return chain
    const around = { ...widened(hullOf(chain), 2_000), members: [member] }
    const scraped = timeline.historyOf(member)?.lifetimes.filter(({ startMs }) => contains(around, startMs)) ?? []
    const starts = Math.max(scraped.length, linesIn(timeline, around, 'starting').length)
    return starts > 1 || chain.length > 2 ? chain : { ...hullOf(chain), end: 'restarted' as const }
  })
}

/**
 * Returns a member's logged attempts to find a leader, if they prove that it kept running while it did not respond.
 * A process that resumes after a pause makes at most one attempt.
 */
export function campaignsDuring(timeline: Timeline, member: string, silence: TimeSpan): TimelineLogLine[] {
  const where = { ...widened(silence, 1_000), members: [member] }
  const lines = linesIn(timeline, where, 'election-started', 'quorum-inactive')
  const isRepeated = lines.some(({ atMs }, index) => {
    const gapMs = atMs - (lines[index - 1]?.atMs ?? atMs)
    return gapMs >= 500 && gapMs <= lengthOf(silence) / 2
  })
  return isRepeated && linesIn(timeline, where, 'starting', 'signal').length === 0 ? lines : []
}

/** Returns the IDs of the voters that have never been observed: those that had not started, or that have no target. */
export function unstartedAt(timeline: Timeline, atMs: number): string[] {
  const recent = { fromMs: atMs - timeline.scrapeMs, toMs: atMs + 1 }
  const listed = timeline.namesOf('unstarted', 'member').filter((id) => timeline.peak('unstarted', id, recent) > 0)
  // A member without a leader asks only voters for their votes.
  const candidates = timeline.members.filter(
    (member) => timeline.stateAt(member, recent.fromMs - stepMs) === 'no-leader',
  )
  const asked = timeline
    .namesOf('sendFailures', 'peer')
    .filter((peer) => !timeline.members.includes(peer) && !timeline.histories.some(({ memberId }) => memberId === peer))
    .filter((peer) => candidates.some((member) => timeline.total('sendFailures', member, recent, peer) > 0))
  return [...new Set([...listed, ...asked])]
}

/** Outages are listed only from this length on, because a quick restart is routine. */
export const listedAfterMs = 20_000

/** Returns the rest of an outage after the member logged one of these lines, up to its next stop. */
export function unservedAfterStart(
  timeline: Timeline,
  outage: MemberOutage,
  kind: 'starting' | 'ready' = 'starting',
): TimeSpan | undefined {
  const [start] = linesIn(timeline, { ...outage, fromMs: outage.stopLine?.atMs ?? outage.fromMs }, kind)
  if (start === undefined) return undefined
  const [stop] = linesIn(timeline, { ...outage, fromMs: start.atMs + 1 }, 'signal')
  const fromMs = Math.max(outage.fromMs, start.atMs)
  // Without polls, a member can count as down until its next scrape.
  const silentUntilMs = outage.toMs - (isPolled(timeline, outage.member) ? 0 : timeline.intervalMs)
  return { fromMs, toMs: Math.max(fromMs, stop?.atMs ?? silentUntilMs) }
}

/** Returns the first period of an outage in which the member worked with its peers, for longer than a stop takes. */
export function replicatingIn(timeline: Timeline, outage: MemberOutage): TimeSpan | undefined {
  const { member } = outage
  // A sample is spread over its whole interval, so those at both ends include traffic from outside the outage.
  const inner = widened(outage, stepMs - timeline.intervalMs)
  if (lengthOf(inner) < listedAfterMs) return undefined
  const peers = timeline.othersThan(member)
  const isHeard = (step: number) =>
    contains(inner, timeline.timeOf(step)) && peers.some((peer) => timeline.at('peerBytes', peer, step, member) > 0)
  return episodesOf(timeline, member, isHeard, stepMs)
    .filter(({ activeMs }) => activeMs >= listedAfterMs)
    .map((one) => intersect(one, outage))
    .find((one) => receivingPeers(timeline, member, one).length > 0)
}

/** Returns the period in which a member that was stopped served again by its own account, but did not respond. */
export function unreachableAfterRestart(timeline: Timeline, outage: MemberOutage): TimeSpan | undefined {
  const ready = unservedAfterStart(timeline, outage, 'ready')
  const span = ready ?? (outage.isClean ? replicatingIn(timeline, outage) : undefined)
  return span !== undefined && lengthOf(span) >= listedAfterMs ? span : undefined
}

/** Returns the peers that received Raft messages from a member for most of a period, ignoring 5 s at each end. */
export function receivingPeers(timeline: Timeline, member: string, span: TimeSpan): string[] {
  const inner = widened(span, -5_000)
  if (lengthOf(inner) <= 0) return []
  return timeline.othersThan(member).filter((peer) => {
    // The first scrape after a gap spreads its increase over the whole gap.
    const scrapedMs = timeline.within('processStart', peer, inner).length * stepMs
    if (timeline.historyOf(peer)?.lifetimes.length && 2 * (scrapedMs + timeline.scrapeMs) < lengthOf(inner))
      return false
    if (timeline.historyOf(peer)?.down.some((one) => 2 * lengthOf(intersect(one, inner)) > lengthOf(inner)))
      return false
    const received = timeline.within('peerBytes', peer, inner, member).filter((rate) => rate > 0)
    // The series of a sender exists only after its first message, so compare with all scrapes of the peer.
    return received.length > 0 && 2 * received.length >= timeline.within('peerBytes', peer, inner).length
  })
}

/** Of the members that were down at a time, returns those that failed while the last one still responded. */
export function failedFirst(timeline: Timeline, atMs: number): string[] {
  const failures = timeline.histories.flatMap(({ name, down }) =>
    down.filter((one) => contains(one, atMs)).map(({ fromMs }) => ({ name, fromMs })),
  )
  const lastMs = Math.max(...failures.map(({ fromMs }) => fromMs))
  return failures.filter(({ fromMs }) => fromMs <= lastMs - earlierMs).map(({ name }) => name)
}

/** Whether a member is polled. Without polls, it is stored as down only if its host, its peers or its log show that. */
export const isPolled = (timeline: Timeline, member: string) =>
  timeline.historyOf(member)?.states.every(({ state, term }) => state === 'down' || term !== null) ?? true

/** Returns the periods in which a running member had no leader. */
export function leaderlessSpans(timeline: Timeline, member: string): TimeSpan[] {
  return chained(timeline.historyOf(member)?.leaderless ?? [], 3_000).map(hullOf)
}

/** Judges the quorum at a time. A voter that was added but has never started counts as down. */
export function quorumLossAt(timeline: Timeline, atMs: number) {
  const states = votersAt(timeline, atMs).map((member) => timeline.stateAt(member, atMs))
  const hasFailure = states.some((state) => state === 'down' || state === 'no-leader')
  if (!hasFailure) return null
  const unstarted = unstartedAt(timeline, atMs)
  // A voter that cannot be polled is in the member list, but has no state until it fails.
  const recent = { fromMs: atMs - timeline.scrapeMs - stepMs, toMs: atMs + 1 }
  const unobserved = timeline
    .namesOf('voting', 'member')
    .filter((name) => !timeline.members.includes(name) && !timeline.namesOf('unstarted', 'member').includes(name))
    .filter((name) => timeline.peak('voting', name, recent) > 0)
  return quorumLoss([...states, ...unstarted.map(() => 'down' as const), ...unobserved.map(() => undefined)])
}

export const lacksQuorum = (timeline: Timeline, atMs: number) => quorumLossAt(timeline, atMs) !== null

export function votersAt(timeline: Timeline, atMs: number): string[] {
  const seatIn = (member: string, span: TimeSpan) => {
    const voting = timeline.within('voting', member, span).at(-1)
    return voting === undefined ? undefined : voting > 0 ? ('voter' as const) : ('learner' as const)
  }
  const members = timeline.histories.map((history) => ({
    ...history,
    listed: seatIn(history.name, { fromMs: atMs, toMs: atMs + 1 }),
    lastListed: seatIn(history.name, { fromMs: atMs - 60_000, toMs: atMs }),
  }))
  return votersAmong(members, timeline.seatChanges, atMs).map(({ name }) => name)
}
