/** Applies a field path to JSON values. Rules and heartbeats match exactly, and redaction has its own wider matching. */
import { alignLists, hasNewOrder } from './alignLists'
import { keyOfLists, valueOfKey } from './elementNames'
import { isEqualJson, maxComparedDepth, ownField } from './isEqualJson'
import { isJsonObject } from './jsonObject'
import { type ElementSelector, type PathStep, parseJsonPath } from './jsonPath'

type Path = readonly PathStep[]

/** Returns the ways to read a path, or none if it is invalid. A leading `$` can be the root or start a name. */
export function readingsOf(text: string): Path[] {
  // In a JSON Pointer, a dot is part of a name.
  const path = text.startsWith('/') ? text.replace(/\\?\./g, '\\.') : text.replace(/^\.+/, '.')
  return [path, ...(path.startsWith('$') ? [`.${path}`] : [])].map(parseJsonPath).filter((steps) => steps !== null)
}

/** Counts the steps that a field takes, or returns 0. Users write an annotation without escaping its dots and slash. */
export function stepsTakenBy(field: string, [first, ...rest]: Path): number {
  if (typeof first === 'object') return 'every' in first ? 1 : 0
  if (String(first) === field) return 1
  const plain = (name: string) => name.replaceAll('/', '.')
  let joined = String(first)
  for (const [at, step] of rest.entries()) {
    if (typeof step !== 'string' || joined.length >= field.length) break
    joined += `.${step}`
    if (plain(joined) === plain(field)) return at + 2
  }
  return 0
}

export const isSelected = (item: unknown, { name, by = 'name' }: ElementSelector): boolean =>
  valueOfKey(item, by.split(',')) === name

/** Whether two values differ at a path. A value that lacks the path differs only from one that has it. */
export function differsAt(before: unknown, after: unknown, path: Path, depth = 0): boolean {
  if (before === after) return false
  if (path.length === 0 || depth === maxComparedDepth) return !isEqualJson(before, after)
  const names = new Set([before, after].flatMap((one) => (isJsonObject(one) ? Object.keys(one) : [])))
  for (const name of names) {
    const taken = stepsTakenBy(name, path)
    if (taken > 0 && differsAt(ownField(before, name), ownField(after, name), path.slice(taken), depth + 1)) return true
  }
  if (!Array.isArray(before) && !Array.isArray(after)) return false
  return listsDifferAt(Array.isArray(before) ? before : [], Array.isArray(after) ? after : [], path, depth + 1)
}

function listsDifferAt(before: readonly unknown[], after: readonly unknown[], path: Path, depth: number): boolean {
  const [first = '', ...rest] = path
  if (typeof first === 'object' && 'name' in first) {
    // As in heartbeats, `name` also stands for the key of a list whose elements have no name.
    const by = first.by ?? keyOfLists(before, after)?.fields[0]
    const selected = (list: readonly unknown[]) =>
      list.filter((item) => isSelected(item, first) || (by !== undefined && isSelected(item, { ...first, by })))
    return listsDifferAt(selected(before), selected(after), [{ every: true }, ...rest], depth)
  }
  const { oldIndexes } = alignLists(before, after)
  if (typeof first !== 'object' && /^\d+$/.test(String(first))) {
    // An index means whatever is in that place, and also the element that a diff lists with that index.
    const at = Number(first)
    const olds = [before[at], ...(at < after.length ? [before[oldIndexes[at] ?? -1]] : [])]
    const isRemoved = !oldIndexes.includes(at) && differsAt(before[at], undefined, rest, depth)
    return isRemoved || olds.some((old) => differsAt(old, after[at], rest, depth))
  }
  const isReordered = hasNewOrder(oldIndexes)
  if (typeof first === 'object' && 'order' in first) return isReordered
  // A field name continues in every element, so `containers.image` is `containers[*].image`.
  const inner = typeof first === 'object' ? rest : path
  const isKept = new Set(oldIndexes)
  return (
    (isReordered && inner.length === 0) ||
    after.some((item, at) => differsAt(before[oldIndexes[at] ?? -1], item, inner, depth)) ||
    before.some((item, at) => !isKept.has(at) && differsAt(item, undefined, inner, depth))
  )
}
