import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { parseContainer } from '../decode/recogniseValue'
import { isPlaceholder, placeholderOf, redactedLength } from './placeholder'

/**
 * The API server computes `managedFields` before admission, so they name the list elements that a controller has submitted,
 * but not their order.
 */

export const fieldSetsOf = (object: JsonObject, operation?: 'Update'): JsonObject[] =>
  objectsAt(objectAt(object, 'metadata'), 'managedFields')
    .filter((entry) => operation === undefined || entry.operation === operation)
    .map((entry) => objectAt(entry, 'fieldsV1'))

export const below = (fieldSets: JsonObject[], key: string): JsonObject[] =>
  fieldSets.map((fieldSet) => objectAt(fieldSet, key))

/** Go escapes these characters in JSON. */
const keyOf = ({ name }: JsonObject): string =>
  `k:${JSON.stringify({ name }).replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)}`

/** A manager that has only edited an element does not own its `.`. A name that occurs twice has no fields. */
export const isSubmitted = (fields: JsonObject): boolean => '.' in fields || Object.keys(fields).length === 0

export const submittedKeys = (fieldSets: JsonObject[]): Set<string> =>
  new Set(
    fieldSets.flatMap((fieldSet) =>
      Object.keys(fieldSet).filter((key) => key.startsWith('k:') && isSubmitted(objectAt(fieldSet, key))),
    ),
  )

function missingKeys(list: unknown[], fieldSets: JsonObject[]): string[] {
  const present = new Set(list.filter(isJsonObject).map(keyOf))
  return [...submittedKeys(fieldSets)].filter((key) => !present.has(key))
}

/** A name that was redacted with another fingerprint key can be any missing name of its length. */
function possibleKeys(element: JsonObject, list: unknown[], fieldSets: JsonObject[]): string[] {
  const length = redactedLength(element.name)
  if (length === null) return [keyOf(element)]
  return missingKeys(list, fieldSets).filter((key) => Buffer.byteLength(nameInKey(key) ?? '') === length)
}

/** Returns the fields that each manager owns in this element of `list`. An injected element has none. */
export const fieldSetsOfElement = (element: JsonObject, list: unknown[], fieldSets: JsonObject[]): JsonObject[] =>
  possibleKeys(element, list, fieldSets).flatMap((key) => fieldSets.map((owned) => owned[key]).filter(isJsonObject))

/** A submitted element that is missing may have been renamed, and can then be any element. */
export function hasAllSubmitted(list: unknown[], fieldSets: JsonObject[]): boolean {
  const unidentified = list.filter(isJsonObject).filter(({ name }) => isPlaceholder(name))
  const possible = new Set(unidentified.flatMap((element) => possibleKeys(element, list, fieldSets)))
  const missing = missingKeys(list, fieldSets).filter((key) => !possible.has(key))
  return missing.length <= list.filter(isPlaceholder).length
}

export const containersOf = (podSpec: JsonObject): unknown[] => [podSpec.containers, podSpec.initContainers].flat()

/** Returns the field sets of both container lists of a pod spec, or null if they do not identify its containers. */
export function containerFieldSets(podSpec: JsonObject, fieldSets: JsonObject[]): JsonObject[] | null {
  const ofContainers = below(fieldSets, 'f:containers')
  const ofBothLists = [...ofContainers, ...below(fieldSets, 'f:initContainers')]
  const isListRedacted = isPlaceholder(podSpec.containers) || isPlaceholder(podSpec.initContainers)
  const isIdentified =
    submittedKeys(ofContainers).size > 0 && (isListRedacted || hasAllSubmitted(containersOf(podSpec), ofBothLists))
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
      const name = nameInKey(key)
      const inner = namesIn(below([fieldSet], key))
      return name === null ? inner : [name, ...inner]
    }),
  )
}

function nameInKey(key: string): string | null {
  const element = key.startsWith('k:') ? parseContainer(key.slice(2)) : null
  return isJsonObject(element) && typeof element.name === 'string' ? element.name : null
}
