/**
 * What remains of a redacted value: sixteen bytes under a key that only this installation has. The first eight cover
 * the secret's content (type and entries), the last eight the whole stored value: equal content shows as equal across
 * namespaces and under changed labels, and any rewrite still shows as one. Behind them stand the entries, of Secrets
 * that have them in the usual form (secretEntries.ts), or how the value was encrypted (encryptionAtRest.ts); older
 * records hold the sixteen bytes only. A Secret's type and labels come before its entries (secretMetadata.ts).
 */

import { createHmac } from 'node:crypto'
import { stringifyExactJson } from '../../core/exactJson'
import type { JsonObject } from '../decode/decodeObject'
import { type Encryption, encryptionOf, readEncryption, writeEncryption } from '../decode/encryptionAtRest'
import { readEntries, type SecretEntry, secretEntries, writeEntries } from './secretEntries'
import { readSecretMetadata, type SecretMetadata, writeSecretMetadata } from './secretMetadata'

const halfBytes = 8
const wholeBytes = 2 * halfBytes

export function fingerprintOf(
  key: Uint8Array,
  value: Uint8Array,
  object: JsonObject | null,
  keepMetadata = false,
): Uint8Array {
  const content = object === null ? value : contentBytes(object, value)
  const whole = [half(key, 'content', content), half(key, 'value', value)]
  const written = object === null ? formOfEncrypted(value) : formOfEntries(key, object)
  const metadata = keepMetadata && object?.kind === 'Secret' ? [writeSecretMetadata(object)] : []
  return Buffer.concat([...whole, ...metadata, ...(written === null ? [] : [written])])
}

function formOfEncrypted(value: Uint8Array): Uint8Array | null {
  const encryption = encryptionOf(value)
  return encryption === null ? null : writeEncryption(encryption)
}

function formOfEntries(key: Uint8Array, object: JsonObject): Uint8Array | null {
  const entries = secretEntries(object, (entry) => fingerprintOfEntry(key, entry))
  return entries === null ? null : writeEntries(entries)
}

export interface ReadFingerprint {
  readonly whole: Uint8Array
  readonly secret: SecretMetadata | null
  /** Null where only the whole is known. */
  readonly entries: readonly SecretEntry[] | null
  /** Null: it was not encrypted, or is older than this was kept. */
  readonly encryption: Encryption | null
}

export function readFingerprint(stored: Uint8Array): ReadFingerprint {
  const { secret, rest } = readSecretMetadata(stored.subarray(wholeBytes))
  return { whole: stored.subarray(0, wholeBytes), secret, entries: readEntries(rest), encryption: readEncryption(rest) }
}

/** Of one entry of a Secret, or of a part redacted by its path: equal parts have equal ones wherever they stand. */
export function fingerprintOfEntry(key: Uint8Array, entry: Uint8Array): Buffer {
  return half(key, 'entry', entry)
}

/**
 * What counts as content: of a Secret its type and entries, of another object all but metadata and status. Undecodable
 * values (encrypted at rest) and those of no object have no content of their own: the value stands for it.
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

function half(key: Uint8Array, purpose: string, bytes: Uint8Array): Buffer {
  return createHmac('sha256', key).update(purpose).update('\0').update(bytes).digest().subarray(0, halfBytes)
}

export function compareFingerprints(before: Uint8Array, after: Uint8Array): 'same' | 'rewritten' | 'changed' {
  const equal = (from: number) => Buffer.compare(before.subarray(from, from + 8), after.subarray(from, from + 8)) === 0
  if (!equal(0)) return 'changed'
  return equal(halfBytes) ? 'same' : 'rewritten'
}
