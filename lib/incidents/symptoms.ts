import type { Incident } from '../contract'
import { classificationOf } from '../contract/clusters/leaderTransition'
import { listText } from '../core/text/listText'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan } from '../core/time/timeSpan'
import { formatDuration, formatShare, plural } from '../format/units'
import { crashLossesOf, quorumLossesOf } from './detectors/quorumLost'
import { errorSurgesOf, errorsText } from './detectors/rejectedRequests'
import { trafficDropsOf } from './detectors/trafficDrop'
import { isUnmeasured } from './detectors/withoutMetrics'
import { compareWithBaseline, durationsText, minAbsenceMs } from './finding'
import { episodesWhere, joined, surgeOf, sustainedMs } from './timeline/episodes'
import { isSlowRequest, slowestLine, spanOfLine } from './timeline/logLines'
import { leaderlessSpans, outagesOf, quorumLossAt } from './timeline/outages'
import { always, below, type QuietLimits } from './timeline/quietLimits'
import { lowest, sumOf, type Timeline } from './timeline/timeline'

/** Symptoms are what clients experienced. They set an incident's impact, and can open one even if no cause is found. */

/** A period in which no write succeeded. */
export interface Pause extends TimeSpan {
  /** How the length of the span relates to the real pause. Null if it says nothing about it. */
  readonly precision: NonNullable<Incident['impact']['writePause']>['precision'] | null
  /** Set if no member has been seen to work since. */
  readonly isUnended?: boolean
  /** Set if only these members are known to have had no leader. */
  readonly through?: readonly string[] | undefined
}

export interface Wait {
  readonly member: string
  readonly tookMs: number
}

export interface Symptom extends TimeSpan {
  readonly kind: 'reads' | 'errors' | 'raft' | 'outage' | 'leaderless' | 'quorum' | 'election' | 'traffic' | 'log'
  /** The members whose clients were affected. */
  readonly members: readonly string[]
  readonly opens: Incident['severity'] | null
  readonly text: string
  /** Set if it stopped all writes. */
  readonly pause?: Pause
  /** The duration of the slowest request that etcd logged. */
  readonly slowestMs?: number
  /** The same for each of `members`. */
  readonly waits?: readonly Wait[]
  /** True if one of those requests ended with an error, as when its client gave up. */
  readonly hasFailures?: boolean
  /** The mean duration of etcdscope's reads. Absent if one of them failed. */
  readonly readMs?: number
}

/** A read that takes this long is slow. The network time between etcdscope and the cluster is not counted. */
const slowReadS = 0.2

export const symptomLimits: QuietLimits = { readLatency: below(slowReadS / 4), readProbes: always }

export function symptomsOf(timeline: Timeline): Symptom[] {
  return [slowReads, failedCalls, lostTraffic, slowRaft, loggedDelays, absences, crashLosses, elections].flatMap(
    (find) => find(timeline),
  )
}

/** Keeps the longest symptom of each kind and set of members. */
export function strongest(symptoms: readonly Symptom[]): Symptom[] {
  const order = ['quorum', 'reads', 'outage', 'leaderless', 'errors', 'raft', 'traffic', 'election']
  return symptoms
    .toSorted(
      (a, b) =>
        order.indexOf(a.kind) - order.indexOf(b.kind) ||
        (b.slowestMs ?? 0) - (a.slowestMs ?? 0) ||
        lengthOf(b) - lengthOf(a),
    )
    .filter(
      (one, index, all) =>
        all.findIndex(
          ({ kind, members }) => kind === one.kind && (kind === 'raft' || `${members}` === `${one.members}`),
        ) === index,
    )
}

const warnIfSustained = ({ activeMs }: { activeMs: number }) => (activeMs >= sustainedMs ? ('warning' as const) : null)

