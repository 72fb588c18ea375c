import { isDeepStrictEqual } from 'node:util'
import { alignLists, hasNewOrder } from '../../core/json/alignLists'
import { labelOf, valueOfKey } from '../../core/json/elementNames'
import { ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import { userMetadata } from './restorableObject'

/** Builds a JSON patch (RFC 6902) that undoes one change of an object and keeps the later ones. */

export interface PatchOperation {
  readonly op: 'test' | 'add' | 'remove' | 'replace'
  readonly path: string
  readonly value?: unknown
}

interface Versions<T = unknown> {
  readonly before: T
  readonly after: T
  readonly live: T
}

/** The entries of these maps are independent of each other. */
const openMaps = /\/(labels|annotations|data|binaryData|nodeSelector|limits|requests)$/
/** Others add entries to these maps at any time, and the API server drops them when they are empty. */
const sharedMaps = /^\/metadata\/(labels|annotations)$/
/** Optional fields of which a structure can have only one. */
const alternatives = [
  ['value', 'valueFrom'],
  ['minAvailable', 'maxUnavailable'],
  ['subPath', 'subPathExpr'],
]

const pointer = (path: string, name: string | number) =>
  `${path}/${String(name).replaceAll('~', '~0').replaceAll('/', '~1')}`

function userFields({ status: _status, ...object }: JsonObject): JsonObject {
  const { labels, annotations, finalizers } = userMetadata(metadataOf(object))
  return { ...object, metadata: { labels, annotations, finalizers } }
}

/** Whether a later edit has put another field in the place of one that the change removed, such as a probe's handler. */
function isDisplaced({ before, after, live }: Versions): boolean {
  const onlyIn = (one: unknown, ...others: unknown[]) =>
    Object.keys(one ?? {}).filter(
      (name) => ownField(one, name) !== undefined && others.every((other) => ownField(other, name) === undefined),
    )
  const [removed, newer] = [onlyIn(before, after, live), onlyIn(live, before, after)]
  if (removed.length === 0 || newer.length === 0) return false
  const isReplacedAgain = onlyIn(after, before, live).length > 0
  return (
    isReplacedAgain ||
    alternatives.some((names) => [removed, newer].every((some) => some.some((name) => names.includes(name))))
  )
}

/** Whether single elements of a list without a key can be undone. `liveIds` are their indexes in `after`, or -1. */
function mayMergeWithoutKey(after: readonly unknown[], live: readonly unknown[], liveIds: readonly number[]): boolean {
  // A list that was removed and written again, such as a `command`, is a new value.
  if (after.length === 0) return false
  // The place of a scalar can matter, as in `args`.
  if (!after.every(isJsonObject)) return isDeepStrictEqual(live.slice(0, after.length), after)
  // An element that has gone may have been edited beyond recognition.
  return !liveIds.includes(-1) || after.every((_item, id) => liveIds.includes(id))
}

/** `conflicts` has the paths of the fields that were changed again. The patch is incomplete if there are any. */
export function undoPatch({ before, after, live }: Versions<JsonObject>) {
  const tests: PatchOperation[] = []
  const edits: PatchOperation[] = []
  const conflicts: string[] = []

  function undo(path: string, versions: Versions): void {
    const { before, after, live } = versions
    if (isDeepStrictEqual(before, after) || isDeepStrictEqual(before, live)) return
    // A structure that the change added is removed as a whole, because an empty one can be invalid.
    const isAdded = before === undefined && isDeepStrictEqual(after, live) && !sharedMaps.test(path)
    const isMap = [before, after].every((one) => one === undefined || isJsonObject(one)) && isJsonObject(live)
    // Merging into a structure that someone has since rebuilt would give a value that never existed.
    const isRebuilt =
      isMap && !openMaps.test(path) && (before === undefined || after === undefined || isDisplaced(versions))
    if (isAdded || isRebuilt) undoValue(path, versions)
    else if (isMap) {
      for (const name of new Set([before, after].flatMap((one) => Object.keys(one ?? {})))) {
        const fields = { before: ownField(before, name), after: ownField(after, name), live: ownField(live, name) }
        undo(pointer(path, name), fields)
      }
    } else if (!undoList(path, versions)) undoValue(path, versions)
  }

  function undoValue(path: string, { before, after, live }: Versions): void {
    if (!isDeepStrictEqual(after, live)) return void conflicts.push(path || '/')
    // The API server accepts a test for null if the field is absent.
    tests.push({ op: 'test', path, value: after ?? null })
    if (before === undefined) edits.push({ op: 'remove', path })
    else edits.push({ op: after === undefined ? 'add' : 'replace', path, value: before })
  }

  /** Returns false if the list must be treated as one value. An element's ID is its index in `after`. */
  function undoList(path: string, { before = [], after = [], live }: Versions): boolean {
    if (!Array.isArray(before) || !Array.isArray(after) || !Array.isArray(live)) return false
    const { key, ...aligned } = alignLists(before, after)
    const liveIds = alignLists(after, live).oldIndexes
    const nameOf = (item: unknown) => (key === null ? labelOf(item) : valueOfKey(item, key.fields))
    /** Finds an old element that a later edit has added again. */
    const findAgain = (old: unknown) =>
      live.findIndex(
        (item, at) => liveIds[at] === -1 && (isDeepStrictEqual(item, old) || (nameOf(item) ?? 0) === nameOf(old)),
      )
    // If the old version of an element is back beside the new one, the new one is an addition.
    const oldIndexes = aligned.oldIndexes.map((old, id) =>
      old === -1 || isDeepStrictEqual(before[old], after[id]) || findAgain(before[old]) === -1 ? old : -1,
    )
    if (hasNewOrder(oldIndexes)) return false
    if (key === null && !mayMergeWithoutKey(after, live, liveIds)) return false
    // A patch cannot test that a list lacks an element, so it tests the whole list.
    const testList = () => tests.some((test) => test.path === path) || tests.push({ op: 'test', path, value: live })
    for (const [id, old] of oldIndexes.entries()) {
      if (old === -1 || isDeepStrictEqual(before[old], after[id])) continue
      const at = liveIds.indexOf(id)
      const versions = { before: before[old], after: after[id], live: live[at] }
      if (at === -1) conflicts.push(path)
      // The fields of such an element work together. Merging two edits of a Role's rule could grant something new.
      else if (key === null) isDeepStrictEqual(before[old], live[at]) || undoValue(pointer(path, at), versions)
      else {
        // An index names another element if the list changes before the patch is applied.
        for (const name of key.fields)
          tests.push({ op: 'test', path: pointer(pointer(path, at), name), value: ownField(live[at], name) ?? null })
        undo(pointer(path, at), versions)
      }
    }
    // Elements are removed from the end, so that the other indexes stay valid.
    const isAdded = (id: number) => oldIndexes[id] === -1
    for (const [at, id] of [...liveIds.entries()].reverse())
      if (isAdded(id)) undoValue(pointer(path, at), { before: undefined, after: after[id], live: live[at] })
    /** The old index of each element of the patched list, or -1. */
    const patched = liveIds.flatMap((id) => (isAdded(id) ? [] : (oldIndexes[id] ?? -1)))
    for (const [old, value] of before.entries()) {
      if (oldIndexes.includes(old)) continue
      const again = findAgain(value)
      if (again !== -1) {
        if (!isDeepStrictEqual(value, live[again])) conflicts.push(pointer(path, again))
        continue
      }
      const at = patched.findLastIndex((one) => one !== -1 && one < old) + 1
      patched.splice(at, 0, old)
      testList()
      edits.push({ op: 'add', path: pointer(path, at), value })
    }
    return true
  }

  undo('', { before: userFields(before), after: userFields(after), live })
  return { operations: edits.length === 0 ? [] : [...tests, ...edits], conflicts }
}
