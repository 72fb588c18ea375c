import { hexOfId } from '../../core/int64'

/**
 * Reads the protobuf wire format. Byte fields are slices of the input, so keeping one retains the whole message. The
 * reader runs for every field of every watch event, so it uses bigint arithmetic only for values above 49 bits.
 */

export class WireError extends Error {
  constructor(problem: string) {
    super(`The message is not valid protobuf: ${problem}.`)
    this.name = 'WireError'
  }
}

export const wireVarint = 0
export const wireFixed64 = 1
export const wireBytes = 2
export const wireFixed32 = 5

const textDecoder = new TextDecoder()
/** Preallocated bigints. They avoid a conversion for most lease IDs (0) and key versions (small). */
const smallBigInts = Array.from({ length: 1024 }, (_, i) => BigInt(i))
const emptyBytes = new Uint8Array(0)
/** Caches the hex form of IDs by their first byte. Every watch message repeats the same cluster and member ID. */
const recentIds: ({ readonly wire: Uint8Array; readonly hex: string } | undefined)[] = new Array(256)

export class Reader {
  readonly #bytes: Uint8Array
  pos = 0
  /** The end of the current message, which is the input or the innermost sub-message. */
  end: number

  constructor(bytes: Uint8Array) {
    // Slicing a Buffer is four times as slow as slicing a plain Uint8Array.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
    this.end = bytes.length
  }

  /** Next field's tag (number << 3 | wire type), or 0 at the end of the message. */
  tag(): number {
    if (this.pos >= this.end) {
      if (this.pos > this.end) throw new WireError('a field extends past the end of its message')
      return 0
    }
    const tag = this.uint()
    if (tag >>> 3 === 0) throw new WireError('field number 0')
    return tag
  }

  #byte(): number {
    const byte = this.#bytes[this.pos++]
    if (byte === undefined) throw new WireError('a field is truncated')
    return byte
  }

  /** A varint that fits in 49 bits: lengths, tags, enums. */
  uint(): number {
    let byte = this.#byte()
    if (byte < 0x80) return byte
    let value = byte & 0x7f
    for (let scale = 0x80; scale <= 2 ** 42; scale *= 0x80) {
      byte = this.#byte()
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
    }
    throw new WireError('a length or tag is too large')
  }

  uint64(): bigint {
    let byte = this.#byte()
    if (byte < 0x80) return smallBigInts[byte] ?? BigInt(byte)
    let low = byte & 0x7f
    let scale = 0x80
    for (; scale <= 2 ** 42; scale *= 0x80) {
      byte = this.#byte()
      low += (byte & 0x7f) * scale
      if (byte < 0x80) return low < 1024 ? (smallBigInts[low] ?? BigInt(low)) : BigInt(low)
    }
    let value = BigInt(low)
    for (let shift = 49n; shift < 70n; shift += 7n) {
      byte = this.#byte()
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asUintN(64, value)
    }
    throw new WireError('a varint is longer than ten bytes')
  }

  /** Reads a uint64 in the format of `hexOfId`. */
  id(): string {
    const start = this.pos
    const slot = this.#bytes[start] ?? 0
    const known = recentIds[slot]
    if (known !== undefined && this.#isNext(known.wire)) {
      this.pos += known.wire.length
      return known.hex
    }
    const hex = hexOfId(this.uint64())
    recentIds[slot] = { wire: this.#bytes.slice(start, this.pos), hex }
    return hex
  }

  #isNext(wire: Uint8Array): boolean {
    for (let at = 0; at < wire.length; at++) if (this.#bytes[this.pos + at] !== wire[at]) return false
    return true
  }

  /** int64 as bigint; negative numbers are ten bytes on the wire. */
  int64(): bigint {
    const value = this.uint64()
    return value < 0x8000000000000000n ? value : BigInt.asIntN(64, value)
  }

  /** Reads an int64 as a number, which is exact up to 2^53. */
  size(): number {
    return Number(this.int64())
  }

  bool(): boolean {
    return this.uint64() !== 0n
  }

  bytes(): Uint8Array {
    const length = this.uint()
    if (length === 0) return emptyBytes
    const start = this.pos
    this.pos = start + length
    if (this.pos > this.end) throw new WireError('a bytes field extends past the end of its message')
    return this.#bytes.subarray(start, this.pos)
  }

  string(): string {
    return textDecoder.decode(this.bytes())
  }

  /** Enters a sub-message. Pass the result to `leave` after reading its fields. */
  enter(): number {
    const outer = this.end
    const length = this.uint()
    this.end = this.pos + length
    if (this.end > outer) throw new WireError('a nested message extends past the end of its parent')
    return outer
  }

  leave(outer: number): void {
    this.end = outer
  }

  skip(tag: number): void {
    switch (tag & 7) {
      case wireVarint:
        this.uint64()
        break
      case wireFixed64:
        this.pos += 8
        break
      case wireBytes: {
        const length = this.uint()
        this.pos += length
        break
      }
      case wireFixed32:
        this.pos += 4
        break
      default:
        throw new WireError(`unknown wire type ${tag & 7}`)
    }
    if (this.pos > this.end) throw new WireError('a field extends past the end of its message')
  }
}
