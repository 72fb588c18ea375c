import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { pathsOfMovedCommands } from './movedCommands'
import { isPlaceholder } from './placeholder'
import { type PathSegments, selectsElement, withSelector } from './redactPaths'
import { below, containerFieldSets, fieldSetsOf, hasAllSubmitted, keyOf, submittedKeys } from './submittedElements'

/**
 * Controllers and admission webhooks insert and move elements in the lists of a pod spec, so an index can differ from that
 * in the template. An index therefore covers all elements that were submitted (ADR 0003).
 */

const namedLists = new Set(['containers', 'initcontainers', 'env', 'volumes'])

const isIndex = (segment: string) => /^\d+$/.test(segment)
const withAnyIndex = (path: PathSegments) => path.map((segment) => (isIndex(segment) ? '*' : segment))

export const hasIndex = (path: PathSegments): boolean => path.some(isIndex)

/** Returns the further paths at which this object of `resource` can have the field that an exact copy has at `path`. */
export function pathsInCopy(resource: 'pods' | 'jobs', path: PathSegments, object: JsonObject): PathSegments[] {
  const metadata = objectAt(object, 'metadata')
  const isPod = resource === 'pods'
  const hasTemplate = isPod ? isPodFromTemplate(metadata) : isCreatedByController(metadata)
  if (!isPod && !hasTemplate) return []
  const fieldSets = fieldSetsOf(object)
  const isInPodContainer = isPod && path[0] === 'spec' && path[1] === 'containers'
  const shifted = [
    ...(hasIndex(path) ? pathsInObject(path, object, fieldSets) : []),
    ...(isInPodContainer ? pathsInNativeSidecars(path.slice(2), object, fieldSets) : []),
  ]
  if (!hasTemplate) return shifted
  const podSpecPath = isPod ? ['spec'] : ['spec', 'template', 'spec']
  return [...shifted, ...[path, ...shifted].flatMap((source) => pathsOfMovedCommands(source, object, podSpecPath))]
}

/** These remain after the CronJob was deleted with `--cascade=orphan`. */
const cronJobAnnotations = ['batch.kubernetes.io/cronjob-scheduled-timestamp', 'cronjob.kubernetes.io/instantiate']

/** Any other Job is the only record of its template. */
const isCreatedByController = (metadata: JsonObject) =>
  [metadata.ownerReferences ?? []].flat().length > 0 ||
  cronJobAnnotations.some((name) => name in objectAt(metadata, 'annotations'))

/** These labels and the field manager remain after a Pod was orphaned. */
const controllerLabels = ['pod-template-hash', 'controller-revision-hash', 'job-name']

/** A Node owns its static Pods, but has no template for them. */
function isPodFromTemplate(metadata: JsonObject): boolean {
  return (
    objectsAt(metadata, 'ownerReferences').some(({ kind }) => kind !== 'Node' && !isPlaceholder(kind)) ||
    controllerLabels.some((name) => name in objectAt(metadata, 'labels')) ||
    objectsAt(metadata, 'managedFields').some(
      (entry) => entry.manager === 'kube-controller-manager' && 'f:spec' in objectAt(entry, 'fieldsV1'),
    )
  )
}

/** Istio moves a proxy that the template has declared from `containers` to `initContainers`. */
function pathsInNativeSidecars(path: PathSegments, pod: JsonObject, fieldSets: JsonObject[]): PathSegments[] {
  const podSpec = objectAt(pod, 'spec')
  if (!Array.isArray(podSpec.initContainers)) return []
  const [selector = '', ...rest] = withSelector(withAnyIndex(path))
  const specFieldSets = below(fieldSets, 'f:spec')
  const submitted = submittedKeys(below(specFieldSets, 'f:containers'))
  const isUntracked = containerFieldSets(podSpec, specFieldSets) === null
  function isSelected(container: JsonObject, index: number): boolean {
    const mayBeMoved = submitted.has(keyOf(container)) || (isUntracked && container.restartPolicy === 'Always')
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
  const submitted = submittedKeys(fieldSets)
  return list.flatMap((element, index) => {
    if (!isJsonObject(element)) return []
    const isSelected = isIndex(selector) ? submitted.has(keyOf(element)) : selectsElement(selector, element, index)
    const tails = isSelected ? pathsInObject(rest, element, below(fieldSets, keyOf(element))) : []
    return tails.map((tail) => [String(index), ...tail])
  })
}
