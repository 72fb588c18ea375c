import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { recogniseValue } from '../decode/recogniseValue'
import { isPlaceholder } from './placeholder'
import { isSelector, type PathSegments } from './redactPaths'

/**
 * Controllers and admission webhooks insert and move elements in the lists of a pod spec, so an index can differ from that
 * in the template. The API server computes `managedFields` before admission, so they name the elements of the template, but
 * not their order. An index therefore covers all of those elements (ADR 0003).
 */

const namedLists = new Set(['containers', 'initcontainers', 'env', 'volumes'])

const isIndex = (segment: string) => /^\d+$/.test(segment)
const withAnyIndex = (path: PathSegments) => path.map((segment) => (isIndex(segment) ? '*' : segment))

export const hasIndex = (path: PathSegments): boolean => path.some(isIndex)

/** Returns the paths at which this object of `resource` can have the field that a template has at `path`. */
export function pathsInCopy(resource: string, path: PathSegments, value: Uint8Array): PathSegments[] {
  const isInPodContainer = resource === 'pods' && path[0] === 'spec' && path[1] === 'containers'
  const canShift = (resource === 'pods' || resource === 'jobs') && hasIndex(path)
  if (!canShift && !isInPodContainer) return [path]
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes') return [withAnyIndex(path)]
  const { object } = recognised
  const metadata = objectAt(object, 'metadata')
  if (resource === 'jobs' && !isCreatedByController(metadata)) return [path]
  const fieldSets = objectsAt(metadata, 'managedFields').map((entry) => objectAt(entry, 'fieldsV1'))
  return [
    path,
    ...(canShift ? pathsInObject(path, object, fieldSets) : []),
    ...(isInPodContainer ? pathsInNativeSidecars(path.slice(2), object, fieldSets) : []),
  ]
}

/** These remain after the CronJob was deleted with `--cascade=orphan`. */
const cronJobAnnotations = ['batch.kubernetes.io/cronjob-scheduled-timestamp', 'cronjob.kubernetes.io/instantiate']

/** Any other Job is the only record of its template. */
const isCreatedByController = (metadata: JsonObject) =>
  objectsAt(metadata, 'ownerReferences').length > 0 ||
  cronJobAnnotations.some((name) => name in objectAt(metadata, 'annotations'))

/** Istio moves a proxy that the template has declared from `containers` to `initContainers`. */
function pathsInNativeSidecars(path: PathSegments, pod: JsonObject, fieldSets: JsonObject[]): PathSegments[] {
  const [selector = '', ...rest] = withSelector(withAnyIndex(path))
  const submitted = submittedKeys(below(below(fieldSets, 'f:spec'), 'f:containers'))
  function isSelected(container: unknown): boolean {
    if (!isJsonObject(container)) return false
    if (submitted.size === 0 || isNameRedacted(container))
      return container.restartPolicy === 'Always' && (matches(selector, container) || isNameRedacted(container))
    return submitted.has(keyOf(container)) && matches(selector, container)
  }
  const { initContainers } = objectAt(pod, 'spec')
  return (Array.isArray(initContainers) ? initContainers : []).flatMap((container, index) =>
    isSelected(container) ? [['spec', 'initcontainers', String(index), ...rest]] : [],
  )
}

function pathsInObject(path: PathSegments, object: JsonObject, fieldSets: JsonObject[]): PathSegments[] {
  const [segment = '', ...rest] = path
  const name = Object.keys(object).find((field) => field.toLowerCase() === segment)
  const isUntracked = 'containers' in object && submittedKeys(below(fieldSets, 'f:containers')).size === 0
  if (name === undefined || isUntracked || !hasIndex(path)) return [withAnyIndex(path)]
  const part = object[name]
  const inner = below(fieldSets, `f:${name}`)
  const withSegment = (tail: PathSegments) => [segment, ...tail]
  if (Array.isArray(part) && namedLists.has(segment) && hasAllSubmitted(part, inner))
    return pathsInList(rest, part, inner).map(withSegment)
  return isJsonObject(part) ? pathsInObject(rest, part, inner).map(withSegment) : [withAnyIndex(path)]
}

/** A submitted element that is missing may have been renamed, and can then be any element. */
function hasAllSubmitted(list: unknown[], fieldSets: JsonObject[]): boolean {
  const present = new Set(list.filter(isJsonObject).map(keyOf))
  const missing = [...submittedKeys(fieldSets)].filter((key) => !present.has(key))
  return missing.length <= list.filter(isNameRedacted).length
}

const isNameRedacted = (element: unknown) => isPlaceholder(isJsonObject(element) ? element.name : element)

function pathsInList(path: PathSegments, list: unknown[], fieldSets: JsonObject[]): PathSegments[] {
  const [selector = '', ...rest] = withSelector(path)
  const submitted = submittedKeys(fieldSets)
  function isSelected(element: JsonObject): boolean {
    if (isIndex(selector)) return submitted.has(keyOf(element))
    return matches(selector, element)
  }
  function pathsInElement(element: unknown): PathSegments[] {
    if (!isJsonObject(element)) return []
    if (isNameRedacted(element) && (isIndex(selector) || selector === '*')) return [withAnyIndex(rest)]
    return isSelected(element) ? pathsInObject(rest, element, below(fieldSets, keyOf(element))) : []
  }
  return list.flatMap((element, index) => pathsInElement(element).map((tail) => [String(index), ...tail]))
}

const withSelector = (path: PathSegments) => (isSelector(path[0] ?? '') ? path : ['*', ...path])
const matches = (selector: string, { name }: JsonObject) =>
  selector === '*' || selector === `=${String(name).toLowerCase()}`

const below = (fieldSets: JsonObject[], key: string) => fieldSets.map((fieldSet) => objectAt(fieldSet, key))

/** Go escapes these characters in JSON. */
const keyOf = ({ name }: JsonObject) =>
  `k:${JSON.stringify({ name }).replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)}`

/** A manager that has only edited an element does not own its `.`. A name that occurs twice has no fields. */
const isSubmitted = (fields: JsonObject) => '.' in fields || Object.keys(fields).length === 0

const submittedKeys = (fieldSets: JsonObject[]) =>
  new Set(
    fieldSets.flatMap((fieldSet) =>
      Object.keys(fieldSet).filter((key) => key.startsWith('k:') && isSubmitted(objectAt(fieldSet, key))),
    ),
  )
