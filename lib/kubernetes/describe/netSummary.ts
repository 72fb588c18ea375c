/**
 * Summarises and classifies the net difference between two values of a key, across any number of writes.
 * describeObject.ts does the same for a single write.
 */
import type { Significance } from '../../contract/history/change'
import { areComparable, withoutFingerprints } from '../../core/text/placeholderText'
import { decodeStored } from '../decode/decodedObjectCache'
import { isJsonObject, type JsonObject, kindOf } from '../decode/decodeObject'
import { describeReencryption, reencryption, storedFormOf } from '../decode/encryptionAtRest'
import { compareFingerprints, type ParsedFingerprint, readFingerprint } from '../redact/fingerprint'
import { entriesSummary } from '../redact/secretEntries'
import { describeAcrossKeys } from './acrossKeys'
import { changeOfObject } from './objectChange'
import { createSummary, deleteSummary, updateSummary } from './objectSummary'
import { routineSignificance, significanceOfCreateOrDelete, significanceOfUpdate } from './significance'
import { withUnknownParts } from './unknownParts'

/** One side of the comparison. If both fields are null, the key does not exist on that side. */
export interface NetSide {
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
}

export interface NetSubject {
  /** The key as text. It determines whether the summary may quote a value that is not a Kubernetes object. */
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
  subject: NetSubject,
  before: NetSide,
  after: NetSide,
  describePlain: (before: Uint8Array | null, after: Uint8Array | null) => NetDescription,
): NetDescription {
  if (before.fingerprint !== null || after.fingerprint !== null)
    return describeRedacted(subject.resource === 'secrets' ? 'Secret' : 'redacted value', before, after)
  if (before.value !== null && after.value !== null && !areComparable(before.value, after.value)) {
    const [was, is] = withoutFingerprints(before.value, after.value)
    return withUnknownParts(describeNet(subject, { ...before, value: was }, { ...after, value: is }, describePlain))
  }
  const old = before.value === null ? null : decodeStored(before.value).object
  const now = after.value === null ? null : decodeStored(after.value).object
  const [resource, name] = [subject.resource ?? '', subject.name ?? '']
  if (before.value !== null && after.value !== null) {
    if (old !== null && now !== null) return describeObjects(subject, old, now)
    const encrypted = reencryption(storedFormOf(before.value), storedFormOf(after.value))
    if (encrypted !== null) return describeReencryption(encrypted)
  } else if (now !== null || old !== null) {
    const summary = now === null ? deleteSummary(old) : createSummary(kindOf(now), now)
    return { summary, significance: significanceOfCreateOrDelete(resource, name, now ?? old, null) }
  }
  const described = describePlain(before.value, after.value)
  return { ...described, significance: routineSignificance(resource, name, null, null) ?? described.significance }
}

export function describeObjects({ resource, name }: NetSubject, old: JsonObject, now: JsonObject): NetDescription {
  const difference = changeOfObject(old, now)
  // Status changes usually result from other changes, so they are listed only if nothing else differs.
  const omitStatus = difference.desired.length + difference.metadata.length > 0
  const metadata = difference.metadata.filter(({ path }) => path[1] !== 'uid' && path[1] !== 'creationTimestamp')
  const reported = omitStatus ? { ...difference, metadata, status: [] } : difference
  const summary = updateSummary(kindOf(now), reported, now, old) ?? 'only what the apiserver keeps for itself'
  const recreatedPrefix = uidOf(old) === uidOf(now) ? '' : 'deleted and created again, '
  return {
    summary: `${recreatedPrefix}${summary}`.slice(0, 300),
    significance:
      recreatedPrefix === '' ? significanceOfUpdate(resource ?? '', name ?? '', difference, now, null) : 'spec',
  }
}

/** Redacted values can be compared only by their fingerprints. */
function describeRedacted(label: string, before: NetSide, after: NetSide): NetDescription {
  if (isAbsent(before)) return { summary: `${label} created`, significance: 'spec' }
  if (isAbsent(after)) return { summary: `${label} deleted`, significance: 'spec' }
  if (before.fingerprint === null) return { summary: 'changed, now a redacted value', significance: 'spec' }
  if (after.fingerprint === null) return { summary: 'changed, was a redacted value', significance: 'spec' }
  const compared = compareFingerprints(before.fingerprint, after.fingerprint)
  if (compared === 'unknown') return describeAcrossKeys(before.fingerprint, after.fingerprint)
  if (compared !== 'changed') {
    return { summary: `same ${label} content, only labels or other metadata changed`, significance: 'metadata' }
  }
  const [old, now] = [readFingerprint(before.fingerprint), readFingerprint(after.fingerprint)]
  if (old.entries === null || now.entries === null) {
    const encrypted = reencryption(storedForm(old), storedForm(now))
    if (encrypted !== null) return describeReencryption(encrypted)
  }
  return { summary: entriesSummary(old.entries, now.entries) ?? `${label} content changed`, significance: 'spec' }
}

const storedForm = ({ encryption }: ParsedFingerprint) => ({ encryption, bytes: null })

function isAbsent({ value, fingerprint }: NetSide): boolean {
  return value === null && fingerprint === null
}

function uidOf({ metadata }: JsonObject): unknown {
  return isJsonObject(metadata) ? metadata.uid : undefined
}
