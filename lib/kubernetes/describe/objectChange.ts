/** The differences between two versions of a Kubernetes object, grouped into desired state, metadata and status. */
import type { DecodedValue } from '../decode/decodedObjectCache'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { type Difference, differences } from './differences'
import { createDocumentComparer, withDocuments } from './documentChange'

export interface ObjectDifferences {
  /** Differences in desired state or content, such as spec, data and rules. */
  readonly desired: readonly Difference[]
  readonly metadata: readonly Difference[]
  readonly status: readonly Difference[]
  /** True if the comparison stopped at its limit, so that there can be more differences. */
  readonly isPartial: boolean
}

/** The most differences collected per group. A summary lists fewer, and classification needs only one. */
const limit = 60

/** The API server maintains these fields. They change only as a result of other changes. */
const serverManagedFields = new Set(['managedFields', 'resourceVersion', 'generation', 'selfLink'])
/** Top-level fields that are not desired state. A storage version migration changes apiVersion but not the object. */
const nonContentFields = new Set(['metadata', 'status', 'apiVersion', 'kind'])

/** Defaults for absent maps and lists, so that adding the first entry or removing the last is reported per entry. */
const emptyParts: Readonly<Record<string, unknown>> = {
  annotations: {},
  binaryData: {},
  conditions: [],
  data: {},
  finalizers: [],
  labels: {},
}

export function changeOfObject(before: JsonObject, after: JsonObject): ObjectDifferences {
  const compare = createDocumentComparer()
  const desired = withDocuments(differences(contentOf(before), contentOf(after), [], limit), compare)
  const metadata = withDocuments(differences(metadataOf(before), metadataOf(after), ['metadata'], limit), compare)
  if (before.apiVersion !== after.apiVersion) {
    metadata.push({ path: ['apiVersion'], before: before.apiVersion, after: after.apiVersion })
  }
  const status = differences(statusOf(before), statusOf(after), ['status'], limit)
  return { desired, metadata, status, isPartial: Math.max(desired.length, metadata.length, status.length) >= limit }
}

/** If the decoded objects are equal but their undecodable bytes differ, reports that as a difference at `#?`. */
export function withUndecoded(
  change: ObjectDifferences,
  before: DecodedValue | null,
  after: DecodedValue | null,
): ObjectDifferences {
  const { desired, metadata, status } = change
  if (desired.length + metadata.length + status.length > 0) return change
  const [old, fresh] = [before?.undecoded ?? '', after?.undecoded ?? '']
  return old === fresh ? change : { ...change, desired: [{ path: ['#?'], before: old, after: fresh }] }
}

function contentOf(object: JsonObject): JsonObject {
  const rest = without(object, nonContentFields)
  if (object.kind !== 'ConfigMap') return rest
  return { ...rest, data: rest.data ?? emptyParts.data, binaryData: rest.binaryData ?? emptyParts.binaryData }
}

function statusOf(object: JsonObject): unknown {
  if (object.status === undefined) return undefined
  return isJsonObject(object.status) && object.status.conditions === undefined
    ? { ...object.status, conditions: emptyParts.conditions }
    : object.status
}

function without(object: JsonObject, names: ReadonlySet<string>): JsonObject {
  const rest: JsonObject = {}
  for (const name of Object.keys(object)) if (!names.has(name)) rest[name] = object[name]
  return rest
}

function metadataOf(object: JsonObject): JsonObject {
  if (!isJsonObject(object.metadata)) return {}
  const metadata = without(object.metadata, serverManagedFields)
  for (const part of ['annotations', 'finalizers', 'labels']) metadata[part] ??= emptyParts[part]
  return metadata
}
