import type { LeaderTransition } from '../../contract/clusters/leaderTransition'
import type { LogKind } from '../../contract/clusters/logKinds'
import { groupBy } from '../../core/groupBy'
import { chained, contains, hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import type { LeaderChangeInput, MemberStateInterval } from '../../store'

/**
 * Derives member states and leader changes from logs. A healthy member can be silent for hours, so a member counts as
 * a follower unless a line shows otherwise. That is no evidence of health, so these states serve only the detectors.
 */

export interface LogEvent {
  readonly atMs: number
  /** `other` shows only that the process was running. */
  readonly kind: LogKind
  readonly peer?: string | undefined
  readonly term?: number | undefined
}

export interface LoggedMember {
  readonly name: string
  readonly ids: readonly string[]
  /** Oldest first. Empty if the member is known only from other files. */
  readonly events: readonly LogEvent[]
}

type Mark = Pick<MemberStateInterval, 'fromMs' | 'state'>

const exits: readonly LogKind[] = ['signal', 'stopped', 'panic', 'fatal', 'process-exited', 'member-removed']
const campaigns: readonly LogKind[] = ['leader-lost', 'election-started']
const failures: readonly LogKind[] = ['peer-inactive', 'peer-unhealthy']
const others: readonly LogKind[] = ['starting', 'leader-elected', 'leader-transfer', 'peer-active', 'cluster-mismatch']
export const stateKinds = [...exits, ...campaigns, ...failures, ...others]

/** etcd probes its peers at least every 30 seconds, and logs each failure. */
const probeMs = 40_000
/** A new process logs a few lines before it announces its start. */
const preambleMs = 2_000
const shutdownMs = 60_000

const stateAt = (marks: readonly Mark[], atMs: number) => marks.findLast(({ fromMs }) => fromMs <= atMs)?.state
const startsAt = (events: readonly LogEvent[], index: number) =>
  events
    .slice(index, index + 4)
    .some(({ kind, atMs }) => kind === 'starting' && atMs - (events[index]?.atMs ?? 0) < preambleMs)

function ownMarks({ ids, events }: LoggedMember): Mark[] {
  const marks: Mark[] = []
  const mark = (fromMs: number, state: Mark['state']) => marks.at(-1)?.state === state || marks.push({ fromMs, state })
  let exitMs: number | null = null
  for (const [index, { atMs, kind, peer = '' }] of events.entries()) {
    if (exitMs !== null && atMs - exitMs > shutdownMs && !exits.includes(kind) && !startsAt(events, index)) {
      // The lines about the next start are missing, so the length of the outage is unknown.
      mark(exitMs + 1, 'follower')
      exitMs = null
    }
    if (exits.includes(kind) || kind === 'starting') {
      exitMs = kind === 'starting' ? null : atMs
      if (exitMs !== null || marks.length > 0 || atMs - (events[0]?.atMs ?? 0) > preambleMs) mark(atMs, 'down')
    } else if (exitMs === null && campaigns.includes(kind)) mark(atMs, 'no-leader')
    else if (exitMs === null && kind === 'leader-elected') mark(atMs, ids.includes(peer) ? 'leader' : 'follower')
  }
  if (marks.at(-1)?.state !== 'leader') mark((events.at(-1)?.atMs ?? 0) + 1, 'follower')
  return marks
}

/** Returns the periods in which an observer could not reach a member. */
function unreachable({ ids }: LoggedMember, observer: LoggedMember, marks: readonly Mark[]) {
  const spans: { fromMs: number; toMs: number }[] = []
  let [isOpen, isActive] = [false, false]
  for (const { atMs, kind, peer = '' } of observer.events) {
    if (kind === 'starting' || (kind === 'peer-inactive' && ids.includes(peer))) isActive = false
    // While a peer's stream works, a failed probe is the observer's problem, such as a lack of file descriptors.
    const isFailure: boolean = failures.includes(kind) && !isActive
    if (!ids.includes(peer) || !(isFailure || kind === 'peer-active') || stateAt(marks, atMs) === 'down') continue
    const last = spans.at(-1)
    if (isOpen && last !== undefined && atMs - last.toMs <= probeMs) last.toMs = atMs
    else if (isFailure) spans.push({ fromMs: atMs, toMs: atMs })
    isOpen = isFailure
    isActive = !isFailure
  }
  // An observer without a leader may itself be cut off.
  return spans.map((one) => ({ ...one, isReliable: stateAt(marks, (one.fromMs + one.toMs) / 2) !== 'no-leader' }))
}

export function loggedStates(members: readonly LoggedMember[], span: TimeSpan): MemberStateInterval[] {
  const own = members.map((member) => ({ member, marks: ownMarks(member) }))
  return own.flatMap(({ member, marks: logged }) => {
    const { name, ids, events } = member
    let marks: Mark[] = [{ fromMs: 0, state: 'follower' }, ...logged]
    // A killed process logs nothing, so only its peers show when it ended.
    for (const chain of chained(
      own.flatMap((one) => unreachable(member, one.member, one.marks)),
      0,
    )) {
      const { fromMs, toMs } = hullOf(chain)
      const next = events.findIndex(({ atMs, kind }) => atMs > fromMs + (kind === 'starting' ? 0 : 500))
      const nextMs = events[next]?.atMs ?? Number.POSITIVE_INFINITY
      if (nextMs <= toMs + probeMs && startsAt(events, next)) marks.push({ fromMs, state: 'down' })
      else if (next <= 0 && nextMs > toMs && toMs > fromMs && chain.some(({ isReliable }) => isReliable)) {
        marks = marks.filter((one) => !contains({ fromMs, toMs }, one.fromMs))
        marks.push({ fromMs, state: 'down' }, { fromMs: toMs, state: 'follower' })
      }
    }
    return marks
      .sort((a, b) => a.fromMs - b.fromMs)
      .map(({ fromMs, state }, at) => ({
        fromMs: Math.max(fromMs, span.fromMs),
        toMs: marks[at + 1]?.fromMs ?? span.toMs,
        state,
      }))
      .flatMap((one) => (lengthOf(one) > 0 ? { ...one, name, memberId: ids.at(-1) ?? name, term: null } : []))
  })
}

export function loggedLeaderChanges(members: readonly LoggedMember[]): LeaderChangeInput[] {
  const memberOf = (id = '') => members.find(({ ids }) => ids.includes(id))
  const events = members
    .flatMap((member) => member.events.flatMap((one) => (one.term === undefined ? [] : { ...one, member })))
    .sort((a, b) => a.atMs - b.atMs)
  const byTerm = groupBy(events, ({ term }) => term)
  let previous: LogEvent | undefined
  return events.flatMap((event) => {
    const { atMs, kind, term = 0, peer = '', member } = event
    if (kind !== 'leader-elected' || term <= (previous?.term ?? 0)) return []
    // Without an earlier leader, this is a new cluster or a restarted member that learns who leads.
    const last = member.events.findLast((one) => one.atMs <= atMs && one.kind === 'leader-lost')
    const lost = last !== undefined && last.atMs >= (previous?.atMs ?? 0) ? last : undefined
    const [from, before] = [lost?.peer ?? previous?.peer, previous]
    previous = event
    if (from === undefined || (from === peer && before === undefined && !byTerm.has(term - 1))) return []
    const recent = { fromMs: (lost?.atMs ?? atMs) - 10_000, toMs: atMs + 1_000 }
    const has = (some: readonly LogEvent[] = [], ...kinds: LogKind[]) =>
      some.some((one) => kinds.includes(one.kind) && contains(recent, one.atMs))
    const planned = has(byTerm.get(term - 1), 'leader-transfer')
    const isStopping = has(memberOf(from)?.events, 'signal')
    // Only the old and the new leader log a handover. Without it, the winner's own campaign proves an election.
    let transition: LeaderTransition = has(memberOf(peer)?.events, 'election-started') ? 'unresponsive' : 'inconclusive'
    if (planned) transition = isStopping ? 'shutdown' : 'transfer'
    else if (isStopping) transition = 'stopped'
    return {
      ...{ atMs, planned, transition, term: BigInt(term), revision: null },
      ...{
        fromMemberId: from,
        fromName: memberOf(from)?.name ?? from,
        toMemberId: peer,
        toName: memberOf(peer)?.name ?? peer,
      },
      leaderlessMs: atMs - (lost?.atMs ?? atMs),
      elections: term - (before?.term ?? term - 1),
    }
  })
}
