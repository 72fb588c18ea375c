import type { IncidentFact } from '../contract'
import { factKinds } from '../contract/clusters/factKinds'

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