function slowReads(timeline: Timeline): Symptom[] {
  const isSlower = surgeOf(timeline, 'readLatency', { floor: slowReadS / 4, times: 5 })
  const isBad = (member: string, step: number) => {
    if (timeline.at('readFailures', member, step) > 0) return true
    if (!(timeline.at('readLatency', member, step) >= slowReadS)) return false
    // Discount the latency of the fastest Status call. A delay that all members share is in etcdscope or its network.
    const distanceS = lowest(timeline.members.map((one) => timeline.at('statusLatency', one, step))) || 0
    return timeline.at('readLatency', member, step) - 3 * distanceS >= slowReadS
  }
  // Ignore steps in which etcdscope was stalled or overloaded. An overloaded collector stores no slow reads, but a
  // late sample can still include slow reads from the start of the overload.
  const isUnreliable = (step: number) => timeline.wasStalled(step) || timeline.at('ownOverload', '', step) > 0
  const episodes = (isActive: typeof isSlower) =>
    episodesWhere(
      timeline,
      (member, step, sinceMs) =>
        isActive(member, step, sinceMs) && !isUnreliable(step) && !timeline.isRestarting(member, step),
    )
  return [
    ...episodes(isBad).map((episode) => ({ ...episode, opens: warnIfSustained(episode) })),
    ...episodes(isSlower).flatMap((episode) => (episode.activeMs >= sustainedMs ? { ...episode, opens: null } : [])),
  ].map((episode) => {
    const reads = compareWithBaseline(timeline, 'readLatency', episode)
    const total = (signal: 'readFailures' | 'readProbes') =>
      sumOf(episode.members.map((member) => timeline.total(signal, member, episode)))
    const failedShare = total('readFailures') / total('readProbes')
    const names = listText(episode.members)
    const sentences = [
      ...(reads.during > 0 && (!(failedShare > 0) || !(reads.during < 2 * reads.before))
        ? [`Reads through ${names} took ${reads.text}.`]
        : []),
      ...(failedShare > 0 ? [`Of the reads through ${names}, ${formatShare(failedShare)} failed.`] : []),
    ]
    const isOnlySlow = reads.during > 0 && !(failedShare > 0)
    return { ...episode, kind: 'reads', text: sentences.join(' '), ...(isOnlySlow && { readMs: reads.during * 1000 }) }
  })
}

function failedCalls(timeline: Timeline): Symptom[] {
  const serverErrors = episodesWhere(timeline, surgeOf(timeline, 'failedCalls', { floor: 0.5, times: 5, always: 5 }))
  return [
    ...serverErrors.map((episode) => ({ ...episode, opens: warnIfSustained(episode) })),
    ...joined(errorSurgesOf(timeline)).map((episode) => ({ ...episode, opens: null })),
  ].map((episode) => ({ ...episode, kind: 'errors', text: errorsText(timeline, episode) }))
}

const lostTraffic = (timeline: Timeline): Symptom[] =>
  trafficDropsOf(timeline).map(({ fromMs, toMs, text }) => ({
    kind: 'traffic',
    fromMs,
    toMs,
    members: [],
    opens: null,
    text,
  }))

/** Finds slow or failed requests from etcd's Raft counters. Imported metrics have no other sign of slow requests. */
function slowRaft(timeline: Timeline): Symptom[] {
  const isSlow = (member: string, step: number) =>
    (timeline.at('slowReadIndexes', member, step) >= 0.1 || timeline.at('failedProposals', member, step) >= 0.1) &&
    !timeline.isRestarting(member, step)
  return episodesWhere(timeline, isSlow).map((episode) => {
    const text = `Requests to ${listText(episode.members)} timed out or were retried while they waited for Raft.`
    return { ...episode, kind: 'raft', opens: warnIfSustained(episode), text }
  })
}

/** etcd logs every request above 100 ms, which no client notices. Clients time out after a few seconds. */
export const noticedMs = 1_000
const timedOutMs = 5_000

/** The requests that wait through a stall are all logged at its end, so one line is enough if it is slow enough. */
function loggedDelays(timeline: Timeline): Symptom[] {
  const requests = timeline.logLines
    .filter((line) => isSlowRequest(line) && isUnmeasured(timeline, line))
    .map((line) => ({ ...spanOfLine(line), line }))
  return chained(requests, 10_000).flatMap((chain): Symptom | [] => {
    const span = hullOf(chain)
    const lines = chain.map(({ line }) => line)
    const slowestMs = slowestLine(lines)?.fields.tookMs ?? 0
    // One request can have a line of each kind.
    const applies = lines.filter(({ kind }) => kind === 'slow-apply').length
    const count = Math.max(applies, lines.length - applies)
    const isSustained = count >= 10 && lengthOf(span) >= sustainedMs
    if (!isSustained && slowestMs < noticedMs) return []
    // In a stall, the members whose requests were only a little slow are not the affected ones.
    const affected = lines.filter(({ fields }) => (fields.tookMs ?? 0) >= Math.min(noticedMs, slowestMs / 10))
    const members = [...new Set(affected.map(({ member }) => member))].sort()
    const loggers = listText([...new Set(lines.map(({ member }) => member))].sort())
    const opens = slowestMs >= (isSustained ? noticedMs : timedOutMs) ? 'warning' : 'info'
    const text = `${loggers} logged at least ${plural(count, 'slow request')} of up to ${formatDuration(slowestMs)}.`
    const hasFailures = affected.some(({ fields }) => fields.error !== undefined)
    const waits = members.map((member) => ({
      member,
      tookMs: slowestLine(affected.filter((line) => line.member === member))?.fields.tookMs ?? 0,
    }))
    return { ...span, kind: 'raft', members, opens, slowestMs, waits, hasFailures, text }
  })
}

