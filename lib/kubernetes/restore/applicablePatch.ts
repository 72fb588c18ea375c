import { isEqualJson, ownField } from '../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import { isIncomplete } from './obstacles'
import { isCustomResource, type PatchOperation, pointer } from './undoPatch'

/** Rewrites a patch where the recorded object differs from the one that the API server has (ADR 0078). */

/**
 * A redacted or undecoded part that the patch does not change is neither tested nor written. The patch tests the
 * version of the object instead. What it still cannot express is left for `obstacleOfPatch`.
 */
export function applicablePatch(operations: readonly PatchOperation[], live: JsonObject): PatchOperation[] {
  const { generation, resourceVersion } = metadataOf(live)
  const isBlind = ({ op, value }: PatchOperation) => op === 'test' && isIncomplete(value)
  const blind = operations.filter(isBlind)
  // Unlike the resource version, the generation stays the same after a write of the status.
  const version: PatchOperation =
    generation !== undefined && blind.every(({ path }) => /^\/spec(\/|$)/.test(path))
      ? { op: 'test', path: '/metadata/generation', value: generation }
      : { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion }
  const others = operations.flatMap((operation) => {
    const { op, path, value } = operation
    if (op === 'replace') return editsBetween(path, valueAt(live, path), value)
    if (isBlind(operation)) return []
    return op === 'test' && /^\/(spec|template)\b/.test(path) && !isCustomResource(live)
      ? withoutEmptyTimestamps(operation)
      : operation
  })
  return blind.length === 0 ? others : [version, ...others]
}

const valueAt = (object: JsonObject, path: string): unknown =>
  path
    .split('/')
    .slice(1)
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce<unknown>((part, name) => (Array.isArray(part) ? part[Number(name)] : ownField(part, name)), object)

/** Turns `from` into `to`, and leaves the incomplete parts that both have where they are. */
function editsBetween(path: string, from: unknown, to: unknown): PatchOperation[] {
  if (isEqualJson(from, to)) return []
  if (to === undefined) return [{ op: 'remove', path }]
  if (isIncomplete(to) && Array.isArray(from) && Array.isArray(to)) return editsOfList(path, from, to)
  if (isIncomplete(to) && isJsonObject(from) && isJsonObject(to)) {
    const names = Object.keys({ ...from, ...to })
    return names.flatMap((name) => editsBetween(pointer(path, name), ownField(from, name), ownField(to, name)))
  }
  return [{ op: from === undefined ? 'add' : 'replace', path, value: to }]
}

function editsOfList(path: string, from: readonly unknown[], to: readonly unknown[]): PatchOperation[] {
  const rest = [...from]
  const remove = (index: number, count: number) =>
    rest.splice(0, count).map((): PatchOperation => ({ op: 'remove', path: pointer(path, index) }))
  const edits = to.flatMap((element, index): PatchOperation[] => {
    const at = pointer(path, index)
    if (!isIncomplete(element) && !isEqualJson(element, rest[0])) return [{ op: 'add', path: at, value: element }]
    const skipped = rest.findIndex((other) => isEqualJson(other, element))
    return [...remove(index, Math.max(0, skipped)), ...editsBetween(at, rest.shift(), element)]
  })
  return [...edits, ...remove(to.length, rest.length)]
}

/** The places at which built-in kinds embed the metadata of another object. */
const embeddedMetadata = /(^\/spec|\/(template|jobTemplate|volumeClaimTemplate|volumeClaimTemplates\/\d+))\/metadata$/

/**
 * Before Kubernetes 1.34, embedded metadata has `creationTimestamp: null`, and a test of a value around it fails without
 * that field. Setting and removing it changes nothing, and gives every version the same form.
 */
function withoutEmptyTimestamps(test: PatchOperation): PatchOperation[] {
  const edits: PatchOperation[] = []
  function strip(path: string, part: unknown): unknown {
    if (Array.isArray(part)) return part.map((element, index) => strip(pointer(path, index), element))
    if (!isJsonObject(part)) return part
    const { creationTimestamp = null, ...others } = part
    if (!embeddedMetadata.test(path) || creationTimestamp !== null)
      return Object.fromEntries(Object.entries(part).map(([name, field]) => [name, strip(pointer(path, name), field)]))
    const timestamp = pointer(path, 'creationTimestamp')
    edits.push({ op: 'add', path: timestamp, value: '' }, { op: 'remove', path: timestamp })
    return others
  }
  const value = strip(test.path, test.value)
  return [...edits, { ...test, value }]
}
