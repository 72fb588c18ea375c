import type { DiffResponse } from '@/lib/contract'
import { stringifyExactJson } from '@/lib/core/json/exactJson'
import { type WordPart, wordDiff } from './wordDiff'

/** Prepares the changed fields for the side panel, with limits on their number and length. */

export interface FieldChange {
  readonly path: string
  readonly before: readonly WordPart[] | null
  readonly after: readonly WordPart[] | null
}

export interface FieldChanges {
  readonly fields: readonly FieldChange[]
  /** The number of server-managed fields that changed. They change with every write, so they are not listed. */
  readonly unimportant: number
  /** The number of changed fields that are left out because they exceed `MAX_FIELDS`. */
  readonly more: number
}

const MAX_FIELDS = 40
const MAX_VALUE_CHARS = 600

const serverManagedPath = /^metadata\.(resourceVersion|managedFields|generation)\b/

export function prepareFields(changes: DiffResponse['changes']): FieldChanges {
  const important = changes.filter(({ path }) => !serverManagedPath.test(path))
  // If only server-managed fields changed, list those.
  const listed = important.length === 0 ? changes.filter(({ path }) => !path.includes('managedFields')) : important
  return {
    fields: listed.slice(0, MAX_FIELDS).map(({ path, op, before, after }) => {
      const old = op === 'add' ? null : valueText(before)
      const now = op === 'remove' ? null : valueText(after)
      if (old !== null && now !== null) return { path: path || 'value', ...wordDiff(old, now) }
      return { path: path || 'value', before: unhighlighted(old), after: unhighlighted(now) }
    }),
    unimportant: changes.length - listed.length,
    more: Math.max(0, listed.length - MAX_FIELDS),
  }
}

/** An added or removed value needs no word highlighting, because the whole line is already colored. */
const unhighlighted = (text: string | null) => (text === null ? null : [{ text, changed: false }])

/** Formats a string as it is and anything else as JSON. Truncated values end with the number of omitted characters. */
function valueText(value: unknown): string {
  const text = typeof value === 'string' ? value : stringifyExactJson(value, 2)
  if (text === '') return '""'
  if (text.length <= MAX_VALUE_CHARS) return text
  return `${text.slice(0, MAX_VALUE_CHARS)} … ${(text.length - MAX_VALUE_CHARS).toLocaleString('en-US')} characters more`
}

export interface RedactedSizes {
  readonly before: string | null
  readonly after: string | null
  readonly changed: boolean
}

/** Extracts the size of each redacted side, such as "14.2 KiB". The values are equal if their fingerprints are. */
export function redactedSizes(diff: Pick<DiffResponse, 'before' | 'after'>): RedactedSizes {
  const size = (text: string) => /redacted, ([\d.]+ [KMGi]*B)/.exec(text)?.[1] ?? null
  return { before: size(diff.before), after: size(diff.after), changed: diff.before !== diff.after }
}
