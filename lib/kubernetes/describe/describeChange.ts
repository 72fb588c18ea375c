/**
 * What is kept of a change beside its bytes: which object, how much it matters, who made it, and one line about it.
 * Secrets are redacted here, before anything else sees the value: of theirs only a keyed fingerprint and the size go
 * on. Pure but for a bounded cache of decoded objects; never throws, whatever the bytes.
 */
import type { ChangeOp, Significance } from '../../contract/change'
import { createBoundedCache } from '../../core/boundedCache'
import { DecodedObjects, type DecodedValue } from '../decode/decodedObjects'
import { bufferOf, isKubernetesProtobuf, type JsonObject } from '../decode/decodeObject'
import { describeReencryption, encryptionOf, formOf, reencryption } from '../decode/encryptionAtRest'
import { type ParsedKey, plainResourceOfText } from '../decode/parseKey'
import { fingerprintOf, readFingerprint } from '../redact/fingerprint'
import { createRedactor, type KeySubject, type RedactorOptions } from '../redact/redactor'
import type { ChangeToDescribe, Described } from './described'
import { describeRedacted } from './describeRedacted'
import { writerOf } from './managedFields'
import { changeOfObject, withUndecoded } from './objectChange'
import { createSummary, deleteSummary, updateSummary } from './objectSummary'
import { longAfterMs, outsideWords, proofOfOutsideWrite, type Seen } from './outsideWrite'
import { askedToGo, isGoing } from './phrases'
import { plainCreateSummary, plainUpdateSummary, sizeText } from './plainSummary'
import { isBeatOf, isHeartbeat, significanceOfLife, significanceOfUpdate } from './significance'
import { writeTimeOf } from './writeTime'

export interface Describer {
  describe(change: ChangeToDescribe): Described
}

export function createDescriber(options: RedactorOptions): Describer {
  const { fingerprintKey } = options
  const redactor = createRedactor(options)
  const objects = new DecodedObjects()
  const lately = new LatelySeen()

  return {
    describe: (change) => {
      // A deletion has no value. What it removes was of the same type.
      const typed = change.op === 'delete' ? (change.previous ?? change.value) : change.value
      const subject = redactor.subjectOf(change.key, typed)
      const { printable, parsed } = subject
      const isSecret = subject.isSecret || wasSecret(change)
      const kept = wasRedacted(change) ? 'whole' : redactor.redact(subject, typed)
      if (kept === 'secret' || kept === 'whole') {
        const place = placeOf(parsed, isSecret ? 'secrets' : subject.resource)
        return describeRedacted(change, place, fingerprintKey, kept === 'secret')
      }
      const shown = {
        ...change,
        previous: redactedPrevious(subject, change, kept !== null),
        value: kept ?? change.value,
      }
      const described =
        parsed === null && !isKubernetesProtobuf(change.value)
          ? describePlain(shown, printable)
          : describeObject(shown, printable, parsed, { objects, lately })
      if (kept === null || change.op === 'delete') return described
      // The fingerprint of the whole value marks the stored one as different from etcd's.
      return { ...described, fingerprint: fingerprintOf(fingerprintKey, change.value, null) }
    },
  }

  /** The previous version can be older than a rule. It must be compared in the same form, and never quoted in clear text. */
  function redactedPrevious(
    subject: KeySubject,
    { previous }: ChangeToDescribe,
    isRedacted: boolean,
  ): Uint8Array | null {
    if (previous === null || !(isRedacted || redactor.covers(subject))) return previous
    const kept = redactor.redact(subject, previous)
    return typeof kept === 'string' ? null : (kept ?? previous)
  }
}

/** Of a deletion: the version that it ends was stored without its value. */
function wasRedacted({ op, previous, previousFingerprint }: ChangeToDescribe): boolean {
  return op === 'delete' && previousFingerprint !== null && previous === null
}

/** Only fingerprints of Secrets tell of entries. */
function wasSecret(change: ChangeToDescribe): boolean {
  const { previousFingerprint } = change
  return previousFingerprint !== null && wasRedacted(change) && readFingerprint(previousFingerprint).entries !== null
}

function placeOf(parsed: ParsedKey | null, plain: string | null): Pick<Described, 'resource' | 'namespace' | 'name'> {
  const { resource, namespace, name } = parsed ?? { resource: plain, namespace: null, name: null }
  return { resource, namespace, name }
}

const rewritten = 'rewritten without a change'

function opOf(change: ChangeToDescribe): ChangeOp {
  return change.op === 'delete' ? 'delete' : change.created ? 'create' : 'update'
}

function describePlain(change: ChangeToDescribe, text: string): Described {
  const op = opOf(change)
  const same = op === 'update' && change.previous !== null && bufferOf(change.previous).equals(change.value)
  const leased = change.leaseId !== 0n || (op === 'delete' && change.wasLeased === true)
  return {
    op,
    resource: plainResourceOfText(text),
    namespace: null,
    name: null,
    manager: null,
    // A key that lives on a lease is somebody's sign of life.
    significance: same ? 'none' : leased ? 'heartbeat' : 'spec',
    summary: plainSummary(op, change, text, same),
    value: op === 'delete' ? null : change.value,
    fingerprint: null,
    written: null,
  }
}

function plainSummary(op: ChangeOp, change: ChangeToDescribe, text: string, same: boolean): string {
  if (op === 'delete') return 'deleted'
  if (op === 'create') return plainCreateSummary(change.value)
  return same ? rewritten : plainUpdateSummary(text, change.previous, change.value)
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
  const place = { resource: resource ?? '', name: parsed?.name ?? '' }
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
  // So it was before the record began, or was written that way.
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
  // The newest entry of managedFields tells of an earlier write: naming its manager would accuse the wrong one.
  return { manager: null, significance, summary: `${outsideWords}: ${shortened(summary)} (${proof})` }
}

const maxSummaryLength = 200

function shortened(summary: string): string {
  return summary.length > maxSummaryLength ? `${summary.slice(0, maxSummaryLength - 1)}…` : summary
}

/** Some 16,000 keys at least. */
const seenKeysBytes = 8 * 1024 * 1024

/** When keys were written last, by our own clock. Bounded: what is forgotten counts as long ago. */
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

/** A value that is not readable as an object: encrypted, CBOR, or broken. */
function opaque(verb: string, value: Uint8Array, decoded: DecodedValue | null): string {
  const size = sizeText(value.length)
  if (encryptionOf(value) !== null) return `encrypted value ${verb}, ${size}`
  return decoded?.failure == null ? `${verb}, ${size}` : `${verb}, ${size}; it cannot be decoded`
}
