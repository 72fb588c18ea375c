import { readVarint } from './varint'

/**
 * Decodes the PATCH encoding, which only older versions wrote. It consists of the lengths of the prefix and the suffix
 * shared with the base, as varints, followed by the bytes in between.
 */

/** Throws RangeError if the patch does not match its base. */
export function applyPatch(patch: Uint8Array, base: Uint8Array, length: number): Uint8Array {
  const head = readVarint(patch, 0)
  const tail = readVarint(patch, head.end)
  const middle = patch.subarray(tail.end)
  const fits = head.value + tail.value <= base.length && head.value + middle.length + tail.value === length
  if (!fits) throw new RangeError('the patch does not match its base value')
  const value = new Uint8Array(length)
  value.set(base.subarray(0, head.value))
  value.set(middle, head.value)
  value.set(base.subarray(base.length - tail.value), head.value + middle.length)
  return value
}
