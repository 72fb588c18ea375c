import { hasNewOrder } from '../../core/json/alignLists'
import { isEqualJson, maxComparedDepth, ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import { isBuiltIn } from '../decode/storagePrefix'
import {
  type ElementKey,
  idOfElement,
  isOpenMap,
  isSingleValue,
  keyOfElements,
  mayBeUnion,
  type Place,
  placeOfField,
  placesOfElements,
  rootPlace,
} from './mergeRules'
import { userMetadata } from './restorableObject'

/** Builds a JSON patch (RFC 6902) that undoes one change of an object and keeps the later ones (ADR 0078). */

export interface PatchOperation {
  readonly op: 'test' | 'add' | 'remove' | 'replace'
  readonly path: string
  readonly value?: unknown
}

export interface Versions<T = unknown> {
  readonly before: T
  readonly after: T
  readonly live: T
}

/** The API server rejects a longer patch. */
export const maxPatchOperations = 10_000
/** A list or a map that needs more operations is replaced as a whole. */
const maxOperationsPerField = 1_000
/** These have fields that the server maintains, so they are never replaced as a whole. */
const serverPaths = ['', '/metadata']
/** Others add entries to these maps at any time, and the API server drops them when they are empty. */
const sharedMaps = ['/metadata/labels', '/metadata/annotations']
/** Optional fields of which a structure can have only one. */
const alternatives = [
  ['value', 'valueFrom'],
  ['minAvailable', 'maxUnavailable'],
  ['httpGet', 'tcpSocket', 'exec', 'grpc'],
]

export const pointer = (path: string, name: string | number) =>
  `${path}/${String(name).replaceAll('~', '~0').replaceAll('/', '~1')}`

function userFields({ status: _status, ...object }: JsonObject): JsonObject {
  const { labels, annotations, finalizers } = userMetadata(metadataOf(object))
  return { ...object, metadata: { labels, annotations, finalizers } }
}

const mapVersions = <From, To>({ before, after, live }: Versions<From>, convert: (version: From) => To) => ({
  before: convert(before),
  after: convert(after),
  live: convert(live),
})

/** The fields of a structure by name, or the elements of a list by ID. */
type Members = ReadonlyMap<string, unknown>

const onlyIn = (members: Members, ...others: Members[]) =>
  [...members.keys()].filter((name) => others.every((other) => !other.has(name)))

/** Whether a later edit has put another member in the place of one that the change removed. */
function isDisplaced({ before, after, live }: Versions<Members>): boolean {
  const removed = onlyIn(before, after, live)
  const newer = onlyIn(live, before, after)
  if (removed.length === 0 || newer.length === 0) return false
  const isReplacedAgain =
    onlyIn(after, before, live).length > 0 && removed.some((name) => isJsonObject(before.get(name)))
  return (
    isReplacedAgain ||
    alternatives.some((names) => [removed, newer].every((some) => some.some((name) => names.includes(name))))
  )
}

function isReordered(from: Members, to: Members): boolean {
  const indexes = new Map([...from.keys()].map((id, index) => [id, index]))
  return hasNewOrder([...to.keys()].map((id) => indexes.get(id) ?? -1))
}

/** Puts each returning element after its former predecessor. One without a predecessor goes before its successor. */
function withReturning(kept: readonly string[], before: Members, returning: ReadonlySet<string>): string[] {
  const keptIds = new Set(kept)
  const leading: string[] = []
  const followers = new Map<string, string[]>()
  let run = leading
  for (const id of before.keys()) {
    if (returning.has(id)) run.push(id)
    else if (keptIds.has(id)) {
      run = []
      followers.set(id, run)
    }
  }
  const [first] = followers.keys()
  if (first === undefined) return [...leading, ...kept]
  return kept.flatMap((id) => [...(id === first ? leading : []), id, ...(followers.get(id) ?? [])])
}

function hasRepeatedName(elements: readonly unknown[]): boolean {
  const names = elements.flatMap((element) => ownField(element, 'name') ?? [])
  return new Set(names).size < names.length
}

/** Each method takes the versions of one part, adds the operations that undo it, and returns its patched value. */
class Undo {
  readonly tests: PatchOperation[] = []
  readonly edits: PatchOperation[] = []
  readonly conflicts = new Set<string>()

  constructor(private readonly isCustomResource: boolean) {}

  part(path: string, place: Place, versions: Versions, depth: number): unknown {
    const { before, after, live } = versions
    if (isEqualJson(before, after) || isEqualJson(before, live)) return live
    const testCount = this.tests.length
    const editCount = this.edits.length
    const merged = depth < maxComparedDepth ? this.#merge(path, place, versions, depth + 1) : null
    if (merged === null) return this.#value(path, versions)
    if (serverPaths.includes(path)) return merged.value
    const hasEdits = merged.isWhole || this.edits.length > editCount
    // A structure that the change added is removed as a whole, because an empty one can be invalid.
    const isEmptied = before === undefined && Object.keys(merged.value).length === 0 && !sharedMaps.includes(path)
    const isLong = this.tests.length - testCount + this.edits.length - editCount > maxOperationsPerField
    if (hasEdits && !merged.isWhole && !isEmptied && !isLong && live !== undefined) return merged.value
    this.tests.length = testCount
    this.edits.length = editCount
    return hasEdits ? this.#write(path, live, isEmptied ? undefined : merged.value) : live
  }

  #value(path: string, { before, after, live }: Versions): unknown {
    if (isEqualJson(after, live)) return this.#write(path, live, before)
    this.conflicts.add(path || '/')
    return live
  }

  #write(path: string, live: unknown, value: unknown): unknown {
    // The API server accepts a test for null if the field is absent.
    this.tests.push({ op: 'test', path, value: live ?? null })
    if (value === undefined) this.edits.push({ op: 'remove', path })
    else this.edits.push({ op: live === undefined ? 'add' : 'replace', path, value })
    return value
  }

  /** Returns null, before it adds any operation, if the part is one value. `isWhole` asks for one replacement. */
  #merge(path: string, place: Place, versions: Versions, depth: number): { value: object; isWhole?: boolean } | null {
    const present = Object.values(versions).filter((version) => version !== undefined)
    if (present.every(Array.isArray)) {
      const key = keyOfElements(place, present)
      const lists = mapVersions(versions, (list) => (Array.isArray(list) ? list : []))
      return key && this.#list(path, place, key, lists, depth)
    }
    if (!present.every(isJsonObject) || isSingleValue(place, present)) return null
    const fields = mapVersions(
      versions,
      (object): Members => new Map(Object.entries(object ?? {}).filter(([, field]) => field !== undefined)),
    )
    // Merging into a structure that someone has since rebuilt would give a value that never existed.
    if (!isOpenMap(place) && (present.length < 3 || isDisplaced(fields))) return null
    const testCount = this.tests.length
    const patched = new Map(fields.live)
    for (const name of new Set([...fields.before.keys(), ...fields.after.keys()])) {
      const field = mapVersions(fields, (members) => members.get(name))
      const value = this.part(pointer(path, name), placeOfField(place, name), field, depth)
      if (value === undefined) patched.delete(name)
      else patched.set(name, value)
    }
    const returning = onlyIn(patched, fields.live)
    const newer = onlyIn(patched, fields.before).filter((name) => path !== '' || name !== 'status')
    if (this.isCustomResource && returning.length > 0 && mayBeUnion(place, [...returning, ...newer])) {
      // No version had both fields, so they can be alternatives.
      if (newer.length > 0) this.conflicts.add(path || '/')
      // An alternative can also be set before the patch is applied. Only a test of the whole structure shows that.
      if (path !== '') this.tests.splice(testCount, this.tests.length, { op: 'test', path, value: versions.live })
    }
    return { value: Object.fromEntries(patched) }
  }

  #list(path: string, place: Place, key: ElementKey, lists: Versions<readonly unknown[]>, depth: number) {
    const elements = mapVersions(
      lists,
      (list): Members => new Map(list.map((element) => [idOfElement(element, key) ?? '', element])),
    )
    const { before, after, live } = elements
    if (!key.isIdentity && isDisplaced(elements)) return null
    const returning = new Set(onlyIn(before, after, live))
    const isMoved = isReordered(before, live)
    const isMoveUndone = isMoved && isReordered(before, after)
    // The order can matter, as for init containers, and two changes of it have no common result.
    if (isMoveUndone ? !isEqualJson([...after.keys()], [...live.keys()]) : isMoved && returning.size > 0) return null
    for (const [id, element] of before)
      if (after.has(id) && !live.has(id) && !isEqualJson(element, after.get(id))) this.conflicts.add(path)

    const testCount = this.tests.length
    const placeOf = placesOfElements(place, key)
    const patched = new Map<string, unknown>()
    // Elements are visited from the end, so that a removal leaves the other indexes valid.
    for (const [index, id] of [...[...live.keys()].entries()].reverse()) {
      const element = mapVersions(elements, (members) => members.get(id))
      const editCount = this.edits.length
      const value = this.part(pointer(path, index), placeOf(id), element, depth)
      if (value === undefined) continue
      patched.set(id, value)
      // An index names another element if the list changes before the patch is applied.
      for (const name of this.edits.length > editCount ? key.fields : [])
        this.tests.push({ op: 'test', path: pointer(pointer(path, index), name), value: ownField(value, name) ?? null })
    }
    const ids = isMoveUndone ? [...before.keys()] : withReturning([...patched.keys()].reverse(), before, returning)
    const value = ids.map((id) => (returning.has(id) ? before : patched).get(id))
    // The name of a port must be unique too.
    if (place.name === 'ports' && hasRepeatedName(value) && !Object.values(lists).some(hasRepeatedName))
      this.conflicts.add(path)
    if (returning.size > 0) {
      // A patch cannot test that a list lacks an element, so it tests the whole list.
      this.tests.length = testCount
      this.tests.push({ op: 'test', path, value: lists.live })
    }
    for (const [index, id] of ids.entries())
      if (returning.has(id)) this.edits.push({ op: 'add', path: pointer(path, index), value: value[index] })
    return { value, isWhole: isMoveUndone }
  }
}

export function isCustomResource({ apiVersion }: JsonObject): boolean {
  const [, group = ''] = String(apiVersion).split('/').reverse()
  return !isBuiltIn(group)
}

/**
 * `conflicts` has the paths of the fields that were changed again. There are no operations if there are any. `patched` is
 * what the API server makes of the operations.
 */
export function undoPatch({ before, after, live }: Versions<JsonObject>) {
  const undo = new Undo(isCustomResource(live))
  const versions = { before: userFields(before), after: userFields(after), live }
  const merged = undo.part('', rootPlace([before, after, live]), versions, 0)
  const conflicts = [...undo.conflicts]
  if (conflicts.length > 0 || !isJsonObject(merged)) return { operations: [], conflicts, patched: live }
  const metadata = Object.entries(metadataOf(merged)).filter(([, field]) => !isEqualJson(field, {}))
  const patched: JsonObject = { ...merged, metadata: Object.fromEntries(metadata) }
  return { operations: [...undo.tests, ...undo.edits], conflicts, patched }
}
