import type { DiffResponse } from '../../contract'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'

type Step = DiffResponse['changes'][number]
type Fields = Readonly<Record<string, unknown>>

/** The maximum number of differences in a response. The unified diff shows any others. */
export const stepLimit = 2_000

/**
 * Lists the differences between two objects by path, such as `spec.containers[name=app].image`. List elements are
 * matched by a unique merge key if they have one, so that moving one does not change its fields. Otherwise, they match by
 * index. `withOrder` reports a new order as one difference, at a path such as `spec.initContainers[order]`.
 */
export function structuralDiff(before: unknown, after: unknown, limit = stepLimit, withOrder = false): Step[] {
  const steps: Steps = { found: [], limit, withOrder }
  compare(before, after, '', steps)
  return steps.found
}

interface Steps {
  readonly found: Step[]
  readonly limit: number
  readonly withOrder: boolean
}

function compare(before: unknown, after: unknown, path: string, steps: Steps): void {
  if (steps.found.length >= steps.limit || Object.is(before, after)) return
  if (before === undefined) steps.found.push({ path, op: 'add', after })
  else if (after === undefined) steps.found.push({ path, op: 'remove', before })
  else if (Array.isArray(before) && Array.isArray(after)) compareLists(before, after, path, steps)
  else if (isJsonObject(before) && isJsonObject(after)) compareFields(before, after, path, steps)
  else steps.found.push({ path, op: 'replace', before, after })
}

function compareFields(before: Fields, after: Fields, path: string, steps: Steps): void {
  for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
    compare(ownField(before, name), ownField(after, name), join(path, name), steps)
  }
}

function compareLists(before: readonly unknown[], after: readonly unknown[], path: string, steps: Steps): void {
  const identity = identityOf(before, after)
  if (identity === null) {
    const length = Math.max(before.length, after.length)
    for (let i = 0; i < length; i++) compare(before[i], after[i], element(path, i), steps)
    return
  }
  const old = new Map(before.map((item) => [identity.of(item), item]))
  const now = new Map(after.map((item) => [identity.of(item), item]))
  if (steps.withOrder) {
    const [was, is] = [[...old.keys()].filter((id) => now.has(id)), [...now.keys()].filter((id) => old.has(id))]
    compare(was.join(', '), is.join(', '), element(path, 'order'), steps)
  }
  for (const id of new Set([...old.keys(), ...now.keys()])) {
    compare(old.get(id), now.get(id), element(path, `${identity.name}=${id}`), steps)
  }
}

/** Kubernetes merge keys, in order of preference. A port number can repeat, so it is paired with its protocol. */
const mergeKeys = [
  ['name'],
  ['type'],
  ['uid'],
  ['mountPath'],
  ['containerPort', 'protocol'],
  ['port', 'protocol'],
  ['ip'],
  ['key'],
]

/** Finds a merge key that is unique in both lists. Returns null if the elements can only be matched by index. */
export function identityOf(before: readonly unknown[], after: readonly unknown[]) {
  for (const fields of mergeKeys) {
    const of = (item: unknown) => idOf(item, fields)
    if (unique(before, of) && unique(after, of) && before.length + after.length > 0) {
      return { name: fields.join(','), of }
    }
  }
  return null
}

function unique(list: readonly unknown[], of: (item: unknown) => string | null): boolean {
  const ids = list.map(of)
  return ids.every((id) => id !== null) && new Set(ids).size === ids.length
}

function idOf(item: unknown, fields: readonly string[]): string | null {
  if (!isJsonObject(item)) return null
  const [first, ...rest] = fields.map((field) => ownField(item, field))
  if (typeof first !== 'string' && typeof first !== 'number') return null
  // Objects are replaced by '', because converting one to a string throws if it has a field named `toString`.
  return [first, ...rest.map((part) => (typeof part === 'object' ? '' : (part ?? '')))].join(',')
}

export function ownField(fields: Fields, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined
}

/** A name with dots, such as an annotation's, is put in brackets so that the path is unambiguous. */
export function join(path: string, name: string): string {
  if (/^[A-Za-z_$][\w$-]*$/.test(name)) return shortened(path === '' ? name : `${path}.${name}`)
  return element(path, JSON.stringify(name))
}

export const element = (path: string, selector: string | number): string => shortened(`${path}[${selector}]`)

/** Paths are truncated, because a response would repeat a long name in the path of every field below it. */
const maxPathLength = 600
const keptLength = maxPathLength / 2

const shortened = (path: string) =>
  path.length <= maxPathLength ? path : `${path.slice(0, keptLength - 1)}…${path.slice(-keptLength)}`
