/** Decides which elements of two versions of a list are the same element (ADR 0096). */
import { diffArrays } from 'diff'
import { groupBy } from '../groupBy'
import { keyOfLists, type ListKey, labelOf, valueOfKey } from './elementNames'
import { isEqualJson, maxComparedDepth } from './isEqualJson'
import { writeJson } from './writeJson'

export interface Alignment {
  readonly key: ListKey | null
  /** For each new element, its index in the old list, or -1 if it was added. */
  readonly oldIndexes: readonly number[]
}

/** The library's time grows with the square of the number of edits. Beyond this, equal elements match in their order. */
const maxEditLength = 200
/** Comparing every removed element with every added one takes quadratic time. */
const maxComparisons = 2_500
const maxDirectComparisons = 16

export function alignLists(before: readonly unknown[], after: readonly unknown[]): Alignment {
  const key = keyOfLists(before, after)
  const isInPlace = (item: unknown, at: number) =>
    key !== null && valueOfKey(item, key.fields) === valueOfKey(before[at], key.fields)
  if (after.every(isInPlace)) return { key, oldIndexes: after.map((_, at) => at) }
  const matching = new Matching(before, after)
  if (key === null) matching.matchEqual()
  else matching.matchBy((item) => valueOfKey(item, key.fields))
  if (!key?.isIdentity) matching.matchEdited()
  return { key, oldIndexes: matching.oldIndexes }
}

/** Whether the elements that both lists have are in a new order. */
export const hasNewOrder = (oldIndexes: Alignment['oldIndexes']): boolean =>
  oldIndexes.filter((at) => at !== -1).some((at, position, kept) => at < (kept[position - 1] ?? -1))

class Matching {
  readonly oldIndexes: number[]
  readonly #newIndexes: number[]
  #comparisonsLeft = maxComparisons

  constructor(
    private readonly before: readonly unknown[],
    private readonly after: readonly unknown[],
  ) {
    this.oldIndexes = after.map(() => -1)
    this.#newIndexes = before.map(() => -1)
  }

