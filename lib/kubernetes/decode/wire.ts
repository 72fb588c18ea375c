/**
 * Reads the protobuf wire format from a buffer. A malformed length, tag or varint throws {@link ProtobufError} instead
 * of reading past the end. The entry points of this directory catch that error.
 */
import type { FieldReuse } from './decodedFields'
import { internText } from './internText'

export class ProtobufError extends Error {
  override readonly name = 'WireError'
}

/** Well above the nesting of real objects (about 20), and well below the call stack limit. */
export const maxDepth = 128

export class WireCursor {
  readonly bytes: Buffer
  at: number
  depth = 0
  /** The bytes that could not be decoded, as Latin-1. They are kept to detect a write that changes only these bytes. */
  undecoded = ''
  /** Leaves the field sets in managedFields as text, because comparing them does not require parsing. */
  readonly fieldSetsAsText: boolean
  readonly reuse: FieldReuse | undefined

  constructor(bytes: Buffer, at: number, fieldSetsAsText: boolean, reuse?: FieldReuse) {
    this.bytes = bytes
    this.at = at
    this.fieldSetsAsText = fieldSetsAsText
    this.reuse = reuse
  }

  /** Reads an unsigned varint of up to five bytes, as used for tags and lengths. */
  varint32(): number {
    const { bytes } = this
    const first = bytes[this.at]
    if (first !== undefined && first < 0x80) {
      this.at++
      return first
    }
    let value = 0
    let scale = 1
    for (let i = 0; i < 5; i++) {
      const byte = bytes[this.at++]
      if (byte === undefined) throw new ProtobufError('ends inside a number')
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
      scale *= 128
    }
    throw new ProtobufError('a length or tag is out of range')
  }

  /** Reads a signed 64-bit varint. Returns a number if it is a safe integer, and a bigint otherwise. */
  int64(): number | bigint {
    const { bytes } = this
    let low = 0
    let scale = 1
    const start = this.at
    // Seven bytes carry 49 bits, which fit a double exactly. Only negative and very large numbers need more.
    for (let i = 0; i < 7; i++) {
      const byte = bytes[this.at++]
      if (byte === undefined) throw new ProtobufError('ends inside a number')
      low += (byte & 0x7f) * scale
      if (byte < 0x80) return low
      scale *= 128
    }
    this.at = start
    let value = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = bytes[this.at++]
      if (byte === undefined) throw new ProtobufError('ends inside a number')
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) {
        const signed = BigInt.asIntN(64, value)
        const number = Number(signed)
        return Number.isSafeInteger(number) ? number : signed
      }
    }
    throw new ProtobufError('a number is longer than 64 bits')
  }

  /** Reads a length prefix and returns the end position of the field. Throws if that exceeds `limit`. */
  lengthEnd(limit: number): number {
    const end = this.varint32() + this.at
    if (end > limit) throw new ProtobufError('a field is longer than what holds it')
    return end
  }

  text(end: number): string {
    const { at } = this
    this.at = end
    return internText(this.bytes, at, end)
  }

  base64(end: number): string {
    const { at } = this
    this.at = end
    return this.bytes.toString('base64', at, end)
  }

  double(end: number): number {
    const { at } = this
    if (at + 8 > end) throw new ProtobufError('ends inside a number')
    this.at = at + 8
    return this.bytes.readDoubleLE(at)
  }

  /** Skips the field whose tag was just read, and adds its bytes to `undecoded`. */
  skip(tag: number, end: number): void {
    const [wireType, start] = [tag & 7, this.at]
    if (wireType === 0) this.int64()
    else if (wireType === 1) this.at += 8
    else if (wireType === 2) this.at = this.lengthEnd(end)
    else if (wireType === 5) this.at += 4
    else throw new ProtobufError(`wire type ${wireType} is not in use`)
    if (this.at > end) throw new ProtobufError('a field is longer than what holds it')
    this.undecoded += ` ${tag} ${this.bytes.toString('latin1', start, this.at)}`
  }
}
