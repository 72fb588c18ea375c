import { gapBeforeStart } from '@/app/_charts/prepareGaps'
import type { LaneState } from '@/app/_charts/prepareLanes'
import type { ChartGap } from '@/app/_charts/prepareSeries'
import type { LeaderChange, MemberState, SeriesResponse } from '@/lib/contract'
import { chained, hullOf, intersect, lengthOf, type TimeSpan } from '@/lib/core/time/timeSpan'

/** A timeline lane shows each member's recorded states. This file adds the unobserved and leaderless intervals. */

/** An interval without states must be longer than this to be a gap. A shorter one is the time between two polls. */
const MIN_GAP_MS = 15_000

/**
 * Replaces `MIN_GAP_MS` if the collector process stalled. After a stall longer than this, the collector records a new
 * member state instead of extending the previous one.
 */
const MIN_STALL_GAP_MS = 5_000
/**
 * A stall explains a gap if it lasted at least this fraction of the gap. The fraction is small, because a process that
 * is starved of CPU stalls many times within one gap.
 */
const MIN_STALL_SHARE = 0.2

/** A pause of the collector process that lasted `forMs`. The span is the metric bucket in which it was reported. */
interface Stall extends TimeSpan {
  readonly forMs: number
}

/**
 * Returns the intervals in which no member was observed. Lanes and metric lines are interrupted there. If one of the
 * collector's `stalls` explains a gap, the gap's reason says so.
 */
export function unobservedGaps(
  states: readonly MemberState[] | undefined,
  span: TimeSpan,
  fetchedAtMs: number,
  stalls: readonly Stall[] = [],
): readonly ChartGap[] {
  if (states === undefined) return []
  const seen = states
    .map((state) => ({ fromMs: Date.parse(state.from), toMs: Date.parse(state.to) }))
    .sort((a, b) => a.fromMs - b.fromMs)
  const gaps: ChartGap[] = []
  const add = (fromMs: number, toMs: number) => {
    // Look slightly past the gap, because a stall is reported only after it ends.
    const within = stalls.filter((one) => one.fromMs <= toMs + MIN_STALL_GAP_MS && one.toMs > fromMs)
    const isStall = within.some((one) => one.forMs >= (toMs - fromMs) * MIN_STALL_SHARE)
    if (toMs - fromMs <= (isStall ? MIN_STALL_GAP_MS : MIN_GAP_MS)) return
    const reason = isStall ? 'not observed: etcdscope was stalled' : 'members not observed'
    gaps.push({ fromMs, toMs, reason })
  }
  let coveredMs = span.fromMs
  for (const { fromMs, toMs } of seen) {
    if (toMs <= span.fromMs || fromMs >= span.toMs) continue
    add(coveredMs, Math.min(fromMs, span.toMs))
    coveredMs = Math.max(coveredMs, toMs)
  }
  add(coveredMs, Math.min(span.toMs, fetchedAtMs))
  return gaps
}

/** Relabels the gaps from before etcdscope first connected, so that charts do not hatch them as missing data. */
export function markRecordingStart(
  gaps: readonly ChartGap[],
  connected: string | undefined,
  rangeEndMs: number,
): readonly ChartGap[] {
  const connectedMs = Date.parse(connected ?? '')
  return gaps.map((gap) =>
    gap.toMs <= connectedMs + MIN_GAP_MS ? gapBeforeStart(gap, gap.toMs < rangeEndMs ? gap.toMs : connectedMs) : gap,
  )
}

export function stallsOf(response: SeriesResponse | undefined): readonly Stall[] {
  const points = response?.series[0]?.points ?? []
  return points.flatMap(([fromMs, value], at) => {
    // One sample fills several consecutive buckets. Only the first bucket marks when the stall was reported.
    const isNewReport = value !== null && points[at - 1]?.[1] !== value
    return isNewReport ? [{ fromMs, toMs: fromMs + (response?.stepMs ?? 0), forMs: value * 1000 }] : []
  })
}

/**
 * Adds a leaderless interval to each member's lane before each unplanned leader change. The real outage may have been
 * shorter than that interval. Members whose states already show the outage are skipped. Outages longer than
 * `MIN_GAP_MS` are skipped too, because polls observe them directly.
 */
export function withLeaderless(states: readonly MemberState[], changes: readonly LeaderChange[]): readonly LaneState[] {
  const members = new Map(states.map((state) => [state.memberId, state.name]))
  const added = changes
    .filter(
      ({ classification, leaderlessMs }) =>
        classification === 'unplanned' && leaderlessMs > 0 && leaderlessMs <= MIN_GAP_MS,
    )
    .flatMap((change) => {
      const toMs = Date.parse(change.at)
      const fromMs = toMs - change.leaderlessMs
      const from = new Date(fromMs).toISOString()
      return [...members]
        .filter(([id]) => {
          const own = states.filter((state) => state.memberId === id)
          return own.some((s) => isNear(s, fromMs, toMs)) && !own.some((s) => showsOutage(s, fromMs, toMs))
        })
        .map(
          ([memberId, name]): LaneState => ({
            memberId,
            name,
            state: 'leaderless-bound',
            term: null,
            from,
            to: change.at,
          }),
        )
    })
  return added.length === 0 ? states : [...states.flatMap((one) => withoutBounds(one, added)), ...added]
}

/** A member can call itself the leader after it has stopped leading, so no leader is drawn within a bound. */
function withoutBounds(one: LaneState, bounds: readonly LaneState[]): LaneState[] {
  const bound = one.state === 'leader' && bounds.find(({ from, to }) => from < one.to && to > one.from)
  if (!bound) return [one]
  const before = { ...one, to: bound.from }
  const after = { ...one, from: bound.to }
  return [before, after].flatMap((part) => (part.from < part.to ? withoutBounds(part, bounds) : []))
}

/** Whether a state is close to the interval, which shows that its member belonged to the cluster at that time. */
function isNear(state: MemberState, fromMs: number, toMs: number): boolean {
  return Date.parse(state.from) < toMs + MIN_GAP_MS && Date.parse(state.to) > fromMs - MIN_GAP_MS
}

/** Whether the state shows the member as down or without a leader in that interval. */
function showsOutage(state: MemberState, fromMs: number, toMs: number): boolean {
  if (state.state !== 'down' && state.state !== 'no-leader') return false
  return Date.parse(state.from) < toMs && Date.parse(state.to) > fromMs
}

/** Returns the intervals in which one of the current members was not observed, although another member was. */
export function unobservedStates(states: readonly MemberState[], memberIds: readonly string[]): readonly LaneState[] {
  const spanOf = ({ from, to }: MemberState) => ({ fromMs: Date.parse(from), toMs: Date.parse(to) })
  const observed = chained(states.map(spanOf), MIN_GAP_MS).map(hullOf)
  return memberIds.flatMap((memberId) => {
    const own = states.filter((state) => state.memberId === memberId)
    const seen = chained(own.map(spanOf), MIN_GAP_MS).map(hullOf)
    return seen
      .map(({ toMs }, index) => ({ fromMs: toMs, toMs: seen[index + 1]?.fromMs ?? Number.POSITIVE_INFINITY }))
      .flatMap((hole) => observed.map((span) => intersect(hole, span)))
      .filter((span) => lengthOf(span) > MIN_GAP_MS)
      .map(({ fromMs, toMs }): LaneState => {
        const [from, to] = [new Date(fromMs).toISOString(), new Date(toMs).toISOString()]
        return { memberId, name: own.at(-1)?.name ?? memberId, state: 'unobserved', term: null, from, to }
      })
  })
}
