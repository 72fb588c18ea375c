import { type LostWrites, lostOutcomes } from '../contract'
import { lostOutcomeLabels, lostWritesSummary } from '../format/recovery/lostWrites'
import { formatCount } from '../format/units'
import { visibleText } from './terminal/visibleText'

/** The exported file lists every key. */
const maxListed = 10

/** Summarizes what a restore lost, and names the first keys of each outcome. */
export function lostWritesLines(lost: LostWrites): string[] {
  const groups = lostOutcomes.flatMap((outcome) => {
    const count = lost.counts[outcome]
    if (count === 0) return []
    const heading = `${lostOutcomeLabels[outcome]}: ${formatCount(count)}`
    if (outcome === 'automatic') return [heading]
    const items = lost.items.filter((one) => one.outcome === outcome).slice(0, maxListed)
    return [
      heading,
      ...items.map(({ name, reason }) => `  ${name}${reason === null ? '' : ` (${reason})`}`),
      ...(count > items.length ? [`  and ${formatCount(count - items.length)} more`] : []),
    ]
  })
  return [lostWritesSummary(lost), ...groups, ...lost.notes].map((line) => visibleText(line))
}
