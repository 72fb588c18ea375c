import { createHash, type Hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { crcInHash } from '../value/encoding'
import type { Integer } from '../value/integer'

/**
 * Defines the canonical bytes of a chain link and its hash, for both writing and verification. README.md in this
 * directory gives an overview of the chain. In format 1, integers are big-endian. `text` (UTF-8) and `bytes` have a u32
 * length prefix, where 2^32 - 1 means null.
 *
 *     hash = SHA-512/256( previous hash (32 bytes; zeros before the first) ‖ u8 format ‖ change … ‖ end )
 *     change = u8 1 ‖ i64 revision ‖ u32 ordinal ‖ u8 op ‖ u8 significance ‖ u8 origin ‖ u8 at_source ‖ f64 at_ms
 *            ‖ i64 create_revision ‖ i64 version ‖ i64 lease id ‖ u32 value_bytes ‖ bytes key ‖ bytes fingerprint
 *            ‖ text resource ‖ text namespace ‖ text name ‖ text manager ‖ text summary ‖ bytes value
 *     end    = u8 0 ‖ u8 kind ‖ u32 epoch ‖ i64 through revision ‖ i64 through ordinal (-1: all) ‖ u32 changes ‖ text body
 *
 * A change's checksum is the CRC-32 of its bytes up to the value's content, seeded with the value's CRC-32, which the
 * store already computes. Checksums only locate an altered row. The hash is what detects tampering.
 */

/** SHA-512/256 is part of FIPS 180-4. On a CPU without SHA instructions, it takes 40% of the time of SHA-256. */
const algorithm = 'sha512-256'
export const linkFormat = 1
export const genesisHash: Uint8Array = new Uint8Array(32)
export const bytesPerChecksum = 4

/** The hashed fields of a change. Enums are hashed as codes and names as text. Database IDs are never hashed. */
export interface ChainedChange<Int64 extends Integer = bigint> {
  readonly revision: Int64
  readonly ordinal: number
  readonly op: number
  readonly significance: number
  readonly origin: number
  readonly atSource: number
  readonly atMs: number
  readonly createRevision: Int64
  readonly version: Int64
  readonly leaseId: Int64
  readonly valueBytes: number
  readonly key: Uint8Array
  readonly fingerprint: Uint8Array | null
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
  readonly manager: string | null
  readonly summary: string | null
  readonly value: Uint8Array | null
  /** `hashOf(value)`. Its low 32 bits are the CRC-32. */
  readonly valueHash: Int64 | null
}

export interface LinkEnd {
  readonly kind: number
  readonly epoch: number
  readonly throughRevision: bigint
  readonly throughOrdinal: number | null
  readonly changes: number
  readonly body: string | null
}

export type LinkHasher = ReturnType<typeof createLinkHasher>

/** Input is buffered, because each hash update call costs as much as hashing hundreds of bytes. */
const scratchBytes = 256 * 1024
const nullLength = 0xffffffff
/** The size of a change's numeric fields and its eight length prefixes. */
const fixedBytes = 53 + 8 * 4
const bytesPerUtf16Unit = 3
const shortText = 48

export function createLinkHasher() {
  let scratch = Buffer.allocUnsafe(scratchBytes)
  let view = new DataView(scratch.buffer, scratch.byteOffset, scratch.length)
  let used = 0
  let hash: Hash = createHash(algorithm)

  function flush(): void {
    if (used > 0) hash.update(scratch.subarray(0, used))
    used = 0
  }

  function ensureCapacity(bytes: number): void {
    if (used + bytes <= scratch.length) return
    flush()
    if (bytes <= scratch.length) return
    scratch = Buffer.allocUnsafe(bytes)
    view = new DataView(scratch.buffer, scratch.byteOffset, scratch.length)
  }

  function putByte(value: number): void {
    if (!Number.isInteger(value) || value < 0 || value > 0xff)
      throw new RangeError(`${value} is not a valid 8-bit code`)
    view.setUint8(used, value)
    used += 1
  }
  function putUint32(value: number): void {
    if (value >>> 0 !== value) throw new RangeError(`${value} is not a valid 32-bit count`)
    view.setUint32(used, value)
    used += 4
  }
  function putInt64(value: Integer): void {
    if (typeof value === 'bigint') view.setBigInt64(used, value)
    else {
      view.setInt32(used, Math.floor(value / 2 ** 32))
      view.setUint32(used + 4, value >>> 0)
    }
    used += 8
  }
  function putBytes(value: Uint8Array | null): void {
    putUint32(value === null ? nullLength : value.length)
    if (value === null) return
    scratch.set(value, used)
    used += value.length
  }
  /** Most strings are short and ASCII. For those, a loop is faster than a call into native code. */
  function putShortAscii(text: string): boolean {
    if (text.length > shortText) return false
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i)
      if (unit > 0x7f) return false
      scratch[used + i] = unit
    }
    used += text.length
    return true
  }
  function putText(text: string | null): void {
    const at = used
    used += 4
    if (text !== null && !putShortAscii(text)) used += scratch.write(text, used, 'utf8')
    view.setUint32(at, text === null ? nullLength : used - at - 4)
  }

  function putFields(change: ChainedChange<Integer>): void {
    putByte(1)
    putInt64(change.revision)
    putUint32(change.ordinal)
    putByte(change.op)
    putByte(change.significance)
    putByte(change.origin)
    putByte(change.atSource)
    view.setFloat64(used, change.atMs)
    used += 8
    putInt64(change.createRevision)
    putInt64(change.version)
    putInt64(change.leaseId)
    putUint32(change.valueBytes)
    putBytes(change.key)
    putBytes(change.fingerprint)
    putText(change.resource)
    putText(change.namespace)
    putText(change.name)
    putText(change.manager)
    putText(change.summary)
    putUint32(change.value === null ? nullLength : change.value.length)
  }

  return {
    begin(previous: Uint8Array): void {
      hash = createHash(algorithm)
      used = 0
      hash.update(previous)
      putByte(linkFormat)
    },
    /** Returns the change's checksum. Throws RangeError if a number is out of range for its field. */
    add(change: ChainedChange<Integer>): number {
      ensureCapacity(maxEncodedSize(change))
      const start = used
      putFields(change)
      const seed = change.valueHash === null ? 0 : crcInHash(change.valueHash)
      const checksum = crc32(scratch.subarray(start, used), seed)
      if (change.value !== null) {
        if (used + change.value.length <= scratch.length) {
          scratch.set(change.value, used)
          used += change.value.length
        } else {
          flush()
          hash.update(change.value)
        }
      }
      return checksum
    },
    end(end: LinkEnd): Buffer {
      ensureCapacity(64 + (end.body?.length ?? 0) * bytesPerUtf16Unit)
      putByte(0)
      putByte(end.kind)
      putUint32(end.epoch)
      putInt64(end.throughRevision)
      putInt64(BigInt(end.throughOrdinal ?? -1))
      putUint32(end.changes)
      putText(end.body)
      flush()
      return hash.digest()
    },
  }
}

function maxEncodedSize(change: ChainedChange<Integer>): number {
  const units =
    lengthOf(change.resource) +
    lengthOf(change.namespace) +
    lengthOf(change.name) +
    lengthOf(change.manager) +
    lengthOf(change.summary)
  return fixedBytes + change.key.length + (change.fingerprint?.length ?? 0) + units * bytesPerUtf16Unit
}

function lengthOf(text: string | null): number {
  return text === null ? 0 : text.length
}
