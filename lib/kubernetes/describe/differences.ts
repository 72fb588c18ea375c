/** Gives the structural diff the short paths that summaries and explanations use. */
import { type DiffStep, diffJson } from '../../core/json/diffJson'
import { flagNameOf } from '../../core/json/elementNames'
import { isSameQuantity } from './quantity'

export interface Difference {
  /** The field names from the root. A list element appears as `[name]`, `[text]` or `[index]`. */
  readonly path: readonly string[]
  /** Undefined if the field is absent. */
  readonly before: unknown
  readonly after: unknown
  /** The steps of `path`, with the indexes and keys of elements. Only a computed difference has them. */
  readonly steps?: readonly DiffStep[]
  /** Compares the two texts as JSON or YAML. Only a ConfigMap entry or an annotation has it. */
  readonly document?: () => DocumentChange | null
}

export interface DocumentChange {
  readonly versions: readonly [unknown, unknown]
  /** If it is empty and the comments are the same, only the layout differs. */
  readonly found: readonly Difference[]
  readonly isPartial: boolean
  readonly hasOtherComments: boolean
}

/** The last path segment of a difference that reports a reordered list. */
export const reorderedSegment = '(order)'

const maxElementText = 80

function segmentOf(step: DiffStep): string {
  if (typeof step === 'string') return step
  const { oldIndex, newIndex, item, name } = step
  if (name !== null) return `[${name.by.endsWith(',protocol') ? name.name.split(',')[0] : name.name}]`
  const index = newIndex === -1 ? oldIndex : newIndex
  // A text of digits would pass for an index, which is always shown.
  if ((oldIndex !== -1 && newIndex !== -1) || typeof item !== 'string' || /^\d*$/.test(item)) return `[${index}]`
  return `[${item.length <= maxElementText ? item : (flagNameOf(item) ?? index)}]`
}

/** Finds at most `limit` differences. Two notations of one quantity are equal. `path` leads to both values. */
export function differences(before: unknown, after: unknown, path: readonly string[], limit: number): Difference[] {
  const isSame = (steps: readonly DiffStep[], a: unknown, b: unknown) =>
    isSameQuantity([...path, ...steps.slice(-2).map(segmentOf)], a, b)
  return diffJson(before, after, { limit, isSame }).map((change) => {
    const steps = [...path, ...change.steps, ...(change.order === undefined ? [] : [reorderedSegment])]
    return { path: steps.map(segmentOf), before: change.before, after: change.after, steps }
  })
}
