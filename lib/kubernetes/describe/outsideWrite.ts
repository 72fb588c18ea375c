import { stringifyExactJson } from '../../core/exactJson'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import type { Difference } from './differences'
import type { ObjectChange } from './objectChange'

/** How the summary of such a write begins: the change log and the rules find it by its words. */
export const outsideWords = 'written outside the apiserver'

/** When a version was seen live, epoch ms; null: it was back-filled, and nothing is known of its time. */
export interface Seen {
  readonly observedMs: number | null
  /** Of the same key's version before, when that was seen within the last minute. */
  readonly recentlyMs: number | null
}

/**
 * What proves that an update did not come through the apiserver, in words; null: nothing does. The apiserver moves the
 * generation with every change of the spec, and the time of a manager with every field that is set; who writes to etcd
 * directly does neither. It needs two versions of one object (same uid), both managed, and a change that the apiserver
 * does not make by itself.
 */
export function proofOfOutsideWrite(
  before: JsonObject,
  after: JsonObject,
  change: ObjectChange,
  seen: Seen,
): string | null {
  const [old, now] = [metadataOf(before), metadataOf(after)]
  if (old.uid === undefined || old.uid !== now.uid) return null
  if (!isManaged(old) || !isManaged(now)) return null
  // A moved storage version writes the same object in another form.
  if (before.apiVersion !== after.apiVersion) return null
  if (generationStoodStill(old, now, change)) return `its generation stayed ${now.generation}`
  return nobodyWrote(old, now, change, seen) ? `no manager is entered for it, the newest at ${newestEntry(now)}` : null
}

function metadataOf(object: JsonObject): JsonObject {
  return isJsonObject(object.metadata) ? object.metadata : {}
}

function isManaged(metadata: JsonObject): boolean {
  return Array.isArray(metadata.managedFields) && metadata.managedFields.length > 0
}

/** Kubernetes reads an absent field and an empty one as the same. */
function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === '' || value === false || value === 0) return true
  return typeof value === 'object' && Object.keys(value).length === 0
}

/** A field of the spec that was not there may be a default that a newer apiserver filled in, or a Pod's binding. */
function isFilledIn({ path, before, after }: Difference): boolean {
  return (path[0] === 'spec' && before === undefined) || (isEmpty(before) && isEmpty(after))
}

function generationStoodStill(old: JsonObject, now: JsonObject, change: ObjectChange): boolean {
  if (typeof old.generation !== 'number' || old.generation !== now.generation) return false
  return change.desired.some((one) => one.path[0] === 'spec' && !isFilledIn(one))
}

/**
 * Managers' times have whole seconds, so two writes within one leave equal entries: only a write long after the newest
 * entry tells. The apiserver's clock may differ from ours, so none is accused that follows another within a minute.
 */
export const longAfterMs = 60_000

function nobodyWrote(old: JsonObject, now: JsonObject, change: ObjectChange, seen: Seen): boolean {
  const { observedMs, recentlyMs } = seen
  if (observedMs === null || recentlyMs !== null) return false
  if (stringifyExactJson(old.managedFields) !== stringifyExactJson(now.managedFields)) return false
  const newestMs = Date.parse(newestEntry(now))
  if (Number.isNaN(newestMs) || observedMs - newestMs < longAfterMs) return false
  const isGoing = now.deletionTimestamp !== undefined
  const all = [...change.desired, ...(isGoing ? [] : [...change.metadata, ...change.status])]
  return !all.some(isBinding) && all.some((one) => one.after !== undefined && !isOwnWrite(one) && !isFilledIn(one))
}

/** The time of the last manager; empty where one has none. */
function newestEntry(metadata: JsonObject): string {
  const entries = Array.isArray(metadata.managedFields) ? metadata.managedFields.filter(isJsonObject) : []
  const times = entries.map(({ time }) => (typeof time === 'string' ? time : ''))
  return times.includes('') ? '' : (times.sort().at(-1) ?? '')
}

/** The scheduler binds a Pod through a subresource that leaves no entry. */
function isBinding({ path, before }: Difference): boolean {
  return path[0] === 'spec' && path[1] === 'nodeName' && before === undefined
}

const metadataOfServer = new Set(['deletionTimestamp', 'deletionGracePeriodSeconds', 'finalizers', 'ownerReferences'])
/** Since 1.21 each namespace has its own name as a label. */
const labelsOfServer = new Set(['kubernetes.io/metadata.name'])
/** An eviction marks the Pod before it deletes it. */
const conditionsOfServer = new Set(['[DisruptionTarget]'])

/** What the apiserver writes in its own name, without an entry; also all of status and metadata while it deletes. */
function isOwnWrite({ path: [part, name = '', step = ''] }: Difference): boolean {
  if (part === 'metadata') return metadataOfServer.has(name) || (name === 'labels' && labelsOfServer.has(step))
  return part === 'status' && name === 'conditions' && conditionsOfServer.has(step)
}
