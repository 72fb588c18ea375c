/** Describes a change of a Kubernetes object. Pure except for a bounded cache of decoded objects. */

import type { ChangeOp, Significance } from '../../contract/history/change'
import type { HeartbeatRule } from '../../contract/history/heartbeats'
import { createBoundedCache } from '../../core/boundedCache'
import { DecodedObjectCache, type DecodedValue } from '../decode/decodedObjectCache'
import { bufferOf, type JsonObject, kindOf } from '../decode/decodeObject'
import { describeReencryption, encryptionOf, reencryption, storedFormOf } from '../decode/encryptionAtRest'
import { type ParsedKey, plainResourceOfText } from '../decode/parseKey'
import { heartbeatMatcher } from './changedPaths'
import { type ChangeToDescribe, type Described, opOf, rewrittenSummary } from './described'
import { writerOf } from './managedFields'
import { changeOfObject, withUndecoded } from './objectChange'
import { createSummary, deleteSummary, updateSummary } from './objectSummary'
import { evidenceOfOutsideWrite, minQuietPeriodMs, outsideWritePrefix, type WriteTiming } from './outsideWrite'
import { deletionRequested, hasDeletionTimestamp } from './phrases'
import { routineSignificance, significanceOfCreateOrDelete, significanceOfUpdate } from './significance'
import { sizeText } from './sizeText'
import { updateMarks } from './updateMarks'
import { type Write, type WriteClass, withClass } from './write'
import { writeTimeOf } from './writeTime'

export function createObjectDescriber(
  classify: Memory['classify'],
  heartbeats: readonly HeartbeatRule[] = [],
): (change: ChangeToDescribe, key: string, parsed: ParsedKey | null) => Described {
  const caches = { objects: new DecodedObjectCache(), recentWrites: new RecentWrites(), classify }
  const isNamed = heartbeatMatcher(heartbeats)
  return (change, key, parsed) => describeObject(change, key, parsed, caches, isNamed)
}

interface ChangeDetails extends Pick<Described, 'marks' | 'holders'> {
  readonly manager: string | null
  readonly significance: Significance
  readonly summary: string
  readonly isNamedHeartbeat?: true
  readonly subresource?: string | undefined
  readonly update?: Write['update']
}

interface Memory {
  readonly objects: DecodedObjectCache
  readonly recentWrites: RecentWrites
  readonly classify: (write: Write) => WriteClass
}

function describeObject(
  change: ChangeToDescribe,
  text: string,
  parsed: ParsedKey | null,
  { objects, recentWrites, classify }: Memory,
  isNamed: ReturnType<typeof heartbeatMatcher>,
): Described {
  const op = opOf(change)
  const writeTiming = recentWrites.record(text, change.observedMs ?? null)
  const earlier = op !== 'create' && change.previous !== null ? objects.decode(text, change.previous) : null
  const before = earlier?.object ?? null
  const now = op === 'delete' ? null : objects.decode(text, change.value)
  if (now === null || change.isSnapshot) objects.drop(text)
  else objects.keep(text, change.value, now)
  const resource = parsed?.resource ?? plainResourceOfText(text)
  // Under an unknown prefix, derive the resource from the kind so that heartbeats are still recognised.
  const ref = {
    resource: parsed?.resource ?? `${kindOf(now?.object ?? before ?? {}).toLowerCase()}s`,
    name: parsed?.name ?? '',
  }
  const details =
    op === 'update'
      ? updateDetails(change, ref, earlier, now, writeTiming, isNamed)
      : createOrDeleteDetails(change, op, ref, now, before)
  const { manager, summary, marks, holders, isNamedHeartbeat, subresource = '', update } = details
  const found = classify({
    key: text,
    resource: ref.resource,
    op,
    significance: details.significance,
    writer: manager === null ? null : { manager, subresource },
    object: op === 'delete' ? before : (now?.object ?? null),
    update,
    isOutside: marks?.includes('outside-write') ?? false,
  })
  return {
    op,
    resource,
    namespace: parsed?.namespace ?? null,
    name: parsed?.name ?? null,
    manager,
    summary,
    holders,
    // A named heartbeat has a shorter retention than other routine work.
    ...(isNamedHeartbeat ? { significance: details.significance, marks, isNamedHeartbeat } : withClass(marks, found)),
    value: op === 'delete' ? null : change.value,
    fingerprint: null,
    written: now?.object && change.observedMs == null ? writeTimeOf(now.object, before, op === 'create') : null,
  }
}

interface ResourceRef {
  readonly resource: string
  readonly name: string
}

