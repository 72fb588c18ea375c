import type { Application } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'

const resolution = 100
const maxChanges = 20

/** Joins adjacent terms that are too short to draw. A time without a holder stays exact, and so does the last term. */
export function forChart(item: Application, { fromMs, toMs }: TimeSpan): Application {
  const { leadership } = item
  if (leadership === null) return item
  const stepMs = leadership.terms.length > resolution ? (toMs - fromMs) / resolution : 0
  const terms: typeof leadership.terms = []
  for (const term of leadership.terms) {
    const last = terms.at(-1)
    const isTakeover =
      last?.to === term.from && last.holder !== null && term.holder !== null && term.holder !== last.holder
    if (isTakeover && term !== leadership.terms.at(-1) && Date.parse(term.to) - Date.parse(last.from) < stepMs)
      terms[terms.length - 1] = { ...term, from: last.from, joined: (last.joined ?? 1) + 1 }
    else terms.push(term)
  }
  return { ...item, leadership: { ...leadership, terms, changes: leadership.changes.slice(0, maxChanges) } }
}
