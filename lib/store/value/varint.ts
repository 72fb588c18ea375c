/** Unsigned varints, with seven bits per byte and the lowest bits first. */

/** Enough for every safe integer. */
const maxBytes = 8

export function readVarint(bytes: Uint8Array, from: number): { value: number; end: number } {
  let value = 0
  let scale = 1
  for (let at = from; at < from + maxBytes; at++) {
    const byte = bytes[at]
    if (byte === undefined) break
    value += (byte & 0x7f) * scale
    if (byte < 0x80) return { value, end: at + 1 }
    scale *= 128
  }
  throw new RangeError('a varint is truncated')
}

export function varintsOf(numbers: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(numbers.length * maxBytes)
  let at = 0
  for (const number of numbers) {
    let rest = number
    while (rest > 0x7f) {
      bytes[at++] = (rest & 0x7f) | 0x80
      rest = Math.floor(rest / 128)
    }
    bytes[at++] = rest
  }
  return bytes.subarray(0, at)
}
