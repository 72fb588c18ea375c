import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { recogniseValue } from '../decode/recogniseValue'
import { isPlaceholder } from './placeholder'
import { isSelector, type PathSegments } from './redactPaths'

/**
 * Admission webhooks insert elements into a Pod's lists, so an index can differ from that in its template. The API server
 * computes `managedFields` before admission, so they name the elements of the template, but not their order (ADR 0003).
 */

const injectedLists = new Set(['containers', 'initcontainers', 'env', 'volumes'])

const isIndex = (segment: string) => /^\d+$/.test(segment)
const canShift = (segment: string, at: number, path: PathSegments) =>
  isIndex(segment) && injectedLists.has(path[at - 1] ?? '')
const withAnyIndex = (path: PathSegments) => path.map((segment, at) => (canShift(segment, at, path) ? '*' : segment))

/** Returns the paths at which this Pod can have the field that its template has at `path`. */
export function pathsInPod(path: PathSegments, value: Uint8Array): PathSegments[] {
  if (!path.some(canShift)) return [path]
  const recognised = recogniseValue(value)
  const pod = recognised.encoding === 'kubernetes' ? recognised.object : {}
  const fieldSets = objectsAt(objectAt(pod, 'metadata'), 'managedFields').map((entry) => objectAt(entry, 'fieldsV1'))
  if (submittedKeys(below(below(fieldSets, 'f:spec'), 'f:containers')).size === 0) return [withAnyIndex(path)]
  return [path, ...pathsInObject(path, pod, fieldSets)]
}

function pathsInObject(path: PathSegments, object: JsonObject, fieldSets: JsonObject[]): PathSegments[] {
  const [segment = '', ...rest] = path
  const name = Object.keys(object).find((field) => field.toLowerCase() === segment)
  if (name === undefined || !path.some(canShift)) return [withAnyIndex(path)]
  const part = object[name]
  const inner = below(fieldSets, `f:${name}`)
  const withSegment = (tail: PathSegments) => [segment, ...tail]
  if (Array.isArray(part) && injectedLists.has(segment))
    return pathsInList(rest, part, inner, keepsOrder(object, name, fieldSets)).map(withSegment)
  return isJsonObject(part) ? pathsInObject(rest, part, inner).map(withSegment) : [withAnyIndex(path)]
}

/** Whether nothing suggests that the elements of this list have other positions than in the template. */
function keepsOrder(object: JsonObject, name: string, fieldSets: JsonObject[]): boolean {
  // The controller of a StatefulSet puts the volumes of its claims first, before it submits the Pod.
  if (name === 'volumes') return false
  // A mesh that adds an init container can also move a proxy that the template has declared.
  return (name === 'containers' ? [name, 'initContainers'] : [name]).every((listName) => {
    const list = object[listName]
    const submitted = submittedKeys(below(fieldSets, `f:${listName}`))
    return (
      !Array.isArray(list) || (list.length === submitted.size && list.every((item) => isSubmitted(item, submitted)))
    )
  })
}

const isSubmitted = (element: unknown, submitted: ReadonlySet<string>) =>
  !isJsonObject(element) || isPlaceholder(element.name) || submitted.has(keyOf(element))

function pathsInList(path: PathSegments, list: unknown[], fieldSets: JsonObject[], isExact: boolean): PathSegments[] {
  const [selector = '', ...rest] = isSelector(path[0] ?? '') ? path : ['*', ...path]
  const submitted = submittedKeys(fieldSets)
  function isSelected(element: JsonObject, index: number): boolean {
    if (isIndex(selector)) return isExact ? index === Number(selector) : isSubmitted(element, submitted)
    return selector === '*' || selector === `=${String(element.name).toLowerCase()}`
  }
  return list.flatMap((element, index) =>
    isJsonObject(element) && isSelected(element, index)
      ? pathsInObject(rest, element, below(fieldSets, keyOf(element))).map((tail) => [String(index), ...tail])
      : [],
  )
}

const below = (fieldSets: JsonObject[], key: string) => fieldSets.map((fieldSet) => objectAt(fieldSet, key))

/** Go escapes these characters in JSON. */
const keyOf = ({ name }: JsonObject) =>
  `k:${JSON.stringify({ name }).replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)}`

/** A manager that has only edited an element does not own its `.`. */
const submittedKeys = (fieldSets: JsonObject[]) =>
  new Set(fieldSets.flatMap((fieldSet) => Object.keys(fieldSet).filter((key) => '.' in objectAt(fieldSet, key))))
