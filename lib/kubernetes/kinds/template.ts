import { createHash } from 'node:crypto'
import { writeJson } from '../../core/json/writeJson'
import { placeholderPattern } from '../../core/text/placeholderText'
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt } from '../decode/fields'
import { createCredentialHider } from '../redact/detect/hideCredentials'

/** Hashes parts of a spec to show whether a new generation changed the pod template or other fields. */

export interface TemplateHash {
  /** A 48-bit hash that identifies the pod template, or null if the object has none. */
  readonly template: number | null
  /** Only for a template with credentials. `shape` leaves out their fingerprints, and `tags` names the keys of those. */
  readonly credentials?: { readonly exact: number; readonly shape: number; readonly tags: string }
}

const placeholders = new RegExp(placeholderPattern, 'g')

/**
 * The stored form of an unchanged credential must start no rollout. One that is stored in clear text is therefore hashed
 * as its placeholder, and a template keeps its identity if it differs only in fingerprints from another key.
 */
export function templateHashOf(
  object: JsonObject,
  before: TemplateHash | null,
  fingerprintKey: Uint8Array | undefined,
): TemplateHash {
  const { template } = objectAt(object, 'spec')
  if (!isJsonObject(template)) return { template: null }
  const stored = canonical(template)
  const hider = fingerprintKey && createCredentialHider({ urlPasswords: true, credentials: true }, fingerprintKey)
  const text = hider?.inValue(Buffer.from(stored), '')?.toString() ?? stored
  const exact = hashOfText(text)
  const tags = Array.from(text.matchAll(placeholders), ([, , tag]) => tag ?? 'first').join()
  if (tags === '') return { template: exact }
  const credentials = { exact, shape: hashOfText(text.replace(placeholders, '$1')), tags }
  const old = before?.credentials
  const isSame = old?.shape === credentials.shape && (old.exact === exact || old.tags !== tags)
  return { template: isSame && before !== null ? before.template : exact, credentials }
}

export function restHashOf(object: JsonObject): number {
  const { template: _template, replicas: _replicas, ...rest } = objectAt(object, 'spec')
  return hashOf(rest)
}

export const hashOf = (value: unknown): number => hashOfText(canonical(value))

const hashOfText = (text: string) => createHash('sha1').update(text).digest().readUIntBE(0, 6)

function canonical(value: unknown): string {
  return writeJson(value, {
    namesOf: (object) => Object.keys(object).sort(),
    // Decoded objects can contain bigints. Converting them in a JSON.stringify replacer would be several times slower.
    scalar: (scalar) => JSON.stringify(typeof scalar === 'bigint' ? String(scalar) : scalar) ?? 'null',
  })
}
