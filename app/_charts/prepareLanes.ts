import type { MemberState } from '@/lib/contract'
import { formatDuration } from '../_client/format'
import { type ChartGap, seriesAppearance } from './prepareSeries'
import type { XScale } from './xScale'

/** Converts member state intervals to lanes. A member has the same colour and line style on every screen. */

/**
 * One interval of a lane, usually an observed member state. More states exist only in lanes. `leaderless-bound`
 * means that the cluster lost and regained its leader at some time within the interval. `free` means that an
 * application's lock has no holder. `unobserved` means that the member's state is unknown. A workload's lane has its health.
 */
export interface LaneState extends Omit<MemberState, 'state'> {
  readonly state: MemberState['state'] | 'leaderless-bound' | 'free' | 'unobserved' | 'Progressing' | 'Degraded'
  /** Who held an application's leadership in this interval. It is absent in the lane of an etcd member. */
  readonly holder?: string
  /** Set if the state applied only for this part of the interval. */
  readonly totalMs?: number | undefined
  /** Set if the lane has several workloads. None of them may have had the state for the whole interval. */
  readonly isShared?: boolean
}

export interface LaneSegment {
  readonly from: number
  readonly width: number
  readonly state: LaneState['state']
  /** Set if the state applied only for this share of the width. */
  readonly share?: number
  /** The accessible name, with the state and its duration. */
  readonly label: string
  /** The text inside the bar. Only the bars of leaders, outages and workloads have one. */
  readonly caption: string
}

export interface Lane {
  readonly id: string
  readonly name: string
  readonly appearance: { readonly color: string; readonly style: 'solid' | 'dashed' | 'dotted' }
  readonly segments: readonly LaneSegment[]
  /** The state at the end of the range, or null when nothing was observed. */
  readonly now: LaneState['state'] | null
  readonly holder?: string
}

const stateLabels: Readonly<Record<LaneState['state'], string>> = {
  leader: 'leader',
  follower: 'follower',
  learner: 'learner',
  'no-leader': 'no leader',
  'leaderless-bound': 'no leader (upper bound)',
  down: 'down',
  free: 'free',
  unobserved: 'unknown',
  Progressing: 'Progressing',
  Degraded: 'Degraded',
}

export const laneStateLabel = (state: LaneState['state'] | null) => (state === null ? 'unknown' : stateLabels[state])

/** Names the state of an interval, and says if it applied only for a part of it. */
export function intervalLabel({ holder, state, totalMs, from, to }: LaneState): string {
  if (totalMs === undefined) return holder ?? stateLabels[state]
  return `${stateLabels[state]} for ${formatDuration(totalMs)} of ${formatDuration(Date.parse(to) - Date.parse(from))}`
}

/** The style sheet draws no bar narrower than this. */
const MIN_BAR_PX = 3

/** The share of its height that a workload's bar fills, so that its area stands for its time. */
export function fillOf({ state, width, share = 1 }: LaneSegment, plotPx: number): number {
  // A short failure must stay visible at any range.
  return state === 'Progressing' ? share * Math.min(1, (width * plotPx) / MIN_BAR_PX) : share
}

/** The tolerance for treating two observations as part of the same poll of the members. */
const SAME_POLL_MS = 10_000

/** `order` lists the member IDs. It determines the order and colours of the lanes. */
export function prepareLanes(
  states: readonly LaneState[],
  order: readonly string[],
  scale: XScale,
  gaps: readonly ChartGap[] = [],
): readonly Lane[] {
  // The states can reach beyond the range, such as while a zoom loads. A lane's end describes the end of the range.
  const begun = states.filter(({ from }) => scale.positionOf(Date.parse(from)) <= 1)
  const observedMs = begun.reduce((max, { to }) => Math.max(max, Date.parse(to)), 0)
  const latestMs = scale.positionOf(observedMs) > 1 ? scale.msAt(1) : observedMs
  const endsInGap = gaps.some(({ kind, toMs }) => kind !== 'before' && toMs > latestMs + SAME_POLL_MS)
  const ids = [...order, ...new Set(states.map((s) => s.memberId).filter((id) => !order.includes(id)))]
  return ids.map((id, index): Lane => {
    const own = states.filter((state) => state.memberId === id).sort((a, b) => Date.parse(a.from) - Date.parse(b.from))
    const newest = own.findLast(
      (row) => row.state !== 'leaderless-bound' && scale.positionOf(Date.parse(row.from)) <= 1,
    )
    // If the member is no longer observed, its last known state must not be shown as its current state.
    const current = newest && !endsInGap && Date.parse(newest.to) >= latestMs - SAME_POLL_MS ? newest : undefined
    return {
      id,
      name: (newest ?? own[0])?.name ?? id,
      appearance: seriesAppearance(index),
      segments: mergeAdjacent(own).flatMap((state) => segmentOf(state, scale)),
      now: current?.state ?? null,
      ...(current?.holder !== undefined && { holder: current.holder }),
    }
  })
}

/** Merges adjacent intervals with the same state. Two `leader` intervals must also have the same term and holder. */
function mergeAdjacent(states: readonly LaneState[]): readonly LaneState[] {
  const result: LaneState[] = []
  for (const state of states) {
    const last = result[result.length - 1]
    const touches = last !== undefined && Date.parse(state.from) - Date.parse(last.to) <= 0
    const sameTerm = last?.state !== 'leader' || (last.term === state.term && last.holder === state.holder)
    if (last !== undefined && touches && last.state === state.state && sameTerm) {
      result[result.length - 1] = { ...last, to: state.to }
    } else result.push(state)
  }
  return result
}

const captioned: readonly LaneState['state'][] = ['leader', 'down', 'Progressing', 'Degraded']

function segmentOf(state: LaneState, scale: XScale): readonly LaneSegment[] {
  const fromMs = Date.parse(state.from)
  const toMs = Date.parse(state.to)
  const from = Math.max(0, scale.positionOf(fromMs))
  const to = Math.min(1, scale.positionOf(toMs))
  if (to < 0 || from > 1 || to < from) return []
  const length = formatDuration(toMs - fromMs)
  const term = state.term === null ? '' : `, term ${state.term}`
  if (state.totalMs !== undefined) {
    const [share, label] = [state.totalMs / Math.max(1, toMs - fromMs), `${state.name}: ${intervalLabel(state)}`]
    return [{ from, width: to - from, state: state.state, share, label, caption: '' }]
  }
  return [
    {
      from,
      width: to - from,
      state: state.state,
      label: `${state.name}: ${state.isShared ? 'at least one ' : ''}${intervalLabel(state)} for ${length}${term}`,
      caption:
        captioned.includes(state.state) && !state.isShared
          ? `${state.holder === undefined ? state.state : `${state.holder},`} ${length}`
          : '',
    },
  ]
}
