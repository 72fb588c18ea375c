/** The structural diff behind summaries, the change panel, search, exports and rules (ADR 0096). */
import { mayBeEqual } from '../text/placeholderText'
import { alignLists, hasNewOrder } from './alignLists'
import { type ElementName, namesOfElements } from './elementNames'
import { isEqualJson, maxComparedDepth, ownField } from './isEqualJson'
import { isJsonObject, type JsonObject } from './jsonObject'

export interface ElementStep {
  /** An index is -1 if that version does not have the element. */
  readonly oldIndex: number
  readonly newIndex: number
  /** The element in the new version, or in the old one if it was removed. */
  readonly item: unknown
  readonly name: ElementName | null
  /** Whether the name is the key of the list. */
  readonly isKeyed: boolean
}

/** A field name or a list element. */
export type DiffStep = string | ElementStep

export interface JsonChange {
  readonly steps: readonly DiffStep[]
  /** Undefined if the field is absent. For a new order, both values name the elements whose position changed. */
  readonly before: unknown
  readonly after: unknown
  /** Set if the list at `steps` has a new order. It has the old index of each kept element, in the new order. */
  readonly order?: readonly number[]
}

export interface DiffOptions {
  /** The search stops after this many changes. */
  readonly limit: number
  /** Whether two different scalars mean the same. */
  readonly isSame?: (steps: readonly DiffStep[], before: unknown, after: unknown) => boolean
}

/** Lists the changes in the field order of the new value. In a list, a new order and the removals come first. */
export function diffJson(before: unknown, after: unknown, options: DiffOptions): JsonChange[] {
  const search = new Search(options)
  search.compare(before, after)
  return search.found
}

/** The steps are a shared stack. It is copied only when a change is found, which is rare. */
class Search {
  readonly found: JsonChange[] = []
  readonly #steps: DiffStep[] = []

  constructor(private readonly options: DiffOptions) {}

  compare(before: unknown, after: unknown): void {
    if (this.found.length >= this.options.limit) return
    const mayDescend = this.#steps.length < maxComparedDepth
    if (mayDescend && isJsonObject(before) && isJsonObject(after)) this.#compareFields(before, after)
    else if (isEqualJson(before, after, this.#steps.length)) return
    else if (mayDescend && Array.isArray(before) && Array.isArray(after)) this.#compareLists(before, after)
    // Fingerprints from two keys differ although their values may not.
    else if (typeof before === 'string' && typeof after === 'string' && mayBeEqual(before, after)) return
    else if (!this.options.isSame?.(this.#steps, before, after))
      this.found.push({ steps: [...this.#steps], before, after })
  }

  #step(step: DiffStep, before: unknown, after: unknown): void {
    if (before === after) return
    this.#steps.push(step)
    this.compare(before, after)
    this.#steps.pop()
  }

  #compareFields(before: JsonObject, after: JsonObject): void {
    for (const name of Object.keys(after)) this.#step(name, ownField(before, name), after[name])
    for (const name of Object.keys(before)) if (!Object.hasOwn(after, name)) this.#step(name, before[name], undefined)
  }

  #compareLists(before: readonly unknown[], after: readonly unknown[]): void {
    const { key, oldIndexes } = alignLists(before, after)
    const [oldNames, newNames] = [namesOfElements(before, key), namesOfElements(after, key)]
    const isKeyed = key !== null
    const order = oldIndexes.filter((at) => at !== -1)
    if (hasNewOrder(order)) {
      const oldOrder = order.toSorted((a, b) => a - b)
      const isMoved = (at: number, position: number) => at !== oldOrder[position]
      const nameAt = (at: number) =>
        oldNames[at]?.name ?? (typeof before[at] === 'object' ? `element ${at}` : String(before[at]))
      const moved = order.slice(order.findIndex(isMoved), order.findLastIndex(isMoved) + 1)
      const was = moved.toSorted((a, b) => a - b).map(nameAt)
      const is = moved.map(nameAt)
      this.found.push({ steps: [...this.#steps], before: was, after: is, order })
    }
    const kept = new Set(order)
    for (const [oldIndex, item] of before.entries()) {
      if (kept.has(oldIndex)) continue
      this.#step({ oldIndex, newIndex: -1, item, name: oldNames[oldIndex] ?? null, isKeyed }, item, undefined)
    }
    for (const [newIndex, item] of after.entries()) {
      const oldIndex = oldIndexes[newIndex] ?? -1
      if (item === before[oldIndex]) continue
      const [was = null, is = null] = [oldNames[oldIndex], newNames[newIndex]]
      // The path of a renamed element would name only one of its versions.
      const name = oldIndex === -1 || was?.name === is?.name ? is : null
      this.#step({ oldIndex, newIndex, item, name, isKeyed: isKeyed && name !== null }, before[oldIndex], item)
    }
  }
}
