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

export function varintsOf(numbers: ArrayLike<number>): Buffer {
  const bytes = Buffer.allocUnsafe(numbers.length * maxBytes)
  let at = 0
  for (let index = 0; index < numbers.length; index++) {
    let rest = numbers[index] ?? 0
    while (rest > 0x7f) {
      bytes[at++] = (rest & 0x7f) | 0x80
      rest = Math.floor(rest / 128)
    }
    bytes[at++] = rest
  }
  return bytes.subarray(0, at)
}

/** Reads a whole list. It is several times as fast as `readVarint` for each number. */
export function readVarints(bytes: Uint8Array): Float64Array {
  const numbers = new Float64Array(bytes.length)
  let count = 0
  let value = 0
  let scale = 1
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0
    value += (byte & 0x7f) * scale
    scale *= 128
    if (byte >= 0x80) continue
    numbers[count++] = value
    value = 0
    scale = 1
  }
  return numbers.subarray(0, count)
}
