import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'
import { isPlaceholder } from './placeholder'
import { type PathSegments, selectsElement, withSelector } from './redactPaths'
import { below, containerFieldSets, fieldSetsOf, keyOf } from './submittedElements'

/**
 * A webhook that wraps a container's process, as Bank-Vaults does, moves `command` into `args`, or `args` into `command`.
 * Returns where the field at `path` can be after that. `podSpecPath` leads from the object to its pod spec.
 */
export function pathsOfMovedCommands(
  path: PathSegments,
  object: JsonObject,
  podSpecPath: PathSegments,
): PathSegments[] {
  if (podSpecPath.some((segment, index) => path[index] !== segment)) return []
  const [listSegment, ...inList] = path.slice(podSpecPath.length)
  const [selector = '', field] = withSelector(inList)
  if (field !== 'command' && field !== 'args') return []
  const target = field === 'command' ? 'args' : 'command'
  const podSpec = podSpecPath.reduce((parent, name) => objectAt(parent, name), object)
  const fieldSets = containerFieldSets(
    podSpec,
    podSpecPath.reduce((parents, name) => below(parents, `f:${name}`), fieldSetsOf(object)),
  )
  function mayHaveMoved(container: JsonObject): boolean {
    if (!(target in container)) return false
    // The wrapper takes the place of a moved command, but nothing takes that of moved arguments.
    if (field === 'args' && 'args' in container) return false
    if (fieldSets === null) return field === 'command' && 'command' in container
    return below(fieldSets, keyOf(container)).some((fields) => `f:${field}` in fields)
  }
  return ['containers', 'initContainers'].flatMap((listName) => {
    const list = podSpec[listName]
    const segment = listName.toLowerCase()
    if (!Array.isArray(list) || (listSegment !== segment && listSegment !== '*')) return []
    return list.flatMap((container, index) => {
      if (!isJsonObject(container) || !mayHaveMoved(container)) return []
      // The selector is compared with a redacted name's fingerprint when the path is applied.
      const isDeferred = selector.startsWith('=') && isPlaceholder(container.name)
      if (!isDeferred && !selectsElement(selector, container, index)) return []
      return [[...podSpecPath, segment, isDeferred ? selector : String(index), target, '*']]
    })
  })
}
