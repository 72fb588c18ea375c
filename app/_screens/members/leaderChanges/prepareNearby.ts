import { formatClock, formatDuration } from '@/app/_client/format'
import type { Change, MemberState, SeriesResponse } from '@/lib/contract'

/** An event around a leader change: a configuration change, a member outage or a defragmentation. */
export type NearbyEvent =
  | { readonly kind: 'change'; readonly id: string; readonly atMs: number; readonly change: Change }
  | {
      readonly kind: 'member' | 'defrag'
      readonly id: string
      readonly atMs: number
      readonly name: string
      readonly text: string
    }

export interface NearbyInput {
  readonly changes: readonly Change[]
  readonly states: readonly MemberState[]
  readonly defrag: SeriesResponse | undefined
}

export function prepareNearby({ changes, states, defrag }: NearbyInput): readonly NearbyEvent[] {
  const found: NearbyEvent[] = [
    ...changes.map(
      (change): NearbyEvent => ({
        kind: 'change',
        id: `${change.epoch}-${change.revision}-${change.ordinal}`,
        atMs: Date.parse(change.at),
        change,
      }),
    ),
    ...outages(states),
    ...defragmentations(defrag),
  ]
  return found.sort((a, b) => a.atMs - b.atMs)
}

/** If a member's consecutive states are further apart than this, it was not observed in between. */
const ADJACENT_MS = 5_000

/** An outage ends when the member is seen responding. A gap in observation does not end it. */
function outages(states: readonly MemberState[]): readonly NearbyEvent[] {
  const sorted = [...states].sort((a, b) => Date.parse(a.from) - Date.parse(b.from))
  const found: { first: MemberState; lastMs: number; backMs: number | null }[] = []
  for (const state of sorted) {
    const open = found.findLast(({ first, backMs }) => first.memberId === state.memberId && backMs === null)
    if (open === undefined) {
      if (state.state === 'down') found.push({ first: state, lastMs: Date.parse(state.to), backMs: null })
    } else if (state.state === 'down') open.lastMs = Date.parse(state.to)
    else open.backMs = Date.parse(state.from)
  }
  return found.map(({ first: { memberId, name, from }, lastMs, backMs }) => {
    const atMs = Date.parse(from)
    const text = `stopped responding, ${recoveryText(atMs, lastMs, backMs)}`
    return { kind: 'member', id: `down-${memberId}-${atMs}`, atMs, name: name || memberId, text }
  })
}

function recoveryText(fromMs: number, lastMs: number, backMs: number | null): string {
  if (backMs === null) return `still down at ${formatClock(lastMs)}`
  if (backMs - lastMs <= ADJACENT_MS) return `back at ${formatClock(backMs)} (${formatDuration(backMs - fromMs)})`
  return `recovered between ${formatClock(lastMs)} and ${formatClock(backMs)} (not observed)`
}

function defragmentations(response: SeriesResponse | undefined): readonly NearbyEvent[] {
  return (response?.series ?? []).flatMap(({ labels, points }): NearbyEvent[] => {
    const first = points.find(([, value]) => value !== null && value > 0)
    const name = labels.member ?? labels.member_id
    if (first === undefined || name === undefined) return []
    return [
      { kind: 'defrag', id: `defrag-${name}-${first[0]}`, atMs: first[0], name, text: 'defragmented its database' },
    ]
  })
}
