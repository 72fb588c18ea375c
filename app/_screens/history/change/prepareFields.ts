import { diffArrays } from 'diff'
import type { DiffResponse } from '@/lib/contract'
import { stringifyExactJson } from '@/lib/core/json/exactJson'
import { isJsonObject } from '@/lib/core/json/jsonObject'
import { withBinaryDescribed } from '@/lib/format/binaryData'
import { commonPrefixLength, type WordPart, wordDiff } from './wordDiff'

/** Prepares the changed fields for the side panel, with limits on their number and length. */

export interface FieldChange {
  readonly path: string
  readonly before: readonly WordPart[] | null
  readonly after: readonly WordPart[] | null
}

export interface FieldChanges {
  /** A multi-line text has one entry for each run of changed lines. */
  readonly fields: readonly FieldChange[]
  readonly count: number
  /** The number of server-managed fields that changed but are not listed. Such fields change with every write. */
  readonly unimportant: number
  /** The number of changed fields that are left out because they exceed `MAX_FIELDS`. */
  readonly more: number
}

const MAX_FIELDS = 40
const MAX_VALUE_CHARS = 600
const MAX_LINE_EDITS = 200
const LEADING_CONTEXT_CHARS = 120

const serverManagedPath = /^metadata\.(resourceVersion|managedFields|generation)\b/

export function prepareFields(changes: DiffResponse['changes']): FieldChanges {
  const own = changes.filter(({ path }) => !serverManagedPath.test(path))
  const edits = own.flatMap(withoutLastApplied)
  const important = edits.length > 0 ? edits : own
  // If only server-managed fields changed, list them anyway, except for `managedFields`.
  const listed = important.length === 0 ? changes.filter(({ path }) => !path.includes('managedFields')) : important
  return { ...prepareValues(listed), count: listed.length, unimportant: changes.length - listed.length }
}

export const isEdit = (change: DiffResponse['changes'][number]): boolean =>
  !serverManagedPath.test(change.path) && withoutLastApplied(change).length > 0

/** Leaves no field out as server-managed, which the fields inside a document never are. */
export function prepareValues(listed: DiffResponse['changes']): Pick<FieldChanges, 'fields' | 'more'> {
  return {
    fields: listed.slice(0, MAX_FIELDS).flatMap(({ path, op, before, after }) => {
      const lines = changedLines(path || 'value', before, after)
      if (lines !== null) return lines
      if (op === 'replace') return { path: path || 'value', ...wordDiff(...replacedTexts(before, after)) }
      const old = op === 'add' ? null : excerpt(valueText(before), 0)
      const now = op === 'remove' ? null : excerpt(valueText(after), 0)
      return { path: path || 'value', before: unhighlighted(old), after: unhighlighted(now) }
    }),
    more: Math.max(0, listed.length - MAX_FIELDS),
  }
}

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

/** kubectl's annotation repeats the whole object. A first apply adds it together with the map of annotations. */
function withoutLastApplied(change: DiffResponse['changes'][number]): DiffResponse['changes'] {
  const { path, op } = change
  if (path === `metadata.annotations["${lastApplied}"]`) return []
  const side = op === 'add' ? 'after' : 'before'
  const annotations = change[side]
  if (path !== 'metadata.annotations' || !isJsonObject(annotations)) return [change]
  const { [lastApplied]: _copy, ...others } = annotations
  return Object.keys(others).length === 0 ? [] : [{ ...change, [side]: others }]
}

/** Replaces the binary data in a change of a Kubernetes object by its description. */
export function withBinaryField(change: DiffResponse['changes'][number]): DiffResponse['changes'][number] {
  const { path, before, after } = change
  return { ...change, before: withBinaryDescribed(before, path), after: withBinaryDescribed(after, path) }
}

/** Diffs two strings by line. Returns null if both are single lines, or if too many lines differ. */
function changedLines(path: string, before: unknown, after: unknown): FieldChange[] | null {
  if (typeof before !== 'string' || typeof after !== 'string' || !`${before}${after}`.includes('\n')) return null
  const steps = diffArrays(before.split('\n'), after.split('\n'), { maxEditLength: MAX_LINE_EDITS })
  if (steps === undefined) return null
  const runs = new Map<number, { removed?: string; added?: string }>()
  let line = 1
  for (const { value, added, removed } of steps) {
    if (added || removed) runs.set(line, { ...runs.get(line), [added ? 'added' : 'removed']: value.join('\n') })
    if (!removed) line += value.length
  }
  const whole = (text: string | undefined) => unhighlighted(text === undefined ? null : excerpt(valueText(text), 0))
  return [...runs].map(([at, { removed, added }]) => ({
    path: `${path}, line ${at}`,
    ...(removed !== undefined && added !== undefined
      ? wordDiff(...replacedTexts(removed, added))
      : { before: whole(removed), after: whole(added) }),
  }))
}

/** An added or removed value needs no word highlighting, because the whole line is already colored. */
const unhighlighted = (text: string | null) => (text === null ? null : [{ text, changed: false }])

/** Formats a string as it is and anything else as JSON. */
function valueText(value: unknown): string {
  const text = typeof value === 'string' ? value : stringifyExactJson(value, 2)
  return text === '' ? '""' : text
}

/** Formats both values of a field so that their first difference is visible. */
function replacedTexts(before: unknown, after: unknown): [string, string] {
  // If both values print the same, as 80 and "80" do, use JSON so that the quotes show the difference.
  const format = valueText(before) === valueText(after) ? (value: unknown) => stringifyExactJson(value, 2) : valueText
  const [old, now] = [format(before), format(after)]
  const equal = commonPrefixLength(old, now)
  const start = equal > MAX_VALUE_CHARS - LEADING_CONTEXT_CHARS ? equal - LEADING_CONTEXT_CHARS : 0
  return [excerpt(old, start), excerpt(now, start)]
}

/** Truncates a text, and says how many characters are omitted at each end. */
function excerpt(text: string, start: number): string {
  const rest = text.length - start - MAX_VALUE_CHARS
  const lead = start === 0 ? '' : `${start.toLocaleString('en-US')} equal characters … `
  const tail = rest > 0 ? ` … ${rest.toLocaleString('en-US')} characters more` : ''
  return lead + text.slice(start, start + MAX_VALUE_CHARS) + tail
}

export interface RedactedSizes {
  readonly before: string | null
  readonly after: string | null
  readonly changed: boolean
}

/** Reads the sizes, such as "14.2 KiB", from two redacted values. `changed` is true if their fingerprints differ. */
export function redactedSizes(diff: Pick<DiffResponse, 'before' | 'after'>): RedactedSizes {
  const size = (text: string) => /redacted, ([\d.]+ [KMGi]*B)/.exec(text)?.[1] ?? null
  return { before: size(diff.before), after: size(diff.after), changed: diff.before !== diff.after }
}
