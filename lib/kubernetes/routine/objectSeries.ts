import { stringifyExactJson } from '../../core/json/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { controllerOf, metadataOf } from '../decode/identity'
import type { Difference } from '../describe/differences'
import { changeOfObject } from '../describe/objectChange'
import { hasFinished, isLongLived } from '../kinds/run'
import { hasSerialName } from '../kinds/runNames'
import { namePattern } from './namePattern'
import { isWorkingState } from './workingState'

/** Says which writes to Kubernetes objects repeat each other. It does not use the class that a write was given. */

export interface NamedObject {
  readonly resource: string
  readonly namespace: string | null
  readonly name: string
  /** Null if it is redacted or unreadable. */
  readonly object: JsonObject | null
}

const builtInOwners = new Set([
  'CronJob',
  'DaemonSet',
  'Deployment',
  'Job',
  'Node',
  'ReplicaSet',
  'Service',
  'StatefulSet',
])

const ownersOf = (object: JsonObject | null) =>
  object === null ? [] : objectsAt(metadataOf(object), 'ownerReferences')

/** Whether a built-in controller creates and deletes the object, or it ends with a Pod. Those come and go in bursts. */
export const followsWorkload = ({ resource, object }: NamedObject): boolean =>
  ownersOf(object).some(({ kind }) => resource === 'pods' || kind === 'Pod' || builtInOwners.has(String(kind)))

/** Whether its owner has what the object was made from, as for a ReplicaSet or an EndpointSlice. */
export const isGeneratedByOwner = ({ name, object }: NamedObject): boolean =>
  ownersOf(object).some(({ kind }) => builtInOwners.has(String(kind))) && namePattern(name).includes('*')

export const isOwnedRun = ({ resource, object }: NamedObject): boolean =>
  object !== null && controllerOf(object) !== null && (resource === 'pods' || hasFinished(resource, object) !== null)

/** Whether the object is one of many that come and go, so that a write repeats on its successors and not on itself. */
export function isShortLived({ resource, object }: NamedObject): boolean {
  if (resource === 'pods' || isWorkingState(resource)) return true
  if (object === null) return false
  if (hasFinished(resource, object) !== null) return true
  if (ownersOf(object).some(({ kind }) => kind === 'Pod' || kind === 'Job')) return true
  if (isLongLived(object)) return false
  // A run has no status at first.
  return (resource.includes('.') && hasSerialName(object)) || mayBelongToRun(object)
}

function mayBelongToRun(object: JsonObject): boolean {
  const owner = controllerOf(object)
  return owner !== null && !builtInOwners.has(owner.kind) && namePattern(owner.name).includes('*')
}

/** Names the objects that succeed each other. The Pods of all ReplicaSets of a Deployment are one series. */
export function seriesOfObject({ resource, namespace, name, object }: NamedObject): string {
  // These objects are named after addresses, IDs or other objects.
  if (isWorkingState(resource) || resource === 'ipaddresses') return resource
  const owner = (object && controllerOf(object)) ?? ownersOf(object)[0]
  if (owner === undefined) return `${resource} ${namespace} ${namePattern(name, resource)}`
  const ownerName = namePattern(String(owner.name))
  if (resource !== 'pods') return `${resource} ${namespace} ${namePattern(name)} ${owner.kind} ${ownerName}`
  // A step of a run is named after the run, as in `build-x7k2p-test`.
  const topName = builtInOwners.has(String(owner.kind)) ? ownerName : ownerName.replace(/(?<=.)\*.*/, '*')
  return `${resource} ${namespace} ${owner.kind} ${topName}`
}

/** What a run executes, and as whom. Tags and arguments are left out, because they differ in each build of a CI system. */
function identifyingValue(name: string, value: unknown): string {
  if (name === 'command' && Array.isArray(value)) return String(value[0] ?? '')
  if (typeof value !== 'string') return ''
  if (name === 'image') return (value.split('@')[0] ?? '').replace(/:[\w.-]*$/, '')
  return name === 'serviceAccountName' ? value : ''
}

/** The fields that a new object sets. A Pod that adds `hostPID` does not repeat the Pods that have its name. */
export function fieldsOfCreation({ resource, object }: NamedObject): string {
  const paths = new Set<string>()
  function visit(value: unknown, path: string): void {
    if (Array.isArray(value)) for (const item of value) visit(item, path)
    else if (isJsonObject(value)) {
      for (const [name, inner] of Object.entries(value))
        visit(inner, `${path}.${name}=${identifyingValue(name, inner)}`)
    }
    // Protobuf also stores the fields that are not set.
    else if (value) paths.add(path)
  }
  if (object !== null && !isWorkingState(resource)) visit(objectAt(object, 'spec'), '')
  return [...paths].sort().join()
}

const inputLists = new Set([
  'command',
  'args',
  'env',
  'envFrom',
  'params',
  'parameters',
  'volumes',
  'volumeMounts',
  'workspaces',
])
/** The later elements of a list count as one input. */
const maxInputsPerList = 100

/** The values in the `spec` of a new object. Arguments, variables and volumes are named by position, because names can be generated. */
export function inputsOfCreation({ resource, object }: NamedObject): Map<string, string> {
  const inputs = new Map<string, string>()
  const emptyFields: string[] = []
  function visit(value: unknown, name: string, path: string): void {
    if (inputLists.has(name) && Array.isArray(value)) {
      const elements = value.map((element) => stringifyExactJson(element))
      // Some clients build the variables from a map, in any order.
      if (name === 'env') elements.sort()
      inputs.set(path, `${elements.length} ${elements.slice(maxInputsPerList)}`)
      for (const [at, element] of elements.slice(0, maxInputsPerList).entries()) inputs.set(`${path}.${at}`, element)
    } else if (Array.isArray(value) || isJsonObject(value))
      for (const [field, inner] of Object.entries(value)) visit(inner, field, `${path}.${field}`)
    else if (value) inputs.set(path, stringifyExactJson(value))
    else emptyFields.push(path)
  }
  // Such an object has its inputs from its owner. A Job that was started by hand can also name a CronJob as its owner.
  const isFromOwner =
    resource !== 'jobs' &&
    ownersOf(object).some(
      ({ kind, controller }) => builtInOwners.has(String(kind)) || (resource === 'pods' && controller === true),
    )
  if (object !== null && !isFromOwner && !isWorkingState(resource)) visit(objectAt(object, 'spec'), '', '')
  // A run also differs if it lacks a value, or sets one to 0 or false.
  if (inputs.size > 0) inputs.set('fields', `${[...inputs.keys()].sort()} ${emptyFields.sort()}`)
  return inputs
}

/** Elements are often named by position or address, which differ between writes that do the same. */
export function fieldsOfDifferences(found: readonly Difference[], isGenerated = false): string {
  const generalized = (segment: string) => (isGenerated || segment.startsWith('[') ? namePattern(segment) : segment)
  return [...new Set(found.map(({ path }) => path.map(generalized).join('.')))].sort().join()
}

/** The fields that an update changed outside `status`. Empty for a pure status change. */
export function fieldsOfUpdate(resource: string, before: JsonObject, after: JsonObject): string {
  const { desired, metadata } = changeOfObject({ ...before, status: undefined }, { ...after, status: undefined })
  return fieldsOfDifferences([...desired, ...metadata], isWorkingState(resource))
}
