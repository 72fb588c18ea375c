import { type ChartSeries, type StepPoint, seriesAppearance } from '@/app/_charts/prepareSeries'
import type { SeriesResponse } from '@/lib/contract'
import { memberName } from '@/lib/core/cluster/memberName'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { type NamedMember, shortNames } from '../members/memberNames'
import { bridgeShortGaps } from '../members/prepareMemberSeries'

export const DAY_MS = 86_400_000

/**
 * Builds one line per series, named by its labels. A series with only member labels uses that member's colour and ID.
 * Removed members keep their lines.
 */
export function labelledSeries(
  response: Pick<SeriesResponse, 'series'> | undefined,
  members: readonly NamedMember[],
  maxGapMs: number,
): readonly ChartSeries[] {
  const names = shortNames(members.map(memberName))
  return (response?.series ?? []).map(({ labels: { member, member_id: id, ...others }, points }, index) => {
    const position = members.findIndex((one) => one.id === id)
    const rest = Object.entries(others).map(([name, value]) => `${name}=${value}`)
    const isMemberSeries = position >= 0 && rest.length === 0
    const memberLabel = names[position] ?? (member !== undefined && members.length > 0 ? `${member} (removed)` : member)
    return {
      id: [id, ...rest].filter((part) => part !== undefined).join(' ') || 'cluster',
      name: [memberLabel, ...rest].filter((part) => part !== undefined).join(' ') || 'cluster',
      points: bridgeShortGaps(points, maxGapMs),
      ...seriesAppearance(isMemberSeries ? position : members.length + index),
    }
  })
}

/** Counts the leader changes in a sliding 24-hour window over the span. */
export function electionsPerDay(changesMs: readonly number[], { fromMs, toMs }: TimeSpan): readonly StepPoint[] {
  const edges = changesMs.flatMap((ms) => [ms, ms + DAY_MS]).filter((ms) => ms > fromMs && ms <= toMs)
  return [fromMs, ...edges.sort((a, b) => a - b)].map((ms) => [
    ms,
    changesMs.filter((at) => at <= ms && at > ms - DAY_MS).length,
  ])
}
