import type { SilenceRow } from '../../store'
import { compileMatchers, type LabelMatch } from '../rules/labelMatch'

/** Finds the silence that matches an alert's labels, including alertname, severity and cluster. */
export interface Silencing {
  /** Returns the matching active silence that ends last, or null. */
  of(labels: Readonly<Record<string, string>>, nowMs: number): SilenceRow | null
}

export function compileSilences(silences: readonly SilenceRow[]): Silencing {
  const compiled: { silence: SilenceRow; matches: LabelMatch }[] = silences
    .toSorted((a, b) => b.endsMs - a.endsMs)
    .map((silence) => ({ silence, matches: compileMatchers(silence.matchers) }))
  return {
    of: (labels, nowMs) =>
      compiled.find(({ silence, matches }) => isActive(silence, nowMs) && matches(labels))?.silence ?? null,
  }
}

export function isActive({ startsMs, endsMs }: SilenceRow, nowMs: number): boolean {
  return startsMs <= nowMs && nowMs < endsMs
}
