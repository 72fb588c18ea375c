import { compileMatchers } from '../../contract/alerts/labelMatch'
import { dayMs } from '../../core/time/lengths'
import type { SilenceRow } from '../../store'
import { firstTime, isScheduled } from './weeklySchedule'

/** Finds the silence that matches an alert's labels, including alertname, severity and cluster. */
export interface Silencing {
  /** Returns the matching active silence that ends last, or null. A weekly one ends with its current window. */
  of(labels: Readonly<Record<string, string>>, nowMs: number): SilenceRow | null
  /** The same for silences that name one incident. Silencing the whole rule `etcdIncident` must not mute other rules. */
  ofIncident: Silencing['of']
  readonly hasIncidents: boolean
  /** Whether `of` has a result. It does not look for the end, so it is fast for many different times. */
  covers(labels: Readonly<Record<string, string>>, atMs: number): boolean
  /** Whether `covers` is true for any time of this period. */
  overlaps(labels: Readonly<Record<string, string>>, fromMs: number, toMs: number): boolean
}

/** An ended silence still applies to the changes that were made during it, which can be reported much later. */
export const endedSilencesMs = 7 * dayMs

export function compileSilences(silences: readonly SilenceRow[], fromMs = 0): Silencing {
  const compiled = silences.map((silence) => ({
    silence,
    matches: compileMatchers(silence.matchers),
    activeAt: activePartOf(silence),
  }))
  const among =
    (some: typeof compiled): Silencing['of'] =>
    (labels, nowMs) =>
      some
        .flatMap(({ matches, activeAt }) => (matches(labels) ? (activeAt(nowMs) ?? []) : []))
        .sort((a, b) => b.endsMs - a.endsMs)[0] ?? null
  const ofIncidents = compiled.filter(
    ({ silence }) =>
      silence.endsMs > fromMs && silence.matchers.some(({ name, op }) => name === 'incident' && op === '='),
  )
  const covers: Silencing['covers'] = (labels, atMs) =>
    compiled.some(
      ({ matches, silence: { startsMs, endsMs, schedule = [] } }) =>
        startsMs <= atMs && atMs < endsMs && matches(labels) && (schedule.length === 0 || isScheduled(schedule, atMs)),
    )
  const overlaps: Silencing['overlaps'] = (labels, sinceMs, toMs) =>
    compiled.some(
      ({ matches, silence }) =>
        matches(labels) && windowOf({ ...silence, endsMs: Math.min(silence.endsMs, toMs + 1) }, sinceMs) !== null,
    )
  return { covers, overlaps, of: among(compiled), ofIncident: among(ofIncidents), hasIncidents: ofIncidents.length > 0 }
}

/** Remembers its last result, because all alerts are checked at the same time and time zones are slow. */
function activePartOf(silence: SilenceRow): (nowMs: number) => SilenceRow | null {
  let last: { nowMs: number; part: SilenceRow | null } | undefined
  return (nowMs) => {
    if (last?.nowMs === nowMs) return last.part
    const window = windowOf(silence, nowMs)
    last = { nowMs, part: window?.startsMs === nowMs ? { ...silence, endsMs: window.endsMs } : null }
    return last.part
  }
}

/** A clock change can skip a period or a pause once, but not in two weeks in a row. */
const searchMs = 15 * dayMs

/** Returns the next interval in which a silence mutes, which starts at `nowMs` if it is active. Null if none is left. */
export function windowOf(silence: Pick<SilenceRow, 'startsMs' | 'endsMs' | 'schedule'>, nowMs: number) {
  const { endsMs, schedule = [] } = silence
  const fromMs = Math.max(silence.startsMs, nowMs)
  if (schedule.length === 0) return fromMs < endsMs ? { startsMs: fromMs, endsMs } : null
  const startsMs = firstTime('inside', schedule, fromMs, endsMs)
  if (startsMs === null) return null
  return { startsMs, endsMs: firstTime('outside', schedule, startsMs, Math.min(endsMs, startsMs + searchMs)) ?? endsMs }
}
