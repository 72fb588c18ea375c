import type { Incident, IncidentFact } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { timeOf } from '../../core/time/instant'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { mainFacts } from '../../format/incidentFacts'
import { logLeadMs } from '../groupIncidents'
import { takeoverMs } from '../witnesses/lostLeases'
import { delayKinds } from './delayFacts'
import type { Fact } from './factsOf'

/** Selects the facts of an incident by their time alone, so that no cause can hide one. */

type Listed = Pick<Incident, 'facts' | 'omittedFacts'>

const maxFacts = 50
/** A log line or a scrape can report an event this long after the incident's last step. */
const lagMs = 5_000
const quotations: readonly Fact['kind'][] = ['fatal-line', 'exit-line', 'signal', 'error-line', 'handshake-rejected']

/** A repeated line has addresses or times that differ each time. Of the delays, only the worst is quoted. */
const keyOf = ({ kind, members, text }: Pick<Fact, 'kind' | 'members' | 'text'>) =>
  `${kind} ${members} ${delayKinds.includes(kind) ? '' : quotations.includes(kind) ? text.replace(/\d+/g, '') : text}`

export const factsAround = (incident: TimeSpan, facts: readonly Fact[]) =>
  facts.filter((one) => overlaps(one, widened(incident, logLeadMs, one.lostLease ? takeoverMs : lagMs)))

/** Lists each fact once, with its first and last time. */
export function listFacts(facts: readonly Fact[]) {
  return limited(
    [...groupBy(facts, keyOf).values()].flatMap((same) => {
      // Neighbouring chunks have the same fact, and the longest one has seen the most of it.
      const [longest] = same.toSorted((a, b) => lengthOf(b) - lengthOf(a))
      if (longest === undefined) return []
      const { fromMs, toMs } = hullOf(same)
      const { kind, members, text } = longest
      const [from, to] = [timeOf(Math.round(fromMs)), timeOf(Math.round(toMs))]
      const delay = delayKinds.includes(kind) && { longestMs: lengthOf(longest) }
      return { kind, members: [...members], from, to, count: chained(same, 0).length, ...delay, text }
    }),
  )
}

/**
 * Joins the stored facts of an incident with those of a later analysis. One that sees the whole incident has read the
 * same rows and more, so it replaces them. It can know better, for example the name of a new member.
 */
export function mergedFacts(known: Listed, found: Listed, seesAll: boolean): Listed {
  const all = new Map((seesAll ? [] : (known.facts ?? [])).map((one) => [keyOf(one), one]))
  for (const one of found.facts ?? []) {
    const stored = all.get(keyOf(one)) ?? one
    const { from, to, count, longestMs = 0 } = stored
    const isSeparate = to < one.from || one.to < from
    all.set(keyOf(one), {
      ...(longestMs > (one.longestMs ?? 0) ? stored : one),
      from: timeOf(Math.min(Date.parse(from), Date.parse(one.from))),
      to: timeOf(Math.max(Date.parse(to), Date.parse(one.to))),
      count: isSeparate ? count + one.count : Math.max(count, one.count),
    })
  }
  return limited([...all.values()], found.omittedFacts)
}

/** Rollups blur the time of a fact that comes from metrics, but the log keeps its times. */
export const quotedFacts = ({ facts = [] }: Listed): Listed => ({
  facts: facts.filter(({ kind }) => quotations.includes(kind) || delayKinds.includes(kind)),
})

function limited(all: readonly IncidentFact[], omitted = 0) {
  const facts = mainFacts(all, maxFacts)
  const omittedFacts = omitted + all.length - facts.length
  return { facts, ...(omittedFacts > 0 && { omittedFacts }) }
}
