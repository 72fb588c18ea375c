/** Custom resources are stored as CBOR if the API server has the feature gate CBORServingAndStorage. */
import { decode, type TagDecoder } from 'cborg'
import { stringifyExactJson } from '../../core/json/exactJson'
import { bufferOf } from './decodeObject'

/** Checks for the tag "self-described CBOR", with which the API server starts every such value. */
export const isCbor = (value: Uint8Array): boolean => value[0] === 0xd9 && value[1] === 0xd9 && value[2] === 0xf7

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

const tags: Readonly<Record<number, TagDecoder>> = {
  55799: (content) => content(),
  // This tag marks the bytes that JSON has as base64. The API server writes all text as bytes without a tag.
  22: (content) => bufferOf(content() as Uint8Array).toString('base64'),
}

/** Returns the value as the API server would store it in JSON. Returns null if it is invalid or has no JSON form. */
export function cborAsJson(value: Uint8Array): Buffer | null {
  try {
    const options = { tags, useMaps: true, rejectDuplicateMapKeys: true, allowUndefined: false }
    return Buffer.from(stringifyExactJson(toJson(decode(value, options))))
  } catch {
    return null
  }
}

function toJson(part: unknown): unknown {
  if (part instanceof Uint8Array) return utf8.decode(part)
  if (Array.isArray(part)) return part.map(toJson)
  if (!(part instanceof Map)) return part
  const object = Object.fromEntries([...part].map(([name, inner]) => [String(toJson(name)), toJson(inner)]))
  // A field that is dropped here could not be redacted.
  if (Object.keys(object).length < part.size) throw new Error('A field name is repeated.')
  return object
}
