import { keyOfLists, valueOfKey } from '../../core/json/elementNames'
import { isEqualJson, maxComparedDepth, ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../../core/json/jsonObject'
import { differences } from '../../kubernetes/describe/differences'
import { element, join } from '../values/structuralDiff'

/** Names fields by paths that stay valid in later versions. A list without a key is one field, as in Kubernetes. */

export interface ElementKey {
  readonly fields: readonly string[]
  readonly name: string
  /** The element with only the fields of its key. */
  readonly stub: JsonObject
}

export type FieldPath = readonly (string | ElementKey)[]

export interface FieldDifference {
  readonly path: FieldPath
  /** Undefined if the field is absent. */
  readonly before: unknown
  readonly after: unknown
}

const namesOf = (value: unknown) => (isJsonObject(value) ? Object.keys(value) : [])
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const isAt = (step: ElementKey) => (item: unknown) => valueOfKey(item, step.fields) === step.name

/** The fields of a structure, or the elements of a list that has a key. Null for a single value. */
export function partsOf(...versions: [unknown, unknown]): FieldPath | null {
  const present = versions.filter((version) => version !== undefined && version !== null)
  if (present.every(isJsonObject)) return [...new Set(versions.toReversed().flatMap(namesOf))]
  const key = present.every(Array.isArray) ? keyOfLists(listOf(versions[0]), listOf(versions[1])) : null
  if (key === null) return null
  const { fields } = key
  const items = new Map(versions.flatMap(listOf).map((item) => [valueOfKey(item, fields) ?? '', item]))
  return [...items].map(([name, item]) => ({
    fields,
    name,
    stub: Object.fromEntries(fields.map((field) => [field, ownField(item, field)])),
  }))
}

const indexes = new WeakMap<readonly unknown[], { fields: string; items: Map<string | null, unknown> }>()

export function partAt(parent: unknown, step: FieldPath[number]): unknown {
  if (typeof step === 'string') return ownField(parent, step) ?? undefined
  if (!Array.isArray(parent)) return undefined
  // Without an index, a comparison of two long lists would take quadratic time.
  const fields = step.fields.join()
  const known = indexes.get(parent)
  const items =
    known?.fields === fields ? known.items : new Map(parent.map((item) => [valueOfKey(item, step.fields), item]))
  indexes.set(parent, { fields, items })
  return items.get(step.name)
}

export const fieldAt = (object: unknown, path: FieldPath): unknown => path.reduce(partAt, object)

/** An added or removed element is one difference. An absent map equals an empty one, so each entry is its own. */
export function* differingFields(before: unknown, after: unknown, path: FieldPath = []): Generator<FieldDifference> {
  if (isEqualJson(before, after)) return
  const isWholeElement = typeof path.at(-1) === 'object' && (before === undefined || after === undefined)
  const parts = isWholeElement || path.length >= maxComparedDepth ? null : partsOf(before, after)
  for (const step of parts ?? []) yield* differingFields(partAt(before, step), partAt(after, step), [...path, step])
  if (parts === null && !isSameField(path, before, after)) yield { path, before, after }
}

/** Two notations of a quantity are the same, and so are fingerprints that cannot be compared. */
export const isSameField = (path: FieldPath, a: unknown, b: unknown): boolean =>
  differences(a, b, path.slice(-2).map(String), 1).length === 0

/** Returns a copy that shares everything outside the path. Undefined removes the field. */
export function withField(parent: unknown, [step, ...rest]: FieldPath, value: unknown): unknown {
  if (step === undefined) return value
  const old = partAt(parent, step)
  if (old === undefined && value === undefined) return parent
  if (typeof step === 'string') {
    const { [step]: _old, ...others } = isJsonObject(parent) ? parent : {}
    const field = withField(old, rest, value)
    return field === undefined ? others : { ...others, [step]: field }
  }
  const item = withField(old ?? step.stub, rest, value)
  const list = listOf(parent)
  if (old === undefined) return [...list, item]
  return list.flatMap((one) => (!isAt(step)(one) ? [one] : item === undefined ? [] : [item]))
}

/** Whether one path contains the other. A list can get another key, and its elements then cannot be told apart. */
export const areOverlapping = (a: FieldPath, b: FieldPath): boolean =>
  a.every((step, at) => {
    const other = b[at] ?? step
    if (typeof step === 'string' || typeof other === 'string') return step === other
    return step.name === other.name || step.fields[0] !== other.fields[0]
  })

/** The path as the diff of a change prints it. */
export const labelOfPath = (path: FieldPath): string =>
  path.reduce<string>(
    (label, step) =>
      typeof step === 'string' ? join(label, step) : element(label, { by: step.fields.join(), name: step.name }, 0),
    '',
  )
