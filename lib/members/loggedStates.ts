import { chained, contains, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'
import { indexAt, type Line, type MemberState, type ObservedMember } from './observations'
import { campaigns, exits, peerFailures } from './readLine'
import { joined, layered, type StateSpan, spansOf } from './stateSpans'

/**
 * Derives member states from logs. A healthy member can log nothing for hours, so it is `quiet` unless a line speaks
 * against it. That is no evidence of health. Null means that the state is in doubt.
 */

type Logged = 'quiet' | 'down' | 'no-leader' | null
type Span = StateSpan<Logged>
type Member = Pick<ObservedMember, 'ids' | 'lines'> & { readonly isLearnerAt: (atMs: number) => boolean }

/** From `atMs` on, the member with this ID was the leader. */
export interface Reign {
  readonly atMs: number
  readonly id: string
  readonly term?: number
}

/** etcd probes its peers at least every 30 seconds, and logs each failure. */
const probeMs = 40_000
/** A new process logs a few lines before it announces its start. */
const preambleMs = 2_000
const shutdownMs = 60_000
/** A running member reacts to the loss of its leader or of its quorum within this time, and logs that. */
const reactionMs = 5_000
/** The members' clocks are assumed to agree this well. */
const skewMs = 500

const stateAt = (spans: readonly Span[], atMs: number) => spans.findLast(({ fromMs }) => fromMs <= atMs)?.state
const lineAfter = ({ lines }: Member, atMs: number) => indexAt(lines, atMs) + 1
const nextMs = (member: Member, atMs: number) => member.lines[lineAfter(member, atMs)]?.atMs ?? Number.POSITIVE_INFINITY
const isAboutLeader = ({ kind }: Line) => kind === 'leader-elected' || kind === 'leader-lost'
const startsAt = (lines: readonly Line[], index: number) =>
  lines
    .slice(index, index + 4)
    .some(({ kind, atMs }) => kind === 'starting' && atMs - (lines[index]?.atMs ?? 0) < preambleMs)

/** Returns the states of each member, in the order of `members`. A quiet member is the leader or a follower. */
export function loggedStates(members: readonly Member[], span: TimeSpan, known: readonly Reign[]): StateSpan[][] {
  const reigns = reignsOf(members, known)
  const own = members.map((member) => ({ member, spans: ownSpans(member, span.toMs) }))
  const doubts = own.flatMap(({ member, spans }) =>
    spans.filter((one) => one.state === 'no-leader' && mayAffectAll(one, member, own, reigns)),
  )
  return own.map(({ member, spans }) => {
    const isQuiet = ({ state }: Span) => state === 'quiet'
    const failures = own.flatMap((one) => (one.member === member ? [] : unreachable(member, one.member, one.spans)))
    const quiet = [...spans.filter(isQuiet), ...returnsOf(member, spans, members, span.toMs)]
    const doubted = chained([...(member.lines.length > 0 ? doubts : []), ...stallsOf(member)], 0).map((chain) => ({
      ...hullOf(chain),
      state: null,
    }))
    const deposed = depositionsOf(member, members, reigns)
    const missed = chained(failures, 0).flatMap((chain) => absenceOf(member, chain, span.toMs))
    const ownTroubles = spans.filter(({ state }) => state === 'down' || state === 'no-leader')
    // Each layer overrides those before it. README.md has an example.
    const all = layered<Span>(quiet, doubted, deposed, missed, ownTroubles)
    const elected = spansOf<MemberState>(
      [{ atMs: 0, id: '' }, ...reigns].map(({ atMs, id }) => ({
        atMs,
        state: member.ids.includes(id) ? 'leader' : 'follower',
      })),
      span.toMs,
    )
    // Without its log, nothing shows that a member still led while another had no leader.
    const unproven = member.lines.length > 0 ? [] : chained(doubts, 0).map(hullOf)
    const roles = layered(
      elected,
      unproven.map((one) => ({ ...one, state: 'follower' })),
    )
    const states = all.flatMap(({ state, fromMs, toMs }) => {
      const parts = state === 'quiet' ? roles : state === null ? [] : [{ state, fromMs, toMs }]
      return parts
        .map((one) => ({
          state: one.state,
          fromMs: Math.max(one.fromMs, fromMs, span.fromMs),
          toMs: Math.min(one.toMs, toMs, span.toMs),
        }))
        .filter((one) => lengthOf(one) > 0)
    })
    return joined(states)
  })
}

/** Returns who led, oldest first. Each reign has the term in which it began, if the log has that. */
function reignsOf(members: readonly Member[], known: readonly Reign[]): Reign[] {
  const reigns: Reign[] = []
  const lines = members.flatMap(({ lines }) => lines.filter(isAboutLeader))
  const claims = known.map(({ atMs, id }): Line => ({ atMs, kind: 'leader-elected', peer: id }))
  for (const { atMs, kind, peer: id, term } of [...claims, ...lines].sort((a, b) => a.atMs - b.atMs)) {
    const last = reigns.at(-1)
    if (id === undefined || (kind === 'leader-lost' && last !== undefined)) continue
    // A slow member can learn of a leader that has already been replaced. Much later, a lower term means a restore.
    const isOutdated = term !== undefined && term < (last?.term ?? 0) && atMs - (last?.atMs ?? 0) < shutdownMs
    if (isOutdated || (id === last?.id && (term === undefined || term === last.term))) continue
    reigns.push({ atMs: kind === 'leader-lost' ? 0 : atMs, id, ...(term !== undefined && { term }) })
  }
  return reigns
}

/** Returns the states that a member's own log shows. A state other than `quiet` is not assumed beyond its last line. */
function ownSpans({ lines }: Member, endMs: number): Span[] {
  const marks: { atMs: number; state: Logged }[] = [{ atMs: 0, state: 'quiet' }]
  const mark = (atMs: number, state: Logged) => marks.at(-1)?.state === state || marks.push({ atMs, state })
  let exitMs: number | null = null
  for (const [index, { atMs, kind }] of lines.entries()) {
    if (exitMs !== null && atMs - exitMs > shutdownMs && !exits.includes(kind) && !startsAt(lines, index)) {
      // The lines about the next start are missing, so the length of the outage is unknown.
      mark(exitMs + 1, null)
      mark(atMs, 'quiet')
      exitMs = null
    }
    if (exits.includes(kind) || kind === 'starting') {
      exitMs = kind === 'starting' ? null : atMs
      if (exitMs !== null || marks.length > 1 || atMs - (lines[0]?.atMs ?? 0) > preambleMs) mark(atMs, 'down')
    } else if (exitMs === null && campaigns.includes(kind)) mark(atMs, 'no-leader')
    else if (exitMs === null && (kind === 'leader-elected' || kind === 'ready')) mark(atMs, 'quiet')
  }
  if (marks.at(-1)?.state !== 'quiet') mark((lines.at(-1)?.atMs ?? 0) + 1, null)
  return spansOf(marks, endMs)
}

/** After its log has ended in trouble, a member is back if a peer connects to it again or it is elected. */
function returnsOf({ ids }: Member, spans: readonly Span[], members: readonly Member[], toMs: number): Span[] {
  const last = spans.at(-1)
  const showsReturn = ({ atMs, kind, peer = '' }: Line) =>
    (kind === 'peer-active' || kind === 'leader-elected') && ids.includes(peer) && atMs > (last?.fromMs ?? 0) + skewMs
  const timesMs = last?.state === null ? members.flatMap(({ lines }) => lines.find(showsReturn)?.atMs ?? []) : []
  return timesMs.length === 0 ? [] : [{ fromMs: Math.min(...timesMs), toMs, state: 'quiet' }]
}

/** A leader that resumes after a pause logs how long it sent no heartbeats. */
const stallsOf = ({ lines }: Member): TimeSpan[] =>
  lines.flatMap(({ atMs, tookMs = 0 }) => (tookMs >= reactionMs ? { fromMs: atMs - tookMs, toMs: atMs } : []))

/** Whether the others may have had no leader either. They would log nothing if they were paused or without power. */
function mayAffectAll(
  leaderless: Span,
  observer: Member,
  own: readonly { member: Member; spans: readonly Span[] }[],
  reigns: readonly Reign[],
): boolean {
  if (lengthOf(leaderless) < reactionMs) return false
  const inner = widened(leaderless, -preambleMs)
  const isWorking = own.some(({ member, spans }) => {
    const atMs = nextMs(member, inner.fromMs)
    // A learner never campaigns, so it does not notice that its leader is gone.
    return atMs < inner.toMs && !member.isLearnerAt(atMs) && stateAt(spans, atMs) === 'quiet'
  })
  // If the observer then learns of a leader that was there before, only the observer was cut off.
  const end = observer.lines.find(({ atMs, kind }) => atMs === leaderless.toMs && kind === 'leader-elected')
  const reign = reigns.findLast(({ atMs }) => atMs <= leaderless.toMs)
  const leader = own.find(({ member }) => member.ids.includes(end?.peer ?? ''))?.member
  const wasLed = leader && reign && reign.atMs < inner.toMs && !stallsOf(leader).some((one) => overlaps(one, inner))
  return !isWorking && !wasLed
}

/** A leader that is replaced logs that within seconds. If its log continues only later, it was not running. */
function depositionsOf(member: Member, members: readonly Member[], reigns: readonly Reign[]): Span[] {
  return reigns.flatMap(({ atMs, id, term }, index): Span | [] => {
    if (term === undefined || member.ids.includes(id) || !member.ids.includes(reigns[index - 1]?.id ?? '')) return []
    const isLoss = (line: Line) =>
      line.kind === 'leader-lost' && member.ids.includes(line.peer ?? '') && line.atMs <= atMs
    const lossesMs = members.flatMap(({ lines }) => lines.findLast(isLoss)?.atMs ?? [])
    const fromMs = Math.min(
      atMs,
      ...lossesMs.filter((ms) => ms >= (reigns[index - 1]?.atMs ?? 0) && ms > atMs - probeMs),
    )
    const toMs = nextMs(member, fromMs - preambleMs)
    const hasEarlierLine = lineAfter(member, fromMs) > 0
    if (!hasEarlierLine) return []
    // It may believe that it leads until its next line. A log that ends here may only have been saved earlier.
    const noticedMs = member.lines.find((line) => line.atMs >= atMs && isAboutLeader(line))?.atMs ?? atMs
    if (toMs <= atMs + reactionMs) return { fromMs: atMs, toMs: Math.min(atMs + reactionMs, noticedMs), state: null }
    return { fromMs, toMs, state: Number.isFinite(toMs) ? 'down' : null }
  })
}

interface Failure extends TimeSpan {
  /** False if the observer had no leader, because it may itself have been cut off. */
  readonly isReliable: boolean
  /** True if the observer logged that it reached the member again. */
  readonly isOver: boolean
}

/** Returns the periods in which an observer could not reach a member. */
function unreachable({ ids }: Member, observer: Member, spans: readonly Span[]): Failure[] {
  const found: { fromMs: number; toMs: number; isOver: boolean }[] = []
  for (const { atMs, kind, peer = '' } of observer.lines) {
    const isFailure = peerFailures.includes(kind)
    if (!ids.includes(peer) || !(isFailure || kind === 'peer-active') || stateAt(spans, atMs) === 'down') continue
    const last = found.at(-1)
    if (last?.isOver === false && atMs - last.toMs <= probeMs) Object.assign(last, { toMs: atMs, isOver: !isFailure })
    // A probe still fails for a while after the connection is back.
    else if (isFailure && !(kind === 'peer-unhealthy' && last?.isOver && atMs - last.toMs <= probeMs))
      found.push({ fromMs: atMs, toMs: atMs, isOver: false })
  }
  return found.map((one) => ({ ...one, isReliable: stateAt(spans, (one.fromMs + one.toMs) / 2) !== 'no-leader' }))
}

/** A killed process logs nothing, so only its peers show when it ended. */
function absenceOf(member: Member, chain: readonly Failure[], endMs: number): Span[] {
  const { lines } = member
  const { fromMs, toMs } = hullOf(chain)
  const first = lineAfter(member, fromMs)
  const next = lines[first]?.kind === 'starting' ? first : lineAfter(member, fromMs + skewMs)
  const loggedMs = lines[next]?.atMs ?? Number.POSITIVE_INFINITY
  // A member's exit and its peers' first failures are the same event.
  const previous = lines[next - 1]
  const sinceMs = previous && exits.includes(previous.kind) && fromMs - previous.atMs < probeMs ? previous.atMs : fromMs
  if (loggedMs <= toMs + probeMs && startsAt(lines, next)) {
    const startMs = lines.slice(next).find(({ kind }) => kind === 'starting')?.atMs ?? loggedMs
    return [{ fromMs: sinceMs, toMs: startMs, state: 'down' }]
  }
  if (loggedMs < toMs - skewMs || toMs - fromMs < preambleMs) return []
  // It logged the same broken link at the same time, so the observer without a leader is the one that was cut off.
  const sawItToo = lines
    .slice(lineAfter(member, fromMs - reactionMs), next)
    .some(({ kind }) => peerFailures.includes(kind))
  if (sawItToo && !chain.some(({ isReliable }) => isReliable)) return []
  // A running member would have logged the failure too. Without a log on both sides of it, that cannot be checked.
  const isLogged = previous !== undefined && Number.isFinite(loggedMs)
  const isLasting =
    !chain.some((one) => one.isOver && contains(widened(one, 0, probeMs), toMs)) && endMs - toMs <= probeMs
  const state = isLogged || chain.some(({ isReliable }) => isReliable) || sinceMs < fromMs ? 'down' : null
  if (state === null && lines.length === 0) return []
  return [{ fromMs: sinceMs, toMs: Math.min(loggedMs, isLasting ? endMs : toMs), state }]
}
