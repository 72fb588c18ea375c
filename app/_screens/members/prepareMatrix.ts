import type { SeriesResponse } from '@/lib/contract'
import { limits } from '@/lib/core/cluster/limits'
import { peerLabelOf } from '@/lib/core/cluster/memberName'
import { warnThresholdSeconds } from './memberMetrics'
import type { NamedMember } from './memberNames'
import { maxPoints } from './prepareMemberSeries'

/** A cell of the peer round trip matrix, measured from the row's member to the column's member. */
export interface MatrixCell {
  readonly toId: string
  /** The highest p99 in the window, or null if it was not measured. */
  readonly seconds: number | null
  readonly self: boolean
  /** The colour intensity: 0 under 1 ms, 1 under 5 ms, 2 under 20 ms, 3 under 50 ms, and otherwise 4. */
  readonly shade: number
  readonly tone: 'warn' | 'critical' | undefined
}

export interface MatrixRow {
  readonly member: NamedMember
  readonly cells: readonly MatrixCell[]
}

const shadeThresholdSeconds = [0.001, 0.005, 0.02, 0.05]

export function prepareMatrix(
  response: SeriesResponse | undefined,
  members: readonly NamedMember[],
): readonly MatrixRow[] {
  return members.map((member) => ({ member, cells: members.map((peer) => cellOf(response, member, peer)) }))
}

function cellOf(response: SeriesResponse | undefined, from: NamedMember, to: NamedMember): MatrixCell {
  const self = from.id === to.id
  const seconds = self ? null : maxRoundTrip(response, from, to)
  const known = seconds ?? 0
  return {
    toId: to.id,
    seconds,
    self,
    shade: shadeThresholdSeconds.filter((limit) => known >= limit).length,
    tone:
      known >= limits.roundTripSeconds.colour.critical
        ? 'critical'
        : known >= warnThresholdSeconds.roundTrip
          ? 'warn'
          : undefined,
  }
}

/** Returns the highest round trip time. A series' `to` label is the peer's name, or its ID if the name is unknown or repeats. */
function maxRoundTrip(response: SeriesResponse | undefined, from: NamedMember, to: NamedMember): number | null {
  const lists = (response?.series ?? [])
    .filter(({ labels }) => labels.member_id === from.id && (labels.to === peerLabelOf(to) || labels.to === to.id))
    .map(({ points }) => points)
  return maxPoints(lists).reduce<number | null>(
    (high, [, value]) => (value === null ? high : Math.max(high ?? 0, value)),
    null,
  )
}