function createOrDeleteDetails(
  change: ChangeToDescribe,
  op: ChangeOp,
  { resource, name }: ResourceRef,
  now: DecodedValue | null,
  before: JsonObject | null,
): ChangeDetails {
  if (op === 'delete') {
    const significance = significanceOfCreateOrDelete(resource, name, before, null)
    return { manager: null, significance, summary: deleteSummary(before) }
  }
  const object = now?.object ?? null
  const manager = object === null ? null : (writerOf(null, object, [])?.manager ?? null)
  const creationSummary =
    object === null ? opaqueSummary('created', change.value, now) : createSummary(kindOf(object), object)
  const significance = significanceOfCreateOrDelete(resource, name, object, manager)
  if (!hasDeletionTimestamp(object)) return { manager, significance, summary: creationSummary }
  // The object was already terminating when recording began, or was created with a deletion timestamp.
  return { manager, significance, summary: `${creationSummary}, ${deletionRequested}`, marks: ['deletion-requested'] }
}

function updateDetails(
  change: ChangeToDescribe,
  { resource, name }: ResourceRef,
  earlier: DecodedValue | null,
  now: DecodedValue | null,
  writeTiming: WriteTiming,
  isNamed: ReturnType<typeof heartbeatMatcher>,
): ChangeDetails {
  const before = earlier?.object ?? null
  if (change.previous !== null && bufferOf(change.previous).equals(change.value)) {
    return { manager: null, significance: 'none', summary: rewrittenSummary }
  }
  const after = now?.object ?? null
  const routine = routineSignificance(resource, name, null, null)
  const encrypted =
    change.previous === null ? null : reencryption(storedFormOf(change.previous), storedFormOf(change.value))
  if (encrypted !== null) {
    const { significance, summary } = describeReencryption(encrypted)
    return { manager: null, significance: routine ?? significance, summary }
  }
  if (after === null) {
    const summary = opaqueSummary('changed', change.value, now)
    return { manager: null, significance: routine ?? 'spec', summary }
  }
  if (before === null) {
    const writer = writerOf(null, after, [])
    const manager = writer?.manager ?? null
    const significance =
      routineSignificance(resource, name, after, manager) ?? (writer?.subresource === 'status' ? 'status' : 'spec')
    return { manager, significance, summary: 'created or changed; no previous version is known' }
  }
  const difference = withUndecoded(changeOfObject(before, after), earlier, now)
  const writer = writerOf(before, after, [...difference.desired, ...difference.metadata, ...difference.status])
  const manager = writer?.manager ?? null
  const significance = significanceOfUpdate(resource, name, difference, after, manager)
  const summary = updateSummary(kindOf(after), difference, after, before) ?? rewrittenSummary
  const { marks, holders } = updateMarks(kindOf(after), difference, before, after)
  const evidence = evidenceOfOutsideWrite(before, after, difference, writeTiming)
  if (evidence === null) {
    // A backfilled write can be older than the setting, and bytes that were not decoded can hide another field.
    const mayBeNamed = change.observedMs != null && earlier?.undecoded === now?.undecoded
    const isConfiguration = significance === 'spec' || significance === 'metadata'
    const update = { ...difference, before, isPartial: difference.isPartial || earlier?.undecoded !== now?.undecoded }
    return mayBeNamed && isConfiguration && isNamed(manager, difference)
      ? { manager, significance, summary, marks, holders, isNamedHeartbeat: true }
      : { manager, significance, summary, marks, holders, subresource: writer?.subresource, update }
  }
  // This write bypassed the API server, so managedFields still names the manager of an earlier write.
  return {
    manager: null,
    significance,
    summary: `${outsideWritePrefix}: ${shortened(summary)} (${evidence})`,
    marks: [...marks, 'outside-write'],
    holders,
  }
}

const maxSummaryLength = 200

function shortened(summary: string): string {
  return summary.length > maxSummaryLength ? `${summary.slice(0, maxSummaryLength - 1)}…` : summary
}

/** Enough for at least 16,000 keys. */
const maxRecentWritesBytes = 8 * 1024 * 1024

/** Tracks when each key was last written, by the collector's clock. An evicted key counts as not recently written. */
class RecentWrites {
  readonly #atMs = createBoundedCache<string, number>(maxRecentWritesBytes)

  record(key: string, observedMs: number | null): WriteTiming {
    if (observedMs === null) return { observedMs, previousWriteMs: null }
    const before = this.#atMs.get(key) ?? null
    this.#atMs.set(key, observedMs, key.length)
    return { observedMs, previousWriteMs: before !== null && observedMs - before < minQuietPeriodMs ? before : null }
  }
}

/** Summarises a value that cannot be decoded because it is encrypted or corrupt. */
function opaqueSummary(verb: string, value: Uint8Array, decoded: DecodedValue | null): string {
  const size = sizeText(value.length)
  if (encryptionOf(value) !== null) return `encrypted value ${verb}, ${size}`
  return decoded?.failure == null ? `${verb}, ${size}` : `${verb}, ${size}; it cannot be decoded`
}
