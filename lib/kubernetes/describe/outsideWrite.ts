import { stringifyExactJson } from '../../core/json/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { metadataOf } from '../decode/identity'
import type { Difference } from './differences'
import { managersOf, ownsField } from './managedFields'
import type { ObjectDifferences } from './objectChange'

/** The summary prefix of a write that bypassed the API server. */
export const outsideWritePrefix = 'written outside the apiserver'

/** When a write was observed live, in epoch milliseconds. `observedMs` is null for a backfilled write. */
export interface WriteTiming {
  readonly observedMs: number | null
  /** When the previous version of the key was observed, if that was within the last minute. */
  readonly previousWriteMs: number | null
}

/**
 * Returns the evidence that an update bypassed the API server, or null if there is none. The API server increments the
 * generation on every spec change, and updates a manager's timestamp whenever that manager sets a field. A direct write
 * to etcd does neither. The check needs two versions that have the same UID, and that each have managedFields entries.
 * It ignores changes that the API server makes itself.
 */
export function evidenceOfOutsideWrite(
  before: JsonObject,
  after: JsonObject,
  change: ObjectDifferences,
  timing: WriteTiming,
): string | null {
  const [old, now] = [metadataOf(before), metadataOf(after)]
  if (old.uid === undefined || old.uid !== now.uid) return null
  if (!isManaged(old) || !isManaged(now)) return null
  // A storage version migration rewrites the same object in another format.
  if (before.apiVersion !== after.apiVersion) return null
  if (specChangedWithoutGeneration(old, now, change)) return `its generation stayed ${now.generation}`
  if (isScaling(before, old, now, change)) return null
  return changedWithoutManager(old, now, change, timing)
    ? `no manager is entered for it, the newest at ${newestManagerTime(now)}`
    : null
}

function isManaged(metadata: JsonObject): boolean {
  return Array.isArray(metadata.managedFields) && metadata.managedFields.length > 0
}

/** Kubernetes treats an absent field and an empty field as equal. */
export function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === '' || value === false || value === 0) return true
  return typeof value === 'object' && Object.keys(value).length === 0
}

/** Matches changes that the API server can make itself: a new spec field, such as a default, or an empty value. */
function isFilledIn({ path, before, after }: Difference): boolean {
  return (path[0] === 'spec' && before === undefined) || (isEmpty(before) && isEmpty(after))
}

function specChangedWithoutGeneration(old: JsonObject, now: JsonObject, change: ObjectDifferences): boolean {
  if (typeof old.generation !== 'number' || old.generation !== now.generation) return false
  return change.desired.some((one) => one.path[0] === 'spec' && !isFilledIn(one))
}

/**
 * A write to /scale adds no manager if nobody owns the replicas. That is so after scaling to zero, and after a
 * server-side apply without replicas. The API server still increments the generation.
 */
function isScaling(before: JsonObject, old: JsonObject, now: JsonObject, change: ObjectDifferences): boolean {
  const [only, ...others] = [...change.desired, ...change.metadata, ...change.status]
  if (only?.path[0] !== 'spec' || typeof only.after !== 'number' || others.length > 0) return false
  const hasRisen = typeof old.generation === 'number' && now.generation === old.generation + 1
  const isOwned = managersOf(before).some((entry) => entry.subresource === '' && ownsField(entry, only.path))
  return hasRisen && !isOwned
}

/**
 * Manager timestamps have one-second precision, so two writes within a second leave identical entries. The API server's
 * clock can also differ from the collector's. A write is therefore flagged only if it comes this long after both the
 * newest entry and the previous write.
 */
export const minQuietPeriodMs = 60_000

function changedWithoutManager(
  old: JsonObject,
  now: JsonObject,
  change: ObjectDifferences,
  timing: WriteTiming,
): boolean {
  const { observedMs, previousWriteMs } = timing
  if (observedMs === null || previousWriteMs !== null) return false
  if (stringifyExactJson(old.managedFields) !== stringifyExactJson(now.managedFields)) return false
  const newestMs = Date.parse(newestManagerTime(now))
  if (Number.isNaN(newestMs) || observedMs - newestMs < minQuietPeriodMs) return false
  const isTerminating = now.deletionTimestamp !== undefined
  const all = [...change.desired, ...(isTerminating ? [] : [...change.metadata, ...change.status])]
  return (
    !all.some(isBinding) && all.some((one) => one.after !== undefined && !isSetByApiServer(one) && !isFilledIn(one))
  )
}

/** Returns the newest manager timestamp, or an empty string if any entry has none. */
function newestManagerTime(metadata: JsonObject): string {
  const entries = Array.isArray(metadata.managedFields) ? metadata.managedFields.filter(isJsonObject) : []
  const times = entries.map(({ time }) => (typeof time === 'string' ? time : ''))
  return times.includes('') ? '' : (times.sort().at(-1) ?? '')
}

/** The scheduler binds a Pod through a subresource that adds no managedFields entry. */
function isBinding({ path, before }: Difference): boolean {
  return path[0] === 'spec' && path[1] === 'nodeName' && before === undefined
}

const serverSetMetadata = new Set(['deletionTimestamp', 'deletionGracePeriodSeconds', 'finalizers', 'ownerReferences'])
/** Since Kubernetes 1.21, the API server labels each namespace with its name. */
const serverSetLabels = new Set(['kubernetes.io/metadata.name'])
/** An eviction sets this condition on the Pod before deleting it. */
const serverSetConditions = new Set(['[DisruptionTarget]'])

/**
 * Matches the fields that the API server sets without a managedFields entry. During deletion, the caller also ignores
 * all status and metadata changes.
 */
function isSetByApiServer({ path: [part, name = '', step = ''] }: Difference): boolean {
  if (part === 'metadata') return serverSetMetadata.has(name) || (name === 'labels' && serverSetLabels.has(step))
  return part === 'status' && name === 'conditions' && serverSetConditions.has(step)
}
