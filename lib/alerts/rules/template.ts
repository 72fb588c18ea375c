import { dayMs } from '../../core/time/lengths'
import { formatMetric, formatRoundedDuration } from '../../format/units'

/**
 * A placeholder in a rule annotation or channel template: `{{ name }}`, or `{{ $name }}` as in Prometheus.
 * `labels.NAME` is empty if the alert has no such label. Nothing is executed, and substituted values are not expanded
 * again.
 */
const placeholder = /\{\{\s*\$?([A-Za-z_][A-Za-z0-9_]*)(?:\.([A-Za-z_][A-Za-z0-9_]*))?\s*\}\}/g

/** `{{ value }} member(s)` becomes "1 member" or "2 members". */
const countedNoun = /(\{\{\s*value\s*\}\} [A-Za-z]+)\(s\)/g

const namespaceOfName = / \{\{ labels\.namespace \}\}\/(?=\{\{ labels\.name \}\})/g

/** The output is truncated, because many placeholders for one long value could otherwise produce any size. */
const maxOutputLength = 32_000

export interface TemplateValues {
  /** Values by placeholder name, such as `value`, `threshold` and `cluster`. */
  readonly plain: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

/** Substitutes the placeholders. An unknown one is left unchanged, so that the mistake is visible. */
export function fillTemplate(text: string, { plain, labels }: TemplateValues): string {
  const inflected = text.replace(countedNoun, plain.value === '1' ? '$1' : '$1s')
  // An object without a namespace is written without the slash.
  const named = labels.namespace ? inflected : inflected.replace(namespaceOfName, ' ')
  const filled = named.replace(placeholder, (match, name: string, part: string | undefined) => {
    if (part === undefined) return own(plain, name) ?? match
    return name === 'labels' ? (own(labels, part) ?? '') : match
  })
  return truncated(filled)
}

export const truncated = (text: string) => (text.length > maxOutputLength ? `${text.slice(0, maxOutputLength)}…` : text)

/** Returns the text of the first unknown placeholder, or null. */
export function unknownPlaceholder(text: string, names: readonly string[]): string | null {
  for (const [match, name = '', part] of text.matchAll(placeholder)) {
    if (part === undefined ? !names.includes(name) : name !== 'labels') return match
  }
  return null
}

function own(values: Readonly<Record<string, string>>, name: string): string | undefined {
  return Object.hasOwn(values, name) ? values[name] : undefined
}

/** Formats a measured value as the UI does. Rules compare the unrounded number. */
export function valueText(value: number | null, unit: string): string {
  if (value === null || Number.isNaN(value)) return 'no data'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  const unitMs = durationUnits[unit]
  return unitMs === undefined ? formatMetric(value, unit) : formatRoundedDuration(value * unitMs)
}

/** Values in these units are formatted as rounded durations. */
const durationUnits: Readonly<Record<string, number>> = { seconds: 1_000, hours: 3_600_000, days: dayMs }
