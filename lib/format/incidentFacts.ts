import type { Incident, IncidentFact } from '../contract'
import { factKinds } from '../contract/plain'
import { exactNumber, plural } from './units'

export const factsHeading = 'Observed'

/** Selects up to `limit` facts, oldest first. Every kind has one before any kind has two. */
export function mainFacts(facts: readonly IncidentFact[], limit: number): IncidentFact[] {
  const byTime = (a: IncidentFact, b: IncidentFact) => a.from.localeCompare(b.from)
  const seen = new Map<IncidentFact['kind'], number>()
  return facts
    .toSorted(byTime)
    .map((fact) => {
      const earlier = seen.get(fact.kind) ?? 0
      seen.set(fact.kind, earlier + 1)
      return { fact, rank: earlier * factKinds.length + factKinds.indexOf(fact.kind) }
    })
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ fact }) => fact)
    .sort(byTime)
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
