/** Describes a change of a Kubernetes object. Pure except for a bounded cache of decoded objects. */
import type { ChangeOp, Significance } from '../../contract/change'
import { createBoundedCache } from '../../core/boundedCache'
import { DecodedObjects, type DecodedValue } from '../decode/decodedObjects'
import { bufferOf, type JsonObject } from '../decode/decodeObject'
import { describeReencryption, encryptionOf, formOf, reencryption } from '../decode/encryptionAtRest'
import { type ParsedKey, plainResourceOfText } from '../decode/parseKey'
import { type ChangeToDescribe, type Described, opOf, rewritten } from './described'
import { writerOf } from './managedFields'
import { changeOfObject, withUndecoded } from './objectChange'
import { createSummary, deleteSummary, updateSummary } from './objectSummary'
import { longAfterMs, outsideWords, proofOfOutsideWrite, type Seen } from './outsideWrite'
import { askedToGo, isGoing } from './phrases'
import { isBeatOf, isHeartbeat, significanceOfLife, significanceOfUpdate } from './significance'
import { sizeText } from './sizeText'
import { writeTimeOf } from './writeTime'

export function createObjectDescriber(): (
  change: ChangeToDescribe,
  key: string,
  parsed: ParsedKey | null,
) => Described {
  const caches = { objects: new DecodedObjects(), lately: new LatelySeen() }
  return (change, key, parsed) => describeObject(change, key, parsed, caches)
}

interface Parts {
  readonly manager: string | null
  readonly significance: Significance
  readonly summary: string
}

function describeObject(
  change: ChangeToDescribe,
  text: string,
  parsed: ParsedKey | null,
  { objects, lately }: { readonly objects: DecodedObjects; readonly lately: LatelySeen },
): Described {
  const op = opOf(change)
  const seen = lately.see(text, change.observedMs ?? null)
  const earlier = op !== 'create' && change.previous !== null ? objects.decode(text, change.previous) : null
  const before = earlier?.object ?? null
  const now = op === 'delete' ? null : objects.decode(text, change.value)
  if (now === null) objects.drop(text)
  else objects.keep(text, change.value, now)
  const resource = parsed?.resource ?? plainResourceOfText(text)
  // Under an unknown prefix, derive the resource from the kind so that heartbeats are still recognised.
  const place = {
    resource: parsed?.resource ?? `${kindOf(now?.object ?? before ?? {}).toLowerCase()}s`,
    name: parsed?.name ?? '',
  }
  return {
    op,
    resource,
    namespace: parsed?.namespace ?? null,
    name: parsed?.name ?? null,
    ...(op === 'update' ? updateParts(change, place, earlier, now, seen) : lifeParts(change, op, place, now, before)),
    value: op === 'delete' ? null : change.value,
    fingerprint: null,
    written: now?.object ? writeTimeOf(now.object, before, op === 'create') : null,
  }
}

interface Place {
  readonly resource: string
  readonly name: string
}

function lifeParts(
  change: ChangeToDescribe,
  op: ChangeOp,
  { resource, name }: Place,
  now: DecodedValue | null,
  before: JsonObject | null,
): Parts {
  if (op === 'delete') {
    const significance = significanceOfLife(resource, name, before, null)
    return { manager: null, significance, summary: deleteSummary(before) }
  }
  const object = now?.object ?? null
  const manager = object === null ? null : (writerOf(null, object, [])?.manager ?? null)
  const made = object === null ? opaque('created', change.value, now) : createSummary(kindOf(object), object)
  // The object was already terminating when recording began, or was created with a deletion timestamp.
  const summary = isGoing(object) ? `${made}, ${askedToGo}` : made
  return { manager, significance: significanceOfLife(resource, name, object, manager), summary }
}

function updateParts(
  change: ChangeToDescribe,
  { resource, name }: Place,
  earlier: DecodedValue | null,
  now: DecodedValue | null,
  seen: Seen,
): Parts {
  const before = earlier?.object ?? null
  if (change.previous !== null && bufferOf(change.previous).equals(change.value)) {
    return { manager: null, significance: 'none', summary: rewritten }
  }
  const after = now?.object ?? null
  const noise = isHeartbeat(resource, name)
  const encrypted = change.previous === null ? null : reencryption(formOf(change.previous), formOf(change.value))
  if (encrypted !== null) {
    const { significance, summary } = describeReencryption(encrypted)
    return { manager: null, significance: noise ? 'heartbeat' : significance, summary }
  }
  if (after === null) {
    const summary = opaque('changed', change.value, now)
    return { manager: null, significance: noise ? 'heartbeat' : 'spec', summary }
  }
  if (before === null) {
    const writer = writerOf(null, after, [])
    const manager = writer?.manager ?? null
    const isBeat = isBeatOf(resource, name, after, manager)
    const significance = isBeat ? 'heartbeat' : writer?.subresource === 'status' ? 'status' : 'spec'
    return { manager, significance, summary: 'changed; the version before is not known' }
  }
  const difference = withUndecoded(changeOfObject(before, after), earlier, now)
  const manager =
    writerOf(before, after, [...difference.desired, ...difference.metadata, ...difference.status])?.manager ?? null
  const significance = significanceOfUpdate(resource, name, difference, after, manager)
  const summary = updateSummary(kindOf(after), difference, after, before) ?? rewritten
  const proof = proofOfOutsideWrite(before, after, difference, seen)
  if (proof === null) return { manager, significance, summary }
  // The newest managedFields entry belongs to an earlier write, so its manager is not the author of this one.
  return { manager: null, significance, summary: `${outsideWords}: ${shortened(summary)} (${proof})` }
}

const maxSummaryLength = 200

function shortened(summary: string): string {
  return summary.length > maxSummaryLength ? `${summary.slice(0, maxSummaryLength - 1)}…` : summary
}

/** Enough for at least 16,000 keys. */
const seenKeysBytes = 8 * 1024 * 1024

/** Tracks when each key was last written, by the collector's clock. An evicted key counts as not written recently. */
class LatelySeen {
  readonly #atMs = createBoundedCache<string, number>(seenKeysBytes)

  see(key: string, observedMs: number | null): Seen {
    if (observedMs === null) return { observedMs, recentlyMs: null }
    const before = this.#atMs.get(key) ?? null
    this.#atMs.set(key, observedMs, key.length)
    return { observedMs, recentlyMs: before !== null && observedMs - before < longAfterMs ? before : null }
  }
}

function kindOf(object: JsonObject): string {
  return typeof object.kind === 'string' ? object.kind : ''
}

/** Summarises a value that cannot be decoded because it is encrypted, CBOR or corrupt. */
function opaque(verb: string, value: Uint8Array, decoded: DecodedValue | null): string {
  const size = sizeText(value.length)
  if (encryptionOf(value) !== null) return `encrypted value ${verb}, ${size}`
  return decoded?.failure == null ? `${verb}, ${size}` : `${verb}, ${size}; it cannot be decoded`
}
