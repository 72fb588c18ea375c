import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { parseContainer } from '../decode/recogniseValue'
import { isPlaceholder, placeholderOf } from './placeholder'

/**
 * The API server computes `managedFields` before admission, so they name the list elements that a controller has submitted,
 * but not their order.
 */

export const fieldSetsOf = (object: JsonObject): JsonObject[] =>
  objectsAt(objectAt(object, 'metadata'), 'managedFields').map((entry) => objectAt(entry, 'fieldsV1'))

export const below = (fieldSets: JsonObject[], key: string): JsonObject[] =>
  fieldSets.map((fieldSet) => objectAt(fieldSet, key))

/** Go escapes these characters in JSON. */
export const keyOf = ({ name }: JsonObject): string =>
  `k:${JSON.stringify({ name }).replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)}`

/** A manager that has only edited an element does not own its `.`. A name that occurs twice has no fields. */
const isSubmitted = (fields: JsonObject) => '.' in fields || Object.keys(fields).length === 0

export const submittedKeys = (fieldSets: JsonObject[]): Set<string> =>
  new Set(
    fieldSets.flatMap((fieldSet) =>
      Object.keys(fieldSet).filter((key) => key.startsWith('k:') && isSubmitted(objectAt(fieldSet, key))),
    ),
  )

/** A submitted element that is missing may have been renamed, and can then be any element. */
export function hasAllSubmitted(list: unknown[], fieldSets: JsonObject[]): boolean {
  const present = new Set(list.filter(isJsonObject).map(keyOf))
  const missing = [...submittedKeys(fieldSets)].filter((key) => !present.has(key))
  return missing.length <= list.filter(isPlaceholder).length
}

/** Returns the field sets of both container lists of a pod spec, or null if they do not identify its containers. */
export function containerFieldSets(podSpec: JsonObject, fieldSets: JsonObject[]): JsonObject[] | null {
  const ofContainers = below(fieldSets, 'f:containers')
  const ofBothLists = [...ofContainers, ...below(fieldSets, 'f:initContainers')]
  const containers = [podSpec.containers, podSpec.initContainers].flat()
  const isListRedacted = isPlaceholder(podSpec.containers) || isPlaceholder(podSpec.initContainers)
  const isIdentified =
    submittedKeys(ofContainers).size > 0 && (isListRedacted || hasAllSubmitted(containers, ofBothLists))
  return isIdentified ? ofBothLists : null
}

/**
 * Returns a copy whose submitted elements have their names again, if a rule has redacted them. Their fingerprints identify
 * them. The copy is only for finding paths, and must not be stored.
 */
export function withSubmittedNames(object: JsonObject, fingerprintKey: Uint8Array): JsonObject {
  if (!hasRedactedName(object.spec)) return object
  const names = new Map<unknown, string>(
    namesIn(fieldSetsOf(object)).map((name) => [placeholderOf(name, fingerprintKey), name]),
  )
  function withNames(part: unknown): unknown {
    if (Array.isArray(part)) return part.map(withNames)
    if (!isJsonObject(part)) return part
    const copy = Object.fromEntries(Object.entries(part).map(([field, value]) => [field, withNames(value)]))
    return names.has(part.name) ? { ...copy, name: names.get(part.name) } : copy
  }
  return { ...object, spec: withNames(object.spec) }
}

function hasRedactedName(part: unknown): boolean {
  if (typeof part !== 'object' || part === null) return false
  return ('name' in part && isPlaceholder(part.name)) || Object.values(part).some(hasRedactedName)
}

function namesIn(fieldSets: JsonObject[]): string[] {
  return fieldSets.flatMap((fieldSet) =>
    Object.keys(fieldSet).flatMap((key) => {
      const element = key.startsWith('k:') ? parseContainer(key.slice(2)) : null
      const inner = namesIn(below([fieldSet], key))
      return isJsonObject(element) && typeof element.name === 'string' ? [element.name, ...inner] : inner
    }),
  )
}
