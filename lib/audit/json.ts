import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { measureJson } from '../core/json/measureJson'

/** Reads JSON from other programs. A field that is missing or has the wrong type is returned as empty. */

export const objectIn = (value: unknown, name: string): JsonObject => {
  const found = isJsonObject(value) ? value[name] : undefined
  return isJsonObject(found) ? found : {}
}

export const textIn = (value: JsonObject, name: string): string => {
  const found = value[name]
  return typeof found === 'string' ? found : ''
}

export const listIn = (value: JsonObject, name: string): readonly unknown[] => {
  const found = value[name]
  return Array.isArray(found) ? found : []
}

export const textsIn = (value: JsonObject, name: string): string[] =>
  listIn(value, name).filter((one): one is string => typeof one === 'string')

/** Limits memory: parsing needs about 70 bytes per JSON value. Real events have one value per 10 to 30 bytes. */
export const maxValues = 2_000_000
/** The API server limits a request to 3 MiB, but a response can be larger. */
export const maxEventLength = 64 * 1024 * 1024

export const hasTooManyValues = (text: string): boolean =>
  text.length > maxValues && measureJson(text).values > maxValues

/** Null if the text is not JSON or has too many values. */
export function parsedOrNull(text: string): unknown {
  if (hasTooManyValues(text)) return null
  try {
    return JSON.parse(text)
  } catch {
    return null // The parser's error message is discarded because it can quote sensitive input.
  }
}
