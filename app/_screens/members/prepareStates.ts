import type { LaneState } from '@/app/_charts/prepareLanes'
import type { ChartGap } from '@/app/_charts/prepareSeries'
import type { Span } from '@/app/_client/urlState'
import type { LeaderChange, MemberState, SeriesResponse } from '@/lib/contract'

/** Derives the unobserved and leaderless intervals that the lanes show in addition to the recorded states. */

/** A shorter interval without states is the normal time between polls, not a gap. */
const MIN_GAP_MS = 15_000

/** The shorter limit that applies if etcdscope stalled. The collector does not extend a state over a longer pause. */
const MIN_STALL_GAP_MS = 5_000
/** A stall explains a gap if it covers this fraction of it. A starved process stalls repeatedly within one gap. */
const MIN_STALL_SHARE = 0.2

/** A collector stall. The span is the series bucket in which it was reported, and `forMs` is its duration. */
interface Stall extends Span {
  readonly forMs: number
}

/**
 * Returns the intervals in which no member was observed. Lanes and metric lines are interrupted there. `stalls` are
 * those that the collector reported about itself.
 */
export function unobservedGaps(
  states: readonly MemberState[] | undefined,
  span: Span,
  fetchedAtMs: number,
  stalls: readonly Stall[] = [],
): readonly ChartGap[] {
  if (states === undefined) return []
  const seen = states
    .map((state) => ({ fromMs: Date.parse(state.from), toMs: Date.parse(state.to) }))
    .sort((a, b) => a.fromMs - b.fromMs)
  const gaps: ChartGap[] = []
  const add = (fromMs: number, toMs: number) => {
    // A stall is reported right after it ends, when polling resumes. A short stall does not explain a long gap.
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

/** The time before etcdscope first connected is not a gap in recording, so it is not hatched. */
export function markRecordingStart(gaps: readonly ChartGap[], connected: string | undefined): readonly ChartGap[] {
  const startMs = Date.parse(connected ?? '') + MIN_GAP_MS
  return gaps.map((gap) => (gap.toMs <= startMs ? { ...gap, kind: 'before', reason: 'Recording starts here' } : gap))
}

export function stallsOf(response: SeriesResponse | undefined): readonly Stall[] {
  const points = response?.series[0]?.points ?? []
  return points.flatMap(([fromMs, value], at) => {
    // A sample is repeated over several buckets. The first of them is when the stall was reported.
    const isNewReport = value !== null && points[at - 1]?.[1] !== value
    return isNewReport ? [{ fromMs, toMs: fromMs + (response?.stepMs ?? 0), forMs: value * 1000 }] : []
  })
}

/**
 * Adds the maximum leaderless time of each unplanned change to the lanes of members whose own states do not cover it. A
 * longer outage is drawn from observed states only.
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
  return added.length === 0 ? states : [...states, ...added]
}

/** Whether the member was in the cluster at that time. Members that had left or joined later are skipped. */
function isNear(state: MemberState, fromMs: number, toMs: number): boolean {
  return Date.parse(state.from) < toMs + MIN_GAP_MS && Date.parse(state.to) > fromMs - MIN_GAP_MS
}

/** Whether the state shows the member as down or without a leader in that interval. */
function showsOutage(state: MemberState, fromMs: number, toMs: number): boolean {
  if (state.state !== 'down' && state.state !== 'no-leader') return false
  return Date.parse(state.from) < toMs && Date.parse(state.to) > fromMs
}
