import type { DriftField, DriftNote, DriftSource } from '../../contract'
import { stringifyExactJson } from '../../core/json/exactJson'
import { isEqualJson } from '../../core/json/isEqualJson'
import { withBinaryDescribed } from '../../format/binaryData'
import { isPlaceholder } from '../../kubernetes/redact/placeholder'
import type { ChangeRow } from '../../store/store'
import { structuralDiff } from '../values/structuralDiff'
import { labelOfPath } from './fieldPaths'
import type { DriftedField, EditedField, HandEdit } from './managedState'
import type { ObjectReplay } from './objectReplay'

/** Gives each drifted field to the hand edit that has set it. The result is small enough to keep. */

export interface EditInEffect extends Omit<HandEdit, 'since'> {
  readonly object: Pick<ChangeRow, 'key' | 'resource' | 'namespace' | 'name'>
  readonly source: DriftSource
  readonly op: 'update' | 'delete'
  readonly fields: readonly DriftField[]
  readonly fieldCount: number
  /** Whether the write and the values before it are recorded. */
  readonly canUndo: boolean
}

const startNotes: readonly DriftNote[] = ['before-recording', 'expired', 'too-old']
const maxFields = 100
const maxValueChars = 1_000
/** The unchanged text that is kept before the first difference of two long values. */
const contextChars = 100

export function editsInEffect({ version, source, deletion, blindEdit, fields }: ObjectReplay): EditInEffect[] {
  if (version === null || source === null) return []
  const { key, resource, namespace, name } = version.row
  const object = { key, resource, namespace, name }
  const isStored = version.row.value !== null
  const found = new Map<HandEdit, { fields: DriftField[]; notes: Set<DriftNote> }>()
  const entryOf = (edit: HandEdit) => {
    const entry = found.get(edit) ?? { fields: [], notes: new Set(edit.notes) }
    found.set(edit, entry)
    return entry
  }
  for (const edit of [deletion, blindEdit]) if (edit !== null) entryOf(edit)
  for (const { field, by, notes } of fields.flatMap(partsOf)) {
    const entry = entryOf(by.edit)
    entry.fields.push(field)
    for (const note of notes) entry.notes.add(note)
  }
  return [...found].map(([edit, entry]) => ({
    object,
    source,
    op: edit === deletion ? 'delete' : 'update',
    row: edit.row,
    manager: edit.manager,
    atMs: edit.atMs,
    notes: [...entry.notes],
    fields: entry.fields.slice(0, maxFields),
    fieldCount: entry.fields.length,
    canUndo: edit.row !== null && isStored && !edit.notes.some((note) => startNotes.includes(note)),
  }))
}

/** A list without a key is tracked as a whole, but its elements can have different editors. */
function partsOf({ path, before, after, edits }: DriftedField) {
  const label = labelOfPath(path)
  const unknown = edits.find(({ isManagedUnknown }) => isManagedUnknown)
  const isList = Array.isArray(before) && Array.isArray(after)
  const steps = isList ? structuralDiff(before, after) : [{ path: '', before, after }]
  return steps.flatMap((step) => {
    const stepsOf = (edit: EditedField) => (isList ? structuralDiff(edit.before, edit.after) : [edit])
    const isSame = (one: { before?: unknown; after?: unknown }) =>
      isEqualJson(one.after, step.after) && (step.after !== undefined || isEqualJson(one.before, step.before))
    // The first editor of a value keeps it, so that two undos in a row lead back to the managed value.
    const by = edits.find((edit) => stepsOf(edit).some(isSame)) ?? edits.at(-1)
    if (by === undefined) return []
    const isOnly = edits.length === 1 || stepsOf(by).some((one) => isSame(one) && isEqualJson(one.before, step.before))
    const notes: DriftNote[] = [
      ...(unknown?.edit.notes ?? []),
      ...(edits.at(-1)?.mayBeAdopted ? (['may-be-adopted'] as const) : []),
      ...(isOnly ? [] : (['earlier-edit'] as const)),
    ]
    return { field: fieldOf(label + step.path, step.before, step.after, unknown !== undefined), by, notes }
  })
}

function fieldOf(path: string, before: unknown, after: unknown, isManagedUnknown: boolean): DriftField {
  const op = isManagedUnknown ? 'unknown' : before === undefined ? 'add' : after === undefined ? 'remove' : 'replace'
  if (isPlaceholder(before) || isPlaceholder(after)) return { path, op, redacted: true }
  const values = [before, after].map((value) => withBinaryDescribed(value, path))
  const texts = values.map((value) =>
    typeof value === 'string' || value === undefined ? value : stringifyExactJson(value),
  )
  const isLong = texts.some((text) => (text?.length ?? 0) > maxValueChars)
  const [managed, present] = isLong ? excerpts(texts) : values
  return {
    path,
    op,
    ...(managed !== undefined && { managed }),
    ...(present !== undefined && { present }),
    ...(isLong && { shortened: true }),
  }
}

function excerpts(texts: readonly (string | undefined)[]): (string | undefined)[] {
  const [a = '', b = ''] = texts
  let common = 0
  while (common < a.length && a[common] === b[common]) common++
  const from = Math.max(0, common - contextChars)
  const to = from + maxValueChars
  // A slice would keep the whole text in memory.
  const copyOf = (text: string) => Buffer.from(text.slice(from, to)).toString()
  return texts.map((text) => text && `${from > 0 ? '…' : ''}${copyOf(text)}${text.length > to ? '…' : ''}`)
}
