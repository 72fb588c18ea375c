import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'
import type { TemplateCopy } from './copyOrigin'
import { pathsOfMovedCommands } from './movedCommands'
import { isPlaceholder } from './placeholder'
import { type PathSegments, selectsElement, withSelector } from './redactPaths'
import {
  below,
  containerFieldSets,
  containersOf,
  fieldSetsOf,
  fieldSetsOfElement,
  hasAllSubmitted,
  isSubmitted,
  submittedKeys,
} from './submittedElements'

/**
 * Controllers and admission webhooks insert and move elements in the lists of a pod spec, so an index can differ from that
 * in the template. An index therefore covers all elements that were submitted (ADR 0003).
 */

const namedLists = new Set(['containers', 'initcontainers', 'env', 'volumes'])

const isIndex = (segment: string) => /^\d+$/.test(segment)
const withAnyIndex = (path: PathSegments) => path.map((segment) => (isIndex(segment) ? '*' : segment))

export const hasIndex = (path: PathSegments): boolean => path.some(isIndex)

/** Returns the further paths at which `copy` can have the field that an exact copy has at `path`. */
export function pathsInCopy(path: PathSegments, copy: TemplateCopy): PathSegments[] {
  const { resource, origin, object } = copy
  const fieldSets = fieldSetsOf(object)
  const isInPodContainer = resource === 'pods' && path[0] === 'spec' && path[1] === 'containers'
  const isExact = origin === 'unrelated' && hasIndex(path)
  const shifted = [
    ...(!isExact && hasIndex(path) ? pathsInObject(path, object, fieldSets) : []),
    ...(!isExact && isInPodContainer ? pathsInNativeSidecars(path.slice(2), object, fieldSets) : []),
  ]
  return [...shifted, ...[path, ...shifted].flatMap((source) => pathsOfMovedCommands(source, copy))]
}

/** Istio moves a proxy that the template has declared from `containers` to `initContainers`. */
function pathsInNativeSidecars(path: PathSegments, pod: JsonObject, fieldSets: JsonObject[]): PathSegments[] {
  const podSpec = objectAt(pod, 'spec')
  if (!Array.isArray(podSpec.initContainers)) return []
  const [selector = '', ...rest] = withSelector(withAnyIndex(path))
  const specFieldSets = below(fieldSets, 'f:spec')
  const isUntracked = containerFieldSets(podSpec, specFieldSets) === null
  function isSelected(container: JsonObject, index: number): boolean {
    const owned = fieldSetsOfElement(container, containersOf(podSpec), below(specFieldSets, 'f:containers'))
    const mayBeMoved = owned.some(isSubmitted) || (isUntracked && container.restartPolicy === 'Always')
    return mayBeMoved && (selectsElement(selector, container, index) || isPlaceholder(container.name))
  }
  return podSpec.initContainers.flatMap((container, index) =>
    isJsonObject(container) && isSelected(container, index) ? [['spec', 'initcontainers', String(index), ...rest]] : [],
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

function pathsInList(path: PathSegments, list: unknown[], fieldSets: JsonObject[]): PathSegments[] {
  const [selector = '', ...rest] = withSelector(path)
  return list.flatMap((element, index) => {
    if (!isJsonObject(element)) return []
    const owned = fieldSetsOfElement(element, list, fieldSets)
    const isSelected = isIndex(selector) ? owned.some(isSubmitted) : selectsElement(selector, element, index)
    const tails = isSelected ? pathsInObject(rest, element, owned) : []
    return tails.map((tail) => [String(index), ...tail])
  })
}
