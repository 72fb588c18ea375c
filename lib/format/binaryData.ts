import { isJsonObject } from '../core/json/jsonObject'
import { formatBytes } from './units'

/** Describes base64 data by its size. The checksum (FNV-1a) shows a change that keeps the size. */
export function describeBinary(base64: string): string {
  let hash = 0x811c9dc5
  for (let at = 0; at < base64.length; at++) hash = Math.imul(hash ^ base64.charCodeAt(at), 0x01000193)
  const bytes = Math.floor((base64.replaceAll('=', '').length * 3) / 4)
  return `(binary, ${formatBytes(bytes)}, checksum ${(hash >>> 0).toString(16).padStart(8, '0')})`
}

/** A shorter value does not get in the way, and could be an ID. */
const minGuessedChars = 1_024

function isBinary(path: string, text: string): boolean {
  const isDeclared = /^binaryData\b/.test(path)
  // A ConfigMap declares its `data` as text.
  if (!isDeclared && (text.length < minGuessedChars || /^data\b/.test(path))) return false
  if (/[^A-Za-z0-9+/=]/.test(text)) return false
  // Compressed or random bytes use the entire alphabet, unlike hex digits or words.
  return (
    isDeclared || path.endsWith('caBundle') || [/[A-Z]/, /[a-z]/, /\d/, /\+/, /\//].every((part) => part.test(text))
  )
}

/** Prepares a Kubernetes object, or its field at `path`, for reading. The result must not be applied to a cluster. */
export function withBinaryDescribed(value: unknown, path = ''): unknown {
  if (typeof value === 'string') return isBinary(path, value) ? describeBinary(value) : value
  if (Array.isArray(value)) return value.map((item) => withBinaryDescribed(item, path))
  if (!isJsonObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [name, withBinaryDescribed(field, path ? `${path}.${name}` : name)]),
  )
}
