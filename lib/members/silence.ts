import { hasTooFewVoters } from '../contract/clusters/quorum'
import type { TimeSpan } from '../core/time/timeSpan'
import { indexAt, type ObservedMember, type Response, type Silence } from './observations'

/**
 * Judges a failed scrape by what the member's peers reported meanwhile. The failure alone proves nothing, because a
 * kubelet, a tunnel or a firewall can cause it. A connection proves nothing either: it stays open if a machine is frozen
 * or loses power. Raft traffic does, because a leader exchanges a heartbeat with every member ten times a second.
 */

/** `heard` means that a peer still receives Raft messages from the member. Null means that there is no evidence. */
export type Verdict = 'down' | 'heard' | 'removed' | null

/** Two scrapes that are further apart than this say nothing about the time between them. */
export const maxScrapeGapMs = 300_000
/** etcd recommends a heartbeat interval below one second. */
const minQuietMs = 1_500
/** Sends to a member that hangs are queued for several seconds before they count as failed. */
const minUnaddressedMs = 9_000
/** A commit can be noticed this much later, with the next round of scrapes. */
const commitDelayMs = 9_000
/** Even an idle API server renews its Lease every ten seconds. */
const maxCommitAgeMs = 20_000

export interface SilentPeriod extends TimeSpan {
  /** The member's last response before the period, and its first one afterwards. */
  readonly between: TimeSpan
}

/** What one peer reported in consecutive scrapes of one process. */
interface Report extends TimeSpan {
  readonly before: Response
  readonly after: Response
}

export function judgeSilence(
  member: ObservedMember,
  silence: Silence,
  period: SilentPeriod,
  peers: readonly ObservedMember[],
  /** Times at which the cluster was seen to commit a write. */
  commitsMs: readonly number[],
): Verdict {
  const { atMs, isRefused } = silence
  const valueIn = (values: Response['connections']) =>
    values && Math.max(...[member.name, ...member.ids].map((key) => values.get(key) ?? 0))
  const rose = (field: 'receivedBytes' | 'sendAttempts', { before, after }: Report) => {
    const [from, to] = [valueIn(before[field]), valueIn(after[field])]
    return from === null || to === null ? null : to > from
  }
  const within = ({ fromMs, toMs }: TimeSpan) => fromMs >= period.between.fromMs && toMs <= period.between.toMs
  const nearby = peers.map((peer) => reportsAround(peer, atMs))

  const isUnaddressed = (one: Report) =>
    leadsThroughout(one) && valueIn(one.after.connections) === 0 && rose('sendAttempts', one) === false
  const unaddressed = nearby.map((reports) => reports.filter((one) => within(one) && isUnaddressed(one)))
  if (unaddressed.some((some) => (some.at(-1)?.toMs ?? 0) - (some[0]?.fromMs ?? 0) >= minUnaddressedMs))
    return 'removed'
  if (unaddressed.some((some) => some.length > 0)) return null

  // Traffic counts only if it certainly arrived while the member was silent.
  const silentUntilMs = Number.isFinite(period.between.toMs) ? period.toMs : period.between.toMs
  const isHeard = nearby.some((reports) => {
    const current = reports.findLast(({ fromMs }) => fromMs < atMs)
    return current && current.fromMs >= period.fromMs && current.toMs <= silentUntilMs && rose('receivedBytes', current)
  })
  if (isHeard) return 'heard'

  // While the cluster works, a member without a leader is itself cut off, and cannot speak for the others.
  const isCutOff = ({ state, atMs: seenMs }: Response) =>
    state === 'no-leader' &&
    (commitsMs.some((ms) => ms >= seenMs && ms - seenMs < minUnaddressedMs) ||
      nearby
        .flat()
        .some(
          ({ before, after }) => after.atMs >= seenMs && before.atMs <= seenMs && hasLeader(before) && hasLeader(after),
        ))
  const isMissed = nearby.flat().some((one) => {
    const { before, after, fromMs, toMs } = one
    const expectsTraffic = leadsThroughout(one) || (before.state === 'no-leader' && after.state === 'no-leader')
    const isQuiet = within(one) && expectsTraffic && toMs - fromMs >= minQuietMs && rose('receivedBytes', one) === false
    return isQuiet && !isCutOff(before)
  })
  const latest = peers.flatMap((peer) => responseDuring(peer, atMs, period) ?? []).filter((one) => !isCutOff(one))
  // Prometheus can list a target before it is a member.
  const isListed = ({ connections, sendAttempts }: Response) =>
    [member.name, ...member.ids].some((key) => connections?.has(key) || sendAttempts?.has(key))
  if (period.between.fromMs === 0 && !latest.some(isListed) && member.scrapes.some(({ state }) => state !== null))
    return null
  const isDisconnected = latest.some(({ connections }) => valueIn(connections) === 0)
  // One cut link also disconnects a member that works. The traffic of the next scrapes tells them apart.
  const isAgreed = latest.every(({ connections }) => !valueIn(connections))
  const hasExited = isRefused && !commitsDespiteRefusals([member, ...peers], atMs, commitsMs)
  return isMissed || hasExited || (isDisconnected && isAgreed) || hasEnded(member, period, peers) ? 'down' : null
}