/** Of these symptoms, only a lost quorum opens an incident. For the others, detectors decide what is routine. */
function absences(timeline: Timeline): Symptom[] {
  // Without metrics, no failed read opens an incident for a member that has no leader.
  const isUnprobed = (span: TimeSpan) => lengthOf(span) >= sustainedMs && !timeline.hasMetrics(span)
  const beganUnobserved = ([first]: readonly TimeSpan[], members: readonly string[]) =>
    first !== undefined && members.every((member) => timeline.stateAt(member, first.fromMs - 2_000) === undefined)
  const symptom = (
    kind: Symptom['kind'],
    spans: readonly TimeSpan[],
    members: readonly string[],
    what: string,
  ): Symptom[] =>
    // Repeated absences are one symptom. Each loss of quorum is separate, because it keeps an incident open.
    chained(
      spans.filter((span) => lengthOf(span) >= minAbsenceMs),
      kind === 'quorum' ? 0 : 60_000,
    ).map((chain) => ({
      ...hullOf(chain),
      kind,
      members,
      opens: kind === 'quorum' ? 'critical' : kind === 'leaderless' && chain.some(isUnprobed) ? 'warning' : null,
      text: `${what} ${durationsText(chain).replace('for ', beganUnobserved(chain, members) ? 'for at least ' : 'for ')}.`,
      ...(kind === 'quorum' && { pause: pauseOfLoss(timeline, hullOf(chain), beganUnobserved(chain, members)) }),
    }))
  const outages = outagesOf(timeline)
  return [
    ...timeline.members.flatMap((member) => [
      ...symptom(
        'outage',
        outages.filter((one) => one.member === member),
        [member],
        `${member} did not respond`,
      ),
      ...symptom('leaderless', leaderlessSpans(timeline, member), [member], `${member} had no leader`),
    ]),
    ...symptom('quorum', quorumLossesOf(timeline), timeline.members, 'No member was seen as the leader'),
  ]
}

const crashLosses = (timeline: Timeline): Symptom[] =>
  crashLossesOf(timeline).map(({ fromMs, toMs, crashes, voterCount }) => ({
    kind: 'quorum',
    fromMs,
    toMs,
    members: timeline.members,
    opens: 'critical',
    text: `${crashes.length} of ${voterCount} voting members exited.`,
    pause: { fromMs, toMs, precision: null, isUnended: true },
  }))

function pauseOfLoss(timeline: Timeline, loss: TimeSpan, beganUnobserved: boolean): Pause {
  const after = { fromMs: loss.toMs + 1, toMs: loss.toMs + 5_000 }
  const hasEnded = timeline.histories.some(({ states }) =>
    states.some((one) => /^(leader|follower)$/.test(one.state) && overlaps(one, after)),
  )
  const timesMs = [0.25, 0.5, 0.75].map((share) => loss.fromMs + share * lengthOf(loss))
  const isCertain = timesMs.some((atMs) => quorumLossAt(timeline, atMs) === 'lost')
  const observed = timeline.members.filter((member) => timesMs.some((atMs) => timeline.stateAt(member, atMs)))
  return {
    ...loss,
    precision: beganUnobserved ? 'at-least' : 'about',
    isUnended: !hasEnded,
    through: isCertain ? undefined : observed,
  }
}

/** The log can date an election before the first scrape that finds the old leader silent. */
function silenceAfter(timeline: Timeline, member: string | null, atMs: number): number | undefined {
  const next = timeline.historyOf(member ?? '')?.down.find(({ toMs }) => toMs >= atMs)?.fromMs ?? atMs
  return next > atMs && next - atMs <= timeline.scrapeMs + 5_000 ? next : undefined
}

/** The log alone omits the election timeout, so a time below that is no upper bound unless polls measured it. */
function isBounded(timeline: Timeline, atMs: number, leaderlessMs: number): boolean {
  const span = { fromMs: atMs - 60_000, toMs: atMs }
  const isPolled = timeline.members.some((member) => timeline.within('statusLatency', member, span).length > 0)
  return isPolled || (leaderlessMs >= 2_000 && timeline.hasMetrics({ fromMs: atMs, toMs: atMs }))
}

function elections(timeline: Timeline): Symptom[] {
  return timeline.leaderChanges
    .filter((change) => classificationOf(change) === 'unplanned')
    .map(({ atMs, earliestMs, leaderlessMs, fromName, toName, transition }) => ({
      kind: 'election',
      fromMs: atMs - Math.min(leaderlessMs, 60_000),
      toMs: silenceAfter(timeline, fromName, atMs) ?? atMs,
      members: [],
      // A stopped leader opens no incident. Even in a routine rolling restart, the handover sometimes fails.
      opens: transition === 'stopped' ? null : 'info',
      text: `${toName} was elected${fromName === null || fromName === toName ? '' : ` in place of ${fromName}`}.`,
      pause: {
        fromMs: atMs - leaderlessMs,
        toMs: atMs,
        precision: earliestMs === undefined && isBounded(timeline, atMs, leaderlessMs) ? 'at-most' : null,
      },
    }))
}
