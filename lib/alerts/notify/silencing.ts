import type { SilenceRow } from '../../store'
import { compileMatchers, type LabelMatch } from '../rules/labelMatch'

/** Finds the silence that matches an alert's labels, including alertname, severity and cluster. */
export interface Silencing {
  /** Returns the matching active silence that ends last, or null. */
  of(labels: Readonly<Record<string, string>>, nowMs: number): SilenceRow | null
  /** The same for silences that name one incident. Silencing the whole rule `etcdIncident` must not mute other rules. */
  ofIncident: Silencing['of']
  readonly hasIncidents: boolean
}

export function compileSilences(silences: readonly SilenceRow[]): Silencing {
  const compiled: { silence: SilenceRow; matches: LabelMatch }[] = silences
    .toSorted((a, b) => b.endsMs - a.endsMs)
    .map((silence) => ({ silence, matches: compileMatchers(silence.matchers) }))
  const among =
    (some: typeof compiled): Silencing['of'] =>
    (labels, nowMs) =>
      some.find(({ silence, matches }) => isActive(silence, nowMs) && matches(labels))?.silence ?? null
  const ofIncidents = compiled.filter(({ silence }) =>
    silence.matchers.some(({ name, op }) => name === 'incident' && op === '='),
  )
  return { of: among(compiled), ofIncident: among(ofIncidents), hasIncidents: ofIncidents.length > 0 }
}

export function isActive({ startsMs, endsMs }: SilenceRow, nowMs: number): boolean {
  return startsMs <= nowMs && nowMs < endsMs
}