  #match(old: number, fresh: number): void {
    this.oldIndexes[fresh] = old
    this.#newIndexes[old] = fresh
  }

  /** Matches the remaining elements that have the same ID, in their order. */
  matchBy(idOf: (item: unknown) => string | null, old = open(this.#newIndexes), fresh = open(this.oldIndexes)): void {
    if (old.length === 0 || fresh.length === 0) return
    const candidates = groupBy(old.toReversed(), (at) => idOf(this.before[at]))
    candidates.delete(null)
    for (const at of fresh) {
      const found = candidates.get(idOf(this.after[at]))?.pop()
      if (found !== undefined) this.#match(found, at)
    }
  }

  /** Matches the longest common sequence. Without it, a repeated value could look as if it had moved. */
  matchEqual(): void {
    const { before, after } = this
    let [start, oldEnd, newEnd] = [0, before.length, after.length]
    for (; start < oldEnd && start < newEnd && isEqualJson(before[start], after[start]); start++)
      this.#match(start, start)
    while (start < oldEnd && start < newEnd && isEqualJson(before[oldEnd - 1], after[newEnd - 1]))
      this.#match(--oldEnd, --newEnd)
    if (start === oldEnd || start === newEnd || oldEnd + newEnd - 2 * start === 2) return
    const was = before.slice(start, oldEnd).map(contentOf)
    const is = after.slice(start, newEnd).map(contentOf)
    let [old, fresh] = [start, start]
    const runs = diffArrays(was, is, { maxEditLength })
    if (runs === undefined) this.matchBy(contentOf)
    for (const { count, added, removed } of runs ?? []) {
      if (added) fresh += count
      else if (removed) old += count
      else for (let left = count; left > 0; left--) this.#match(old++, fresh++)
    }
  }

  /** Matches what is left as edits or moves. Elements that share nothing but their place must have the same neighbour. */
  matchEdited(): void {
    if (!this.oldIndexes.includes(-1) || !this.#newIndexes.includes(-1)) return
    const oldPlaces = placesOf(this.#newIndexes, (_old, fresh) => fresh)
    const newPlaces = placesOf(this.oldIndexes, (fresh) => fresh)
    this.#matchMoved()
    const [old, fresh] = [open(this.#newIndexes), open(this.oldIndexes)]
    const hasOneLabel = (list: readonly unknown[], indexes: number[]) =>
      [...groupBy(indexes, (at) => labelOf(list[at])).values()].filter(({ length }) => length === 1).flat()
    this.matchBy(labelOf, hasOneLabel(this.before, old), hasOneLabel(this.after, fresh))
    const added = groupBy(open(this.oldIndexes), (at) => newPlaces[at])
    for (const [place, removed] of groupBy(open(this.#newIndexes), (at) => oldPlaces[at]))
      this.#matchInPlace(removed, added.get(place) ?? [])
  }

  /** Comparing a few elements with each other costs less than printing them. */
  #matchMoved(): void {
    const [old, fresh] = [open(this.#newIndexes), open(this.oldIndexes)]
    const isEqual = (from: number) => fresh.some((to) => isEqualJson(this.before[from], this.after[to]))
    if (old.length * fresh.length > maxDirectComparisons || old.some(isEqual)) this.matchBy(contentOf, old, fresh)
  }

  #matchInPlace(old: readonly number[], fresh: readonly number[]): void {
    const { before, after } = this
    if (old.length + fresh.length > 2 && old.length * fresh.length <= this.#comparisonsLeft) {
      this.#comparisonsLeft -= old.length * fresh.length
      const newLeaves = fresh.map((at) => ({ at, leaves: leavesOf(after[at]) }))
      const scored = old.flatMap((from) => {
        const leaves = leavesOf(before[from])
        return newLeaves.map((to) => ({ from, to: to.at, ...likeness(leaves, to.leaves) }))
      })
      const alike = scored.filter(({ shared, changed }) => shared > 0 && shared >= changed)
      for (const { from, to } of alike.sort((a, b) => a.different - b.different))
        if (this.#newIndexes[from] === -1 && this.oldIndexes[to] === -1) this.#match(from, to)
    }
    const [left, right] = [
      old.filter((at) => this.#newIndexes[at] === -1),
      fresh.filter((at) => this.oldIndexes[at] === -1),
    ]
    if (left.length !== right.length) return
    for (const [at, from] of left.entries()) {
      const to = right[at] ?? -1
      if (mayBeEdit(before[from], after[to], left.length === 1)) this.#match(from, to)
    }
  }
}

const open = (indexes: readonly number[]) => [...indexes.keys()].filter((at) => indexes[at] === -1)

/** The place of an element is the new index of the last matched element before it. */
function placesOf(indexes: readonly number[], newIndexOf: (own: number, other: number) => number): number[] {
  let place = -1
  return indexes.map((other, own) => {
    if (other !== -1) place = newIndexOf(own, other)
    return place
  })
}

/** An element that takes the place of one with another label is an edit only if little else differs. */
function mayBeEdit(before: unknown, after: unknown, isOnly: boolean): boolean {
  if (labelOf(before) === labelOf(after)) return true
  if (typeof before !== 'object') return isOnly
  const { shared, changed } = likeness(leavesOf(before), leavesOf(after))
  return changed <= Math.max(1, shared)
}

const scalarText = (scalar: unknown) => (typeof scalar === 'string' ? JSON.stringify(scalar) : String(scalar))

const contentOf = (item: unknown): string =>
  typeof item !== 'object'
    ? scalarText(item)
    : writeJson(item, { namesOf: (object) => Object.keys(object).sort(), scalar: scalarText })

/** A comparison of two elements reads at most this many of their values. */
const maxLeaves = 200

/** Lists the scalars with their field names. Indexes are left out, so that an insertion changes one leaf. */
function leavesOf(value: unknown, path = '', leaves = new Set<string>(), depth = 0): Set<string> {
  if (typeof value !== 'object' || value === null) return leaves.add(`${path}=${scalarText(value)}`)
  for (const [name, part] of depth < maxComparedDepth ? Object.entries(value) : []) {
    if (leaves.size >= maxLeaves) break
    leavesOf(part, Array.isArray(value) ? path : `${path}.${name}`, leaves, depth + 1)
  }
  return leaves
}

function likeness(before: ReadonlySet<string>, after: ReadonlySet<string>) {
  let shared = 0
  for (const leaf of before) if (after.has(leaf)) shared++
  return {
    shared,
    changed: Math.min(before.size, after.size) - shared,
    different: before.size + after.size - 2 * shared,
  }
}
