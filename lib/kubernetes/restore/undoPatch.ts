import { isDeepStrictEqual } from 'node:util'
import { stringifyExactJson } from '../../core/json/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import { userMetadata } from './restorableObject'

/** Builds a JSON patch (RFC 6902) that undoes one change of an object and keeps the later ones. */

export interface PatchOperation {
  readonly op: 'test' | 'add' | 'remove' | 'replace'
  readonly path: string
  readonly value?: unknown
}

/** Finds the merge key of a list's elements. Null if they have none. */
type IdentityOf = (
  before: readonly unknown[],
  after: readonly unknown[],
) => { readonly name: string; of(item: unknown): string | null } | null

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
/** Elements without a merge key, such as the rules of a Role, are matched by their whole value. */
const byValue = { name: '', of: (item: unknown) => stringifyExactJson(item) }

const ownField = (fields: unknown, name: string) =>
  isJsonObject(fields) && Object.hasOwn(fields, name) ? fields[name] : undefined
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

/** `conflicts` has the paths of the fields that were changed again. The patch is incomplete if there are any. */
export function undoPatch({ before, after, live }: Versions<JsonObject>, identityOf: IdentityOf) {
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

  /** Matches elements by their merge key. Returns false if the list must be treated as one value. */
  function undoList(path: string, { before = [], after = [], live }: Versions): boolean {
    if (!Array.isArray(before) || !Array.isArray(after) || !Array.isArray(live)) return false
    const identity = identityOf(before, after) ?? byValue
    const [was, is, now] = [before.map(identity.of), after.map(identity.of), live.map(identity.of)]
    const keptOf = (ids: typeof was) => ids.filter((id) => was.includes(id) && is.includes(id))
    const hasDuplicates = [was, is, now].some((ids) => new Set(ids).size < ids.length)
    if (hasDuplicates || !isDeepStrictEqual(keptOf(was), keptOf(is))) return false
    // A value that has gone may have been edited again, and the place of a value can matter, as in `args`.
    if (identity === byValue && !isDeepStrictEqual(now.slice(0, is.length), is)) return false
    // A list that was removed and written again, such as a `command`, is a new value.
    if (identity === byValue && after.length === 0) return false
    for (const id of keptOf(was)) {
      const [old, edited, at] = [before[was.indexOf(id)], after[is.indexOf(id)], now.indexOf(id)]
      if (isDeepStrictEqual(old, edited)) continue
      if (at === -1) {
        conflicts.push(path)
        continue
      }
      // An index names another element if the list changes before the patch is applied.
      for (const name of identity.name.split(','))
        tests.push({ op: 'test', path: pointer(pointer(path, at), name), value: ownField(live[at], name) ?? null })
      undo(pointer(path, at), { before: old, after: edited, live: live[at] })
    }
    // Elements are removed from the end, so that the other indexes stay valid.
    const added = now.flatMap((id, at) => (is.includes(id) && !was.includes(id) ? at : [])).reverse()
    for (const at of added)
      undoValue(pointer(path, at), { before: undefined, after: after[is.indexOf(now[at] ?? null)], live: live[at] })
    let length = live.length - added.length
    for (const [at, id] of was.entries()) {
      if (is.includes(id) || isDeepStrictEqual(before[at], live[now.indexOf(id)])) continue
      if (now.includes(id)) conflicts.push(pointer(path, now.indexOf(id)))
      // A patch cannot test that a list lacks an element, so it tests the whole list.
      if (!tests.some((test) => test.path === path)) tests.push({ op: 'test', path, value: live })
      edits.push({ op: 'add', path: pointer(path, Math.min(at, length++)), value: before[at] })
    }
    return true
  }

  undo('', { before: userFields(before), after: userFields(after), live })
  return { operations: edits.length === 0 ? [] : [...tests, ...edits], conflicts }
}
