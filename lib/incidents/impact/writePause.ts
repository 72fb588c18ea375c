import type { Incident } from '../../contract'
import { listText } from '../../core/text/listText'
import { chained, hullOf, lengthOf, overlaps } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import type { Analysis } from '../analyze'
import { convincingScore } from '../finding'
import type { IncidentGroup } from '../groupIncidents'
import type { Pause } from '../symptoms'

/** Finds when an incident stopped all writes. An election, a lost quorum and a stall at the same time are one pause. */

type WritePause = NonNullable<Incident['impact']['writePause']>

/** A poll finds the new leader this long after the quorum is back. */
const sameMs = 2_000

/** Returns the pauses of an incident, oldest first. */
export function pausesIn(incident: IncidentGroup, { findings }: Pick<Analysis, 'findings'>): Pause[] {
  const of = (wanted: string) => incident.symptoms.flatMap(({ kind, pause }) => (kind === wanted && pause) || [])
  // The cause spans all of its stalls, and the time between them.
  const cause = incident.causes.find(({ kind, score }) => kind === 'stall' && score >= convincingScore)
  const stalls = findings
    .filter((one) => cause !== undefined && one.kind === 'stall' && overlaps(one, cause))
    .map(({ fromMs, toMs }): Pause => ({ fromMs, toMs, precision: 'about' }))
  const outages = joined([...of('quorum'), ...stalls])
  // An outage keeps the duration that its fault has, although the election that ends it has a bound of its own.
  const elections = joined(of('election')).filter((one) => !outages.some((other) => overlaps(one, other, sameMs)))
  return [...outages, ...elections].sort((a, b) => a.fromMs - b.fromMs)
}

/** Neighbouring chunks find the same pause. The first has seen its start, and the last its end. */
function joined(pauses: readonly Pause[]): Pause[] {
  return chained(pauses, 0).flatMap((chain) => {
    const [first] = chain
    const span = hullOf(chain)
    const isUnended = chain.every((one) => one.toMs < span.toMs || one.isUnended)
    return first === undefined ? [] : { ...first, ...span, isUnended }
  })
}

export function writePauseOf(pauses: readonly Pause[]): WritePause | undefined {
  if (pauses.length === 0) return undefined
  const [longest] = pauses.filter(({ precision }) => precision !== null).sort((a, b) => lengthOf(b) - lengthOf(a))
  const precision = longest?.isUnended ? 'at-least' : longest?.precision
  // An election of unknown length can have been longer than any bounded one.
  const isUnknown = !longest || !precision || (precision === 'at-most' && pauses.some((one) => one.precision === null))
  return { count: pauses.length, ...(!isUnknown && { longestMs: Math.round(lengthOf(longest)), precision }) }
}

const precisionWords = { 'at-most': 'up to', about: 'about', 'at-least': 'at least' } as const

/** Returns a clause such as "Writes stopped for up to 5 s". One that lasts has no duration, which would be outdated. */
export function pauseText(pauses: readonly Pause[], { count, longestMs, precision }: WritePause): string {
  const known = pauses.every(({ through }) => through)
    ? [...new Set(pauses.flatMap(({ through = [] }) => through))]
    : []
  const stopped = known.length > 0 ? `Writes through ${listText(known.sort())} stopped` : 'Writes stopped'
  if (pauses.some(({ isUnended }) => isUnended)) return known.length > 0 ? stopped : `${stopped} on all members`
  if (longestMs === undefined || precision === undefined)
    return `${stopped} during ${count > 1 ? `${count} elections` : 'an election'}`
  const length = `${precisionWords[precision]} ${formatDuration(longestMs)}`
  if (count === 1) return `${stopped} for ${length}`
  return `${stopped} ${count} times, ${precision === 'at-most' ? `for ${length} each` : `the longest for ${length}`}`
}
