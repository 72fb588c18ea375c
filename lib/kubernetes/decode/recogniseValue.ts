/** Detects a value's encoding from its bytes, and never throws. `note` explains any incomplete decoding. */
import { parseExactJson } from '../../core/json/exactJson'
import { cborAsJson, isCbor } from './cbor'
import { bufferOf, decodeObject, isJsonObject, isKubernetesProtobuf, type JsonObject } from './decodeObject'
import { encryptionOf } from './encryptionAtRest'
import { plainText } from './plainText'

export type Recognised =
  | { readonly encoding: 'kubernetes'; readonly object: JsonObject; readonly note: string | null }
  | { readonly encoding: 'json'; readonly object: unknown; readonly text: string; readonly note: null }
  | { readonly encoding: 'text'; readonly text: string; readonly note: null }
  | { readonly encoding: 'encrypted' | 'binary'; readonly note: string }

const partialNote = 'Some fields are not in the schema that etcdscope has. They are shown by protobuf field number.'

export function recogniseValue(value: Uint8Array): Recognised {
  const bytes = bufferOf(value)
  if (isKubernetesProtobuf(bytes)) return recogniseProtobuf(bytes)
  const encryption = encryptionOf(bytes)
  if (encryption !== null) {
    const by = encryption.provider === 'unknown' ? '' : ` (${encryption.provider})`
    const key = encryption.key === '' ? '' : ` with key ${encryption.key}`
    return { encoding: 'encrypted', note: `Encrypted at rest by the apiserver${by}${key}.` }
  }
  if (isCbor(bytes)) {
    const recognised = recogniseJson(cborAsJson(bytes)?.toString() ?? '')
    if (recognised?.encoding === 'kubernetes') return recognised
    return { encoding: 'binary', note: 'The value is CBOR, but it is not a valid Kubernetes object.' }
  }
  const text = plainText(bytes)
  if (text === null) return { encoding: 'binary', note: 'The value is neither text nor a supported binary format.' }
  return recogniseJson(text) ?? { encoding: 'text', text, note: null }
}

function recogniseProtobuf(bytes: Buffer): Recognised {
  const decoded = decodeObject(bytes)
  if (decoded.object !== undefined) {
    return { encoding: 'kubernetes', object: decoded.object, note: decoded.undecoded === '' ? null : partialNote }
  }
  return { encoding: 'binary', note: `The value has a Kubernetes header but cannot be decoded: ${decoded.failure}.` }
}

function recogniseJson(text: string): Recognised | null {
  const parsed = parseContainer(text)
  if (parsed === undefined) return null
  if (isKubernetesJson(parsed)) return { encoding: 'kubernetes', object: parsed, note: null }
  return { encoding: 'json', object: parsed, text, note: null }
}

/** Parses a JSON object or array. Returns undefined for anything else, including a bare number or string. */
export function parseContainer(text: string): unknown {
  const first = /^\s*([[{])/.exec(text.slice(0, 64))
  if (first === null) return undefined
  try {
    return parseExactJson(text)
  } catch {
    return undefined // Invalid JSON is treated as plain text.
  }
}

export function isKubernetesJson(value: unknown): value is JsonObject {
  return (
    isJsonObject(value) &&
    typeof value.apiVersion === 'string' &&
    typeof value.kind === 'string' &&
    isJsonObject(value.metadata)
  )
}
