import type { DriftEdit, DriftField, DriftNote, DriftSource } from '../contract'
import { stringifyExactJson } from '../core/json/exactJson'
import { plural } from './units'

/** The words for drift that the UI, the CLI and MCP share. */

export const driftNoteTexts: Readonly<Record<DriftNote, string>> = {
  'before-recording': 'This was first edited before the recording, so what it replaced is not recorded.',
  expired: 'Retention removed the version from before this was first edited.',
  'too-old': 'Many edits have followed the first one, so its earlier version was not read.',
  gap: 'It was found after a gap, and can consist of several writes.',
  'unknown-author': 'Nothing shows who made this write. It can be by a controller.',
  'may-be-adopted': 'The tool has run since, and leaves no trace of whether its manifest now has this value.',
  'earlier-edit': 'An earlier hand edit changed the same field. Rolling back returns to the value of that edit.',
}

export const sourceText = ({ tool, kind, name }: DriftSource): string => `${tool} ${kind} ${name}`

export function driftValueText(field: DriftField, side: 'managed' | 'present'): string {
  if (side === 'managed' && field.op === 'unknown') return 'unknown'
  if (field.op === (side === 'managed' ? 'add' : 'remove')) return 'unset'
  if (field.redacted) return side === 'present' && field.op === 'replace' ? 'redacted, differs' : 'redacted'
  const value = field[side]
  const other = field[side === 'managed' ? 'present' : 'managed']
  // Quotes show an empty text, and the difference between 80 and "80".
  const isPlain = typeof value === 'string' && value !== '' && (typeof other === 'string' || value !== String(other))
  return isPlain ? value : stringifyExactJson(value)
}

/** What to show in place of the fields of an edit that has none. */
export const withoutFieldsText = ({ op }: DriftEdit): string =>
  op === 'delete' ? 'The object was deleted.' : 'The edited fields are unknown.'

export function driftSentence(found: { total: number; objects: number; managedObjects: number; isComplete: boolean }) {
  const { total, objects, managedObjects, isComplete } = found
  if (total > 0) return `${plural(total, 'hand edit is', 'hand edits are')} in effect on ${plural(objects, 'object')}`
  if (!isComplete) return 'No drift was found, but not everything could be checked'
  return managedObjects === 0
    ? 'No object is managed by Helm, Argo CD or Flux'
    : `No drift in ${plural(managedObjects, 'managed object')}`
}
