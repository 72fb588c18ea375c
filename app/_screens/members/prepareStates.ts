import type { LaneState } from '@/app/_charts/prepareLanes'
import type { ChartGap } from '@/app/_charts/prepareSeries'
import type { Span } from '@/app/_client/urlState'
import type { LeaderChange, MemberState, SeriesAnswer } from '@/lib/contract'

/** What the lanes show besides the recorded stretches: where nobody looked, and where nobody led. Pure. */

/** A stretch shorter than this is the interval between two looks, not an absence. */
const QUIET_MS = 15_000

/** Where etcdscope itself stood still, looks pause for less: the collector draws no stretch over five seconds. */
const STANDSTILL_MS = 5_000
/** Of a gap; a process that gets little time stands still again and again, and looks in between come to nothing. */
const STANDSTILL_SHARE = 0.2

/** When it was told, as a bucket of its series, and how long it was. */
interface Standstill extends Span {
  readonly forMs: number
}

/**
 * Where no member was observed at all: nobody was watching, or had begun to. Lanes and metrics stop there.
 * `standstills`: what the collector says of its own.
 */
export function unobserved(
  states: readonly MemberState[] | undefined,
  span: Span,
  askedMs: number,
  standstills: readonly Standstill[] = [],
): readonly ChartGap[] {
  if (states === undefined) return []
  const seen = states
    .map((state) => ({ fromMs: Date.parse(state.from), toMs: Date.parse(state.to) }))
    .sort((a, b) => a.fromMs - b.fromMs)
  const gaps: ChartGap[] = []
  const add = (fromMs: number, toMs: number) => {
    // Each is told right after it, which is when looks go on. A short one before the first look explains no long gap.
    const within = standstills.filter((one) => one.fromMs <= toMs + STANDSTILL_MS && one.toMs > fromMs)
    const isOurs = within.some((one) => one.forMs >= (toMs - fromMs) * STANDSTILL_SHARE)
    if (toMs - fromMs <= (isOurs ? STANDSTILL_MS : QUIET_MS)) return
    const reason = isOurs ? 'not observed: etcdscope was stalled' : 'members not observed'
    gaps.push({ fromMs, toMs, reason })
  }
  let coveredMs = span.fromMs
  for (const { fromMs, toMs } of seen) {
    if (toMs <= span.fromMs || fromMs >= span.toMs) continue
    add(coveredMs, Math.min(fromMs, span.toMs))
    coveredMs = Math.max(coveredMs, toMs)
  }
  add(coveredMs, Math.min(span.toMs, askedMs))
  return gaps
}

/** The time before etcdscope first connected is not a gap in recording, so it is not hatched. */
export function withStart(gaps: readonly ChartGap[], connected: string | undefined): readonly ChartGap[] {
  const startMs = Date.parse(connected ?? '') + QUIET_MS
  return gaps.map((gap) => (gap.toMs <= startMs ? { ...gap, kind: 'before', reason: 'Recording starts here' } : gap))
}

export function standstillsOf(answer: SeriesAnswer | undefined): readonly Standstill[] {
  const points = answer?.series[0]?.points ?? []
  return points.flatMap(([fromMs, value], at) => {
    // A sample stands for some buckets: the first of them is when it was told.
    const isTold = value !== null && points[at - 1]?.[1] !== value
    return isTold ? [{ fromMs, toMs: fromMs + (answer?.stepMs ?? 0), forMs: value * 1000 }] : []
  })
}

/**
 * Adds the upper bound of each unplanned change to the lanes of members whose own state says nothing about it.
 * A longer outage is drawn from observed states only.
 */
export function withLeaderless(states: readonly MemberState[], changes: readonly LeaderChange[]): readonly LaneState[] {
  const members = new Map(states.map((state) => [state.memberId, state.name]))
  const added = changes
    .filter(
      ({ classification, leaderlessMs }) =>
        classification === 'unplanned' && leaderlessMs > 0 && leaderlessMs <= QUIET_MS,
    )
    .flatMap((change) => {
      const toMs = Date.parse(change.at)
      const fromMs = toMs - change.leaderlessMs
      const from = new Date(fromMs).toISOString()
      return [...members]
        .filter(([id]) => {
          const own = states.filter((state) => state.memberId === id)
          return own.some((s) => isNear(s, fromMs, toMs)) && !own.some((s) => tellsMore(s, fromMs, toMs))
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

/** It belonged to the cluster then: one that had left, or came later, lacked no leader. */
function isNear(state: MemberState, fromMs: number, toMs: number): boolean {
  return Date.parse(state.from) < toMs + QUIET_MS && Date.parse(state.to) > fromMs - QUIET_MS
}

/** It was down, or itself seen without a leader, in that time. */
function tellsMore(state: MemberState, fromMs: number, toMs: number): boolean {
  if (state.state !== 'down' && state.state !== 'no-leader') return false
  return Date.parse(state.from) < toMs && Date.parse(state.to) > fromMs
}