/** If the cluster commits while a majority refuses the scrapes, only the metrics ports are closed. */
function commitsDespiteRefusals(
  members: readonly ObservedMember[],
  atMs: number,
  commitsMs: readonly number[],
): boolean {
  const commitMs = commitsMs.findLast((ms) => ms <= atMs)
  if (commitMs === undefined || atMs - commitMs > maxCommitAgeMs) return false
  const refusing = members.filter(({ scrapes }) => {
    const first = indexAt(scrapes, commitMs - commitDelayMs)
    const since = scrapes.slice(first, indexAt(scrapes, atMs) + 1)
    return first >= 0 && since.every((one) => one.state === null && one.isRefused)
  })
  return hasTooFewVoters(members.length, refusing.length)
}

/** Without metrics about peers, a silence is an outage if a new process follows it or another member takes over. */
function hasEnded({ scrapes }: ObservedMember, { between }: SilentPeriod, peers: readonly ObservedMember[]): boolean {
  const [before, after] = [between.fromMs, between.toMs].map((atMs) => scrapes[indexAt(scrapes, atMs)])
  if (!before?.state || before.receivedBytes?.size) return false
  if (peers.length === 0) return after?.state != null && after.processStart !== before.processStart
  const tookOver = ({ scrapes: others }: ObservedMember) =>
    others
      .slice(indexAt(others, before.atMs) + 1, indexAt(others, before.atMs) + 4)
      .some(({ state }) => state === 'leader')
  return before.state === 'leader' && peers.some(tookOver)
}

/** A learner never campaigns, so it keeps reporting a leader that is gone. */
const hasLeader = ({ state }: Response) => state === 'leader' || state === 'follower'
const leadsThroughout = ({ before, after }: Report) =>
  before.state === 'leader' && after.state === 'leader' && !(after.changesSeen > before.changesSeen)

/** Returns the peer's reports for the scrape interval around the time, the two before it and the two after it. */
function reportsAround({ scrapes }: ObservedMember, atMs: number): Report[] {
  const at = indexAt(scrapes, atMs)
  return [at - 2, at - 1, at, at + 1, at + 2].flatMap((index) => {
    const [before, after] = [scrapes[index], scrapes[index + 1]]
    if (!before?.state || !after?.state || before.processStart !== after.processStart) return []
    const lengthMs = after.atMs - before.atMs
    const isNear = before.atMs - atMs <= 2 * lengthMs && atMs - after.atMs <= 2 * lengthMs
    return isNear && lengthMs <= maxScrapeGapMs ? { before, after, fromMs: before.atMs, toMs: after.atMs } : []
  })
}

/** Returns the peer's nearest response while the member may have been silent. A later response is preferred. */
function responseDuring({ scrapes }: ObservedMember, atMs: number, { between }: SilentPeriod): Response | undefined {
  const at = indexAt(scrapes, atMs - 1)
  return [scrapes[at + 1], scrapes[at]].find(
    (one): one is Response =>
      one?.state != null &&
      one.atMs > between.fromMs &&
      one.atMs < between.toMs &&
      Math.abs(one.atMs - atMs) <= maxScrapeGapMs / 5,
  )
}
