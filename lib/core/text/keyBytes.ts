import { badRequest } from '../errors'

/** Keys are bytes. The API represents them as text if they are valid UTF-8, and as base64 otherwise. */

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const encoder = new TextEncoder()

export function bytesOfText(text: string): Uint8Array {
  return encoder.encode(text)
}

/** Accepts both alphabets. Unlike `Buffer`, it works in a browser and throws if the text is invalid. */
export function bytesOfBase64(base64: string): Uint8Array {
  const binary = atob(base64.replaceAll('-', '+').replaceAll('_', '/'))
  return Uint8Array.from(binary, (char) => char.charCodeAt(0))
}

/** Null when the bytes are not valid UTF-8. */
export function textOfBytes(bytes: Uint8Array): string | null {
  try {
    return strict.decode(bytes)
  } catch {
    return null // the decoder reports invalid UTF-8 only by throwing
  }
}

export function keyFieldsOf(key: Uint8Array): { key: string } | { keyBase64: string } {
  const text = textOfBytes(key)
  return text === null ? { keyBase64: Buffer.from(key).toString('base64') } : { key: text }
}

/** Returns the key of a request. Throws BAD_REQUEST unless exactly one of `key` and `keyBase64` is set. */
export function keyOf(input: { key?: string | undefined; keyBase64?: string | undefined }): Uint8Array {
  const key = keyIfGiven(input)
  if (!key) throw badRequest('key', 'key is missing. Specify key, or keyBase64 for a binary key.')
  return key
}

export function keyIfGiven(input: { key?: string | undefined; keyBase64?: string | undefined }): Uint8Array | null {
  if (input.key !== undefined && input.keyBase64 !== undefined) {
    throw badRequest('keyBase64', 'Specify either key or keyBase64, not both.')
  }
  if (input.key !== undefined) return bytesOfText(input.key)
  if (input.keyBase64 === undefined) return null
  if (!/^[A-Za-z0-9+/_-]+={0,2}$/.test(input.keyBase64)) {
    throw badRequest('keyBase64', 'keyBase64 is not valid base64.')
  }
  return new Uint8Array(Buffer.from(input.keyBase64, 'base64'))
}

/** The half-open range [from, to). An empty `to` means no upper bound. */
export interface KeyBounds {
  readonly from: Uint8Array
  readonly to: Uint8Array
}

export function keyRange(key: Uint8Array): KeyBounds {
  return { from: key, to: Buffer.concat([key, Buffer.of(0)]) }
}

export function overlap(a: KeyBounds, b: KeyBounds): boolean {
  const startsBefore = ({ from }: KeyBounds, { to }: KeyBounds) => to.length === 0 || Buffer.compare(from, to) < 0
  return startsBefore(a, b) && startsBefore(b, a)
}

export function prefixRange(prefix: string | Uint8Array): KeyBounds {
  const from = typeof prefix === 'string' ? bytesOfText(prefix) : prefix
  for (let i = from.length - 1; i >= 0; i--) {
    const byte = from[i]
    if (byte !== undefined && byte < 0xff) {
      // Buffer's slice method would share memory instead of copying.
      const to = Uint8Array.prototype.slice.call(from, 0, i + 1)
      to[i] = byte + 1
      return { from, to }
    }
  }
  return { from, to: new Uint8Array(0) }
}

/** Returns the prefix of a request, which is empty by default. Throws BAD_REQUEST for invalid base64. */
export function prefixOf(input: { prefix?: string | undefined; prefixBase64?: string | undefined }): Uint8Array {
  if (input.prefixBase64 === undefined) return bytesOfText(input.prefix ?? '')
  if (!/^[A-Za-z0-9+/_-]*={0,2}$/.test(input.prefixBase64)) {
    throw badRequest('prefixBase64', 'prefixBase64 is not valid base64.')
  }
  return new Uint8Array(Buffer.from(input.prefixBase64, 'base64'))
}

/** Tests for a range from `etcdctl --prefix`: the end is the key with its last byte incremented, or 0 for all keys. */
export function isPrefixRange(key: Uint8Array, rangeEnd: Uint8Array): boolean {
  const isAll = rangeEnd.length === 1 && rangeEnd[0] === 0
  if (isAll) return key.length === 0 || (key.length === 1 && key[0] === 0)
  const last = key.length - 1
  return (
    last >= 0 &&
    rangeEnd.length === key.length &&
    key.every((byte, i) => rangeEnd[i] === (i === last ? byte + 1 : byte))
  )
}
