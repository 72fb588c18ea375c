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
  /** Only for a template with credentials. `shape` leaves them out, and `stored` says in which form they are stored. */
  readonly credentials?: { readonly exact: number; readonly shape: number; readonly stored: string }
}

const hider = createCredentialHider({ urlPasswords: true, credentials: true }, new Uint8Array(16))
const placeholders = new RegExp(placeholderPattern, 'g')

/**
 * The stored form of an unchanged credential changes with a new fingerprint key, and when it is first sealed. Such a
 * template keeps its identity, because it would otherwise start a rollout that never happened.
 */
export function templateHashOf(object: JsonObject, before: TemplateHash | null): TemplateHash {
  const { template } = objectAt(object, 'spec')
  if (!isJsonObject(template)) return { template: null }
  const text = canonical(template)
  const exact = hashOfText(text)
  const hidden = hider.inValue(Buffer.from(text), '')?.toString() ?? text
  const withoutCredentials = hidden.replace(placeholders, '$1')
  if (withoutCredentials === text) return { template: exact }
  const stored = Array.from(text.matchAll(placeholders), ([, , tag]) => tag ?? 'first').join()
  const credentials = { exact, shape: hashOfText(withoutCredentials), stored }
  const old = before?.credentials
  const isSame = old?.shape === credentials.shape && (old.exact === exact || old.stored !== stored)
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
