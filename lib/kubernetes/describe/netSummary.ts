/**
 * Summarises and classifies the net difference between two values of a key, across any number of writes.
 * describeObject.ts does the same for a single write.
 */
import type { Significance } from '../../contract/change'
import { decodeValue } from '../decode/decodedObjects'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { describeReencryption, formOf, reencryption } from '../decode/encryptionAtRest'
import { compareFingerprints, type ReadFingerprint, readFingerprint } from '../redact/fingerprint'
import { entriesSummary } from '../redact/secretEntries'
import { changeOfObject } from './objectChange'
import { createSummary, deleteSummary, updateSummary } from './objectSummary'
import { isHeartbeat, significanceOfLife, significanceOfUpdate } from './significance'

/** One side of the comparison. If both fields are null, the key does not exist on that side. */
export interface NetSide {
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
}

export interface NetPlace {
  /** The key as text. It determines whether a plain value may be quoted. */
  readonly key: string
  readonly resource: string | null
  readonly name: string | null
}

export interface NetDescription {
  readonly summary: string
  readonly significance: Significance
}

/** `describePlain` handles values that are not readable as Kubernetes objects. */
export function describeNet(
  place: NetPlace,
  before: NetSide,
  after: NetSide,
  describePlain: (before: Uint8Array | null, after: Uint8Array | null) => NetDescription,
): NetDescription {
  if (before.fingerprint !== null || after.fingerprint !== null)
    return describeRedacted(place.resource === 'secrets' ? 'Secret' : 'redacted value', before, after)
  const old = before.value === null ? null : decodeValue(before.value).object
  const now = after.value === null ? null : decodeValue(after.value).object
  const [resource, name] = [place.resource ?? '', place.name ?? '']
  if (before.value !== null && after.value !== null) {
    if (old !== null && now !== null) return describeObjects(place, old, now)
    const encrypted = reencryption(formOf(before.value), formOf(after.value))
    if (encrypted !== null) return describeReencryption(encrypted)
  } else if (now !== null || old !== null) {
    const summary = now === null ? deleteSummary(old) : createSummary(kindOf(now), now)
    return { summary, significance: significanceOfLife(resource, name, now ?? old, null) }
  }
  const described = describePlain(before.value, after.value)
  return isHeartbeat(resource, name) ? { ...described, significance: 'heartbeat' } : described
}

function describeObjects({ resource, name }: NetPlace, old: JsonObject, now: JsonObject): NetDescription {
  const difference = changeOfObject(old, now)
  // Status follows from other changes, so it is listed only if nothing else differs.
  const quiet = difference.desired.length + difference.metadata.length > 0
  const told = quiet ? { ...difference, status: [] } : difference
  const summary = updateSummary(kindOf(now), told, now, old) ?? 'only what the apiserver keeps for itself'
  const again = uidOf(old) === uidOf(now) ? '' : 'deleted and created again, '
  return {
    summary: `${again}${summary}`.slice(0, 300),
    significance: again === '' ? significanceOfUpdate(resource ?? '', name ?? '', difference, now, null) : 'spec',
  }
}

/** Redacted values can be compared only by their fingerprints. */
function describeRedacted(what: string, before: NetSide, after: NetSide): NetDescription {
  if (isAbsent(before)) return { summary: `${what} created`, significance: 'spec' }
  if (isAbsent(after)) return { summary: `${what} deleted`, significance: 'spec' }
  if (before.fingerprint === null) return { summary: 'changed, now a redacted value', significance: 'spec' }
  if (after.fingerprint === null) return { summary: 'changed, was a redacted value', significance: 'spec' }
  if (compareFingerprints(before.fingerprint, after.fingerprint) !== 'changed') {
    return { summary: `same ${what} content, only labels or other metadata changed`, significance: 'metadata' }
  }
  const [old, now] = [readFingerprint(before.fingerprint), readFingerprint(after.fingerprint)]
  if (old.entries === null || now.entries === null) {
    const encrypted = reencryption(storedForm(old), storedForm(now))
    if (encrypted !== null) return describeReencryption(encrypted)
  }
  return { summary: entriesSummary(old.entries, now.entries) ?? `${what} content changed`, significance: 'spec' }
}

const storedForm = ({ encryption }: ReadFingerprint) => ({ encryption, bytes: null })

function isAbsent({ value, fingerprint }: NetSide): boolean {
  return value === null && fingerprint === null
}

function kindOf(object: JsonObject): string {
  return typeof object.kind === 'string' ? object.kind : ''
}

function uidOf({ metadata }: JsonObject): unknown {
  return isJsonObject(metadata) ? metadata.uid : undefined
}
