import { isEqualJson } from '../../../core/json/isEqualJson'
import { contentOf, type Field, fieldsBelow } from './fieldTree'

/** Follows each field through the writes of its object, to tell Helm's values from those that others put over them. */

export interface Write {
  readonly revision: bigint
  /** `failed` is a Helm run that did not complete. `unknown` is a version that a list found. */
  readonly by: 'helm' | 'failed' | 'other' | 'unknown'
  /** Undefined if the object did not exist. */
  readonly before: Field | undefined
  readonly after: Field | undefined
}

export interface FieldHistory {
  /** The field in some version that had it. */
  readonly field: Field
  /** The content before `edits`, which is undefined for an absent field. */
  readonly base: unknown
  readonly isBaseByHelm: boolean
  /** Oldest first. A write that returns to an earlier value cancels the edits after that value. */
  readonly edits: readonly { readonly content: unknown; readonly write: Write }[]
}

/** `writes` are oldest first. The result has the fields that they changed, by ID. */
export function fieldHistories(writes: readonly Write[]): Map<string, FieldHistory> {
  const histories = new Map<string, FieldHistory>()
  for (const write of writes) {
    // Helm creates an object from its manifest alone.
    if (write.before === undefined && write.by !== 'other') histories.clear()
    const [before, after] = [fieldsBelow(write.before), fieldsBelow(write.after)]
    for (const [id, field] of new Map([...before, ...after])) {
      const [from, to] = [contentOf(before.get(id)), contentOf(after.get(id))]
      if (isEqualJson(from, to)) continue
      const known = histories.get(id) ?? { field, base: from, isBaseByHelm: false, edits: [] }
      histories.set(id, withWrite(known, write, to))
    }
  }
  return histories
}

function withWrite(history: FieldHistory, write: Write, content: unknown): FieldHistory {
  if (write.by === 'helm' || write.by === 'unknown')
    return { ...history, base: content, isBaseByHelm: write.by === 'helm', edits: [] }
  const contents = [history.base, ...history.edits.map((edit) => edit.content)]
  const earlier = contents.findIndex((other) => isEqualJson(other, content))
  return {
    ...history,
    edits: earlier === -1 ? [...history.edits, { content, write }] : history.edits.slice(0, earlier),
  }
}
