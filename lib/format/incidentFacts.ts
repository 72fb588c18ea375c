import type { Incident, IncidentFact } from '../contract'
import { factKinds } from '../contract/plain'
import { exactNumber, plural } from './units'

export const factsHeading = 'Observed'

/**
 * Selects up to `limit` facts, oldest first. Every member has its most important fact before any has two. Then every
 * kind has one, and a further fact of the same kind about the same member comes last.
 */
export function mainFacts(facts: readonly IncidentFact[], limit: number): IncidentFact[] {
  const counts = new Map<string, number>()
  const countEarlier = (key: string) => {
    const earlier = counts.get(key) ?? 0
    counts.set(key, earlier + 1)
    return earlier
  }
  const ranked = facts
    .toSorted((a, b) => a.from.localeCompare(b.from))
    .map((fact, position) => ({ fact, position }))
    .sort((a, b) => factKinds.indexOf(a.fact.kind) - factKinds.indexOf(b.fact.kind))
    .map(({ fact, position }) => ({
      fact,
      position,
      ofMember: Math.min(1, countEarlier(`member ${fact.members}`)),
      ofBoth: countEarlier(`both ${fact.kind} ${fact.members}`),
      ofKind: countEarlier(`kind ${fact.kind}`),
    }))
  return ranked
    .sort((a, b) => a.ofMember - b.ofMember || a.ofBoth - b.ofBoth || (a.ofMember && a.ofKind - b.ofKind))
    .slice(0, limit)
    .sort((a, b) => a.position - b.position)
    .map(({ fact }) => fact)
}

/** Returns "09:15:02", "09:15:02 to 09:15:27" or "at least 4 times, 09:15:02 to 09:16:10". */
export function factTime({ from, to, count }: IncidentFact, formatTime: (ms: number) => string): string {
  const times = new Set([from, to].map((one) => formatTime(Date.parse(one))))
  return `${count > 1 ? `at least ${exactNumber(count)} times, ` : ''}${[...times].join(' to ')}`
}

export const factText = (fact: IncidentFact, formatTime: (ms: number) => string) =>
  `${fact.text.replace(/\.$/, '')} (${factTime(fact, formatTime)}).`

export const omittedFactsText = (count: number) =>
  `${plural(count, 'more fact')} ${count === 1 ? 'is' : 'are'} not listed.`

/** Returns one sentence for each fact of an incident, and says so if some are left out. */
export function factLines(
  { facts = [], omittedFacts = 0 }: Pick<Incident, 'facts' | 'omittedFacts'>,
  formatTime: (ms: number) => string,
  limit = facts.length,
): string[] {
  const shown = mainFacts(facts, limit)
  const omitted = omittedFacts + facts.length - shown.length
  return [...shown.map((one) => factText(one, formatTime)), ...(omitted > 0 ? [omittedFactsText(omitted)] : [])]
}
