import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { isPodOfJob, type TemplateCopy } from './copyOrigin'
import { isPlaceholder, placeholderOf, redactedLength } from './placeholder'
import { type PathSegments, selectsElement, withSelector } from './redactPaths'
import { below, containerFieldSets, containersOf, fieldSetsOf, fieldSetsOfElement } from './submittedElements'

/**
 * A webhook that wraps a container's process, as Bank-Vaults does, moves `command` into `args`, or `args` into `command`.
 * Returns where the field at `path` can be after that. Unless a template keeps the other field, the move needs evidence.
 */
export function pathsOfMovedCommands(path: PathSegments, copy: TemplateCopy): PathSegments[] {
  const { resource, origin, object, fingerprintKey } = copy
  const podSpecPath = resource === 'pods' ? ['spec'] : ['spec', 'template', 'spec']
  if (podSpecPath.some((segment, index) => path[index] !== segment)) return []
  const [listSegment, ...inList] = path.slice(podSpecPath.length)
  const [selector = '', field] = withSelector(inList)
  if (field !== 'command' && field !== 'args') return []
  const source = field
  const target = field === 'command' ? 'args' : 'command'
  const podSpec = podSpecPath.reduce((parent, name) => objectAt(parent, name), object)
  const inPodSpec = (ofObject: JsonObject[]) =>
    podSpecPath.reduce((parents, name) => below(parents, `f:${name}`), ofObject)
  const fieldSets = containerFieldSets(podSpec, inPodSpec(fieldSetsOf(object)))
  /** Server-side apply also owns an empty list, which is not stored, so only an update shows a removal. */
  function wasRemoved(container: JsonObject): boolean {
    if (source in container) return false
    const updated = containerFieldSets(podSpec, inPodSpec(fieldSetsOf(object, 'Update'))) ?? []
    return fieldSetsOfElement(container, containersOf(podSpec), updated).some((fields) => `f:${source}` in fields)
  }
  function mayHaveMoved(container: JsonObject): boolean {
    if (!(target in container)) return false
    const owned = fieldSets && fieldSetsOfElement(container, containersOf(podSpec), fieldSets)
    if (owned?.length === 0) return false
    // Null if `managedFields` do not say.
    const wasSubmitted = (name: string) => owned?.some((fields) => `f:${name}` in fields) ?? null
    if (wasRemoved(container)) return true
    if (source === 'args' && !hasArguments(container.command)) return false
    if (wasSubmitted(source) && !wasSubmitted(target)) return true
    // Admission can have changed the Job, so the `managedFields` of its Pod do not show what the first template had.
    if (origin === 'template') return wasSubmitted(source) !== false || isPodOfJob(objectAt(object, 'metadata'))
    return source === 'command' && wasSubmitted(source) !== false && startsWrapper(container, podSpec, fingerprintKey)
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

const hasArguments = (command: unknown) => Array.isArray(command) && command.length > 1

/** A wrapper is not in the container's image, so an init container copies it to a temporary volume. */
function startsWrapper(container: JsonObject, podSpec: JsonObject, fingerprintKey: Uint8Array): boolean {
  const { command } = container
  if (hasArguments(command)) return false
  const [program] = [command].flat()
  const temporaryVolumes = objectsAt(podSpec, 'volumes').filter((volume) => 'emptyDir' in volume)
  return objectsAt(container, 'volumeMounts').some((mount) => {
    if (!temporaryVolumes.some(({ name }) => name === mount.name)) return false
    if (!isPlaceholder(program)) return `${program}/`.startsWith(directoryOf(mount))
    // Only a fingerprint identifies a command that was stored redacted.
    return possibleWrappers(podSpec, mount)
      .filter((wrapper) => wrapper.length <= (redactedLength(program) ?? 0))
      .some((wrapper) => program === placeholderOf(Array.isArray(command) ? wrapper : [wrapper], fingerprintKey))
  })
}

const tektonWrapper = 'entrypoint'

const directoryOf = (mount: JsonObject) => `${textAt(mount, 'mountPath')}/`.replace(/\/+$/, '/')

/**
 * A wrapper is mounted as a file, named after its volume, or named in the image or command line of the init container that
 * copies it. That container can mount the volume elsewhere.
 */
function possibleWrappers(podSpec: JsonObject, mount: JsonObject): string[] {
  const mentioned = objectsAt(podSpec, 'initContainers').flatMap((installer) => {
    const installerMount = objectsAt(installer, 'volumeMounts').find(({ name }) => name === mount.name)
    if (installerMount === undefined) return []
    const target = directoryOf(installerMount)
    return [installer.image, installer.command, installer.args]
      .flat()
      .flatMap((text) => (typeof text === 'string' ? text.split(/[^\w./-]+/) : []))
      .map((word) => word.slice(word.startsWith(target) ? target.length : word.lastIndexOf('/') + 1))
  })
  const directory = directoryOf(mount)
  const names = new Set([`${mount.name}`, tektonWrapper, ...mentioned])
  return [directory.slice(0, -1), ...[...names].map((name) => `${directory}${name}`)]
}
