import { isJsonObject } from '../core/json/jsonObject'
import { formatBytes } from './units'

/** Describes base64 data by its size. The checksum (FNV-1a) shows a change that keeps the size. */
export function describeBinary(base64: string): string {
  let hash = 0x811c9dc5
  for (let at = 0; at < base64.length; at++) hash = Math.imul(hash ^ base64.charCodeAt(at), 0x01000193)
  const bytes = Math.floor((base64.replaceAll('=', '').length * 3) / 4)
  return `(binary, ${formatBytes(bytes)}, checksum ${(hash >>> 0).toString(16).padStart(8, '0')})`
}

/** Describes `binaryData` or one of its entries. Other text, such as the mark of a redaction, is kept. */
export function describeBinaryEntries(value: unknown): unknown {
  if (typeof value === 'string') return /[^A-Za-z0-9+/=]/.test(value) ? value : describeBinary(value)
  if (!isJsonObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, entry]) => [name, describeBinaryEntries(entry)]))
}

/** Prepares an object for reading. The result cannot be applied to a cluster. */
export function withBinaryDescribed(object: unknown): unknown {
  if (!isJsonObject(object) || object.kind !== 'ConfigMap' || object.binaryData === undefined) return object
  return { ...object, binaryData: describeBinaryEntries(object.binaryData) }
}
