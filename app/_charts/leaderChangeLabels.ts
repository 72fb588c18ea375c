import type { LeaderChange } from '@/lib/contract'
import { classificationText, classificationTexts } from '@/lib/format/leaderChangeText'
import { formatDuration } from '../_client/format'

/** How every screen names and marks a leader change. */
const leaderChangeLabels = {
  planned: { title: 'Planned leader handover', mark: 'planned', tone: 'info' },
  'possibly planned': { title: 'Possibly planned handover', mark: 'unknown', tone: 'info' },
  unplanned: { title: 'Leader lost', mark: 'leader', tone: 'critical' },
  unknown: { title: 'Leader changed', mark: 'unknown', tone: 'info' },
} as const

export function leaderChangeLabel(change: Pick<LeaderChange, 'classification' | 'isPresumed'>) {
  return leaderChangeLabels[classificationText(change)]
}

/** Formats "term 118". A leader change that was derived from metrics has no term, which is stored as "0". */
export const termText = ({ term }: Pick<LeaderChange, 'term'>) => (term === '0' ? 'from metrics' : `term ${term}`)

export function leaderlessText({ classification, leaderlessMs }: LeaderChange): string {
  if (classification === 'planned') return 'no outage observed'
  return classification === 'unknown' ? 'type unknown' : `no leader for up to ${formatDuration(leaderlessMs)}`
}

/** Counts leader changes by classification: ["1 unplanned", "2 planned"]. Imported changes are counted separately. */
export function classificationCounts(
  changes: readonly Pick<LeaderChange, 'classification' | 'isPresumed' | 'imported'>[],
): string[] {
  return [...classificationTexts, 'imported'].flatMap((name) => {
    const count = changes.filter(
      (one) =>
        (one.imported?.source === 'prometheus' && one.classification === 'unknown'
          ? 'imported'
          : classificationText(one)) === name,
    ).length
    return count === 0 ? [] : [`${count} ${name}`]
  })
}
