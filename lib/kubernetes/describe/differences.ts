/**
 * Finds the leaf-level differences between two JSON values, in the field order of the newer value. Named list elements
 * are matched by name instead of by index, so inserting a container is one difference. The search stops after `limit`
 * differences, which is enough to classify and summarise a change.
 */
import { stringifyExactJson } from '../../core/json/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { isSameQuantity } from './quantity'

export interface Difference {
  /** The field names from the root. A list element appears as `[name]` or `[index]`. */
  readonly path: readonly string[]
  /** Undefined if the field is absent. */
  readonly before: unknown
  readonly after: unknown
}

/** The last path segment of a difference that reports a reordered list. */
export const reorderedSegment = '(order)'

/** The fields that identify list elements, such as containers or conditions. The first match is used. */
const elementKeyFields = ['name', 'type', 'key', 'uid', 'mountPath', 'containerPort', 'ip'] as const

export function differences(before: unknown, after: unknown, path: readonly string[], limit: number): Difference[] {
  const search = new DifferenceSearch(path, limit)
  search.walk(before, after)
  return search.found
}

const maxDepth = 64

/** The path is a shared stack. It is copied only when a difference is found, which is rare. */
class DifferenceSearch {
  readonly found: Difference[] = []
  readonly #path: string[]
  readonly #deepest: number
  readonly #limit: number

  constructor(path: readonly string[], limit: number) {
    this.#path = [...path]
    this.#deepest = path.length + maxDepth
    this.#limit = limit
  }

  walk(before: unknown, after: unknown): void {
    if (before === after || this.found.length >= this.#limit) return
    if (this.#path.length < this.#deepest) {
      if (Array.isArray(before) && Array.isArray(after)) {
        this.#walkList(before, after)
        return
      }
      if (isJsonObject(before) && isJsonObject(after)) {
        this.#walkObject(before, after)
        return
      }
    }
    if (isSame(before, after) || isSameQuantity(this.#path, before, after)) return
    this.found.push({ path: [...this.#path], before, after })
  }

  #step(name: string, before: unknown, after: unknown): void {
    if (before === after) return
    this.#path.push(name)
    this.walk(before, after)
    this.#path.pop()
  }

  #walkObject(before: JsonObject, after: JsonObject): void {
    for (const name of Object.keys(after)) {
      this.#step(name, Object.hasOwn(before, name) ? before[name] : undefined, after[name])
    }
    for (const name of Object.keys(before)) {
      if (!Object.hasOwn(after, name)) this.#step(name, before[name], undefined)
    }
  }

  #walkList(before: readonly unknown[], after: readonly unknown[]): void {
    const by = elementKeyFields.find((name) => isUniqueKey(before, name) && isUniqueKey(after, name))
    if (by !== undefined) this.#walkNamed(indexedBy(before, by), indexedBy(after, by))
    else if (before.length !== after.length && isTextSet(before) && isTextSet(after)) this.#walkSet(before, after)
    else {
      const length = Math.max(before.length, after.length)
      for (let i = 0; i < length && this.found.length < this.#limit; i++) this.#step(`[${i}]`, before[i], after[i])
    }
  }

  #walkNamed(before: ReadonlyMap<string, unknown>, after: ReadonlyMap<string, unknown>): void {
    // A reordering is reported, because the order of init containers, environment variables and rules matters.
    const kept = (one: typeof before, other: typeof before) => [...one.keys()].filter((name) => other.has(name))
    const [old, fresh] = after.size > 1 ? [kept(before, after), kept(after, before)] : [[], []]
    if (old.some((name, index) => name !== fresh[index]))
      this.found.push({ path: [...this.#path, reorderedSegment], before: old, after: fresh })
    for (const [name, element] of after) this.#step(`[${name}]`, before.get(name), element)
    for (const [name, element] of before) if (!after.has(name)) this.#step(`[${name}]`, element, undefined)
  }

  /** Compares string lists of different lengths, such as finalizers, by membership instead of by index. */
  #walkSet(before: readonly string[], after: readonly string[]): void {
    const [old, fresh] = [new Set(before), new Set(after)]
    for (const text of after) if (!old.has(text)) this.#step(`[${text}]`, undefined, text)
    for (const text of before) if (!fresh.has(text)) this.#step(`[${text}]`, text, undefined)
  }
}

/** Compares leaves. Two objects or two lists get here only at the depth limit, and are compared as JSON. */
function isSame(before: unknown, after: unknown): boolean {
  if (typeof before !== 'object' || typeof after !== 'object') return Object.is(before, after)
  return stringifyExactJson(before) === stringifyExactJson(after)
}

/** Checks that every element is an object with a unique value in this field. An empty list always passes. */
function isUniqueKey(list: readonly unknown[], field: string): boolean {
  const seen = list.length > 1 ? new Set<unknown>() : null
  for (const element of list) {
    const name = isJsonObject(element) ? element[field] : undefined
    if ((typeof name !== 'string' && typeof name !== 'number') || seen?.has(name)) return false
    seen?.add(name)
  }
  return true
}

function indexedBy(list: readonly unknown[], field: string): ReadonlyMap<string, unknown> {
  return new Map(list.map((element) => [String((element as JsonObject)[field]), element]))
}

function isTextSet(list: readonly unknown[]): list is readonly string[] {
  return (
    list.every((element) => typeof element === 'string' && element.length <= 80) && new Set(list).size === list.length
  )
}
