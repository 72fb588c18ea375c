/**
 * A fingerprint replaces a redacted value. It starts with 16 bytes of HMAC under a key that is unique to the
 * installation. The first 8 cover the content (a Secret's type and entries), so equal content matches across namespaces
 * and label changes. The last 8 cover the entire stored value, so every rewrite is visible.
 * The tag of a later key comes next (fingerprintKey.ts).
 * A Secret's type and labels can follow (secretMetadata.ts), and then either its entries (secretEntries.ts) or the
 * encryption details (encryptionAtRest.ts). Older fingerprints have only the 16 bytes.
 */

import { createHmac } from 'node:crypto'
import { stringifyExactJson } from '../../core/json/exactJson'
import type { JsonObject } from '../decode/decodeObject'
import { type Encryption, encryptionOf, readEncryption, writeEncryption } from '../decode/encryptionAtRest'
import { secretOfKey, tagBytes, tagOfKey } from './fingerprintKey'
import { readEntries, type SecretEntry, secretEntries, writeEntries } from './secretEntries'
import { readSecretMetadata, type SecretMetadata, writeSecretMetadata } from './secretMetadata'

const hmacBytes = 8
const digestBytes = 2 * hmacBytes
/** The byte before a tag. The sections after it start with 1, 2 or 3. */
const tagSection = 4

export function fingerprintOf(
  key: Uint8Array,
  value: Uint8Array,
  object: JsonObject | null,
  keepMetadata = false,
): Uint8Array {
  const content = object === null ? value : contentBytes(object, value)
  const digest = [truncatedHmac(key, 'content', content), truncatedHmac(key, 'value', value)]
  const details = object === null ? encodeEncryption(value) : encodeEntries(key, object)
  const metadata = keepMetadata && object?.kind === 'Secret' ? [writeSecretMetadata(object)] : []
  const tag = tagOfKey(key) === '' ? [] : [Uint8Array.of(tagSection), Buffer.from(tagOfKey(key), 'hex')]
  return Buffer.concat([...digest, ...tag, ...metadata, ...(details === null ? [] : [details])])
}

function encodeEncryption(value: Uint8Array): Uint8Array | null {
  const encryption = encryptionOf(value)
  return encryption === null ? null : writeEncryption(encryption)
}

function encodeEntries(key: Uint8Array, object: JsonObject): Uint8Array | null {
  const entries = secretEntries(object, (entry) => fingerprintOfEntry(key, entry))
  return entries === null ? null : writeEntries(entries)
}

export interface ParsedFingerprint {
  readonly whole: Uint8Array
  /** Empty for the database's first key. Fingerprints with different tags cannot be compared. */
  readonly keyTag: string
  readonly secret: SecretMetadata | null
  /** Null if the fingerprint has no per-entry data. */
  readonly entries: readonly SecretEntry[] | null
  /** Null if the value was not encrypted, or if the fingerprint predates this field. */
  readonly encryption: Encryption | null
}

export function readFingerprint(stored: Uint8Array): ParsedFingerprint {
  const keyTag = keyTagOf(stored)
  const { secret, rest } = readSecretMetadata(stored.subarray(digestBytes + (keyTag === '' ? 0 : 1 + tagBytes)))
  const whole = stored.subarray(0, digestBytes)
  return { whole, keyTag, secret, entries: readEntries(rest), encryption: readEncryption(rest) }
}

/** The part that equal content shares in any namespace, in hex. */
export const contentFingerprintOf = (stored: Uint8Array): string => Buffer.from(stored).toString('hex', 0, hmacBytes)

const keyTagOf = (stored: Uint8Array) =>
  stored[digestBytes] === tagSection
    ? Buffer.from(stored).toString('hex', digestBytes + 1, digestBytes + 1 + tagBytes)
    : ''

/** Fingerprints a Secret entry or a part redacted by path. Equal content gives an equal fingerprint in any object. */
export function fingerprintOfEntry(key: Uint8Array, entry: Uint8Array): Buffer {
  return truncatedHmac(key, 'entry', entry)
}

/**
 * The content of a Secret is its type, its entries and its `immutable` flag. For other objects it is everything except
 * metadata and status. For encrypted or non-object values it is the entire value.
 */
function contentBytes(object: JsonObject, value: Uint8Array): Uint8Array {
  if (object.kind === 'Secret') {
    const entries = Object.entries((object.data ?? {}) as JsonObject).sort(([a], [b]) => (a < b ? -1 : 1))
    const { type = '', stringData = null, immutable = false } = object
    return Buffer.from(stringifyExactJson([type, entries, stringData, immutable]))
  }
  if (typeof object.kind !== 'string') return value
  const { metadata: _, status: __, ...content } = object
  return Buffer.from(stringifyExactJson(content))
}

function truncatedHmac(key: Uint8Array, purpose: string, bytes: Uint8Array): Buffer {
  return createHmac('sha256', secretOfKey(key))
    .update(purpose)
    .update('\0')
    .update(bytes)
    .digest()
    .subarray(0, hmacBytes)
}

export type Comparison = 'same' | 'rewritten' | 'changed' | 'unknown'

export function compareFingerprints(before: Uint8Array, after: Uint8Array): Comparison {
  if (keyTagOf(before) !== keyTagOf(after)) return 'unknown'
  const equal = (from: number) => Buffer.compare(before.subarray(from, from + 8), after.subarray(from, from + 8)) === 0
  if (!equal(0)) return 'changed'
  return equal(hmacBytes) ? 'same' : 'rewritten'
}
