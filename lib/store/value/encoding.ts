import { constants, crc32, deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Integer } from './integer'
import { applySplice, spliceOf } from './splice'

/** Encodes a value as a splice (a delta against earlier values), as deflated bytes, or raw if neither saves space. */

/** The encoding codes of the file format. The codes 2 and 3 are not used. */
export const SPLICE = 0
export const DEFLATE = 1
export const RAW = 4

/** The earlier values that a delta copies from: the main one (`base`) and a second one (`aid`). Null if unused. */
export interface Sources<T> {
  readonly base: T | null
  readonly aid: T | null
}

export interface EncodedValue {
  readonly encoding: number
  readonly bytes: Uint8Array
  readonly usesBase: boolean
  readonly usesAid: boolean
}

const noBytes = new Uint8Array(0)
/** The size of deflate's window. */
const windowBytes = 32 * 1024
/** Smaller values are stored raw, because references to earlier values would cost more than they save. */
const tinyBytes = 32
/** Larger values use the fastest compression level, so that they do not delay the batch. */
const largeBytes = 256 * 1024
/** The number of bytes sampled to distinguish random data from text or protobuf. */
const sampledBytes = 512
/** Random bytes show about 221 distinct values in 512; text and protobuf stay below 170. */
const randomDistinct = 200
/** Random bytes show about 100 distinct values in the first 128, so most text is recognized early. */
const [earlyCheckBytes, earlyCheckDistinct] = [128, 70]
/** A delta of at most this fraction of the value's size is used directly. A larger one is compared with deflate. */
const goodShare = 0.25
const tolerableShare = 0.5
/**
 * A delta larger than `goodShare` is used only if deflate's output is more than this many times the delta's size.
 * Deflate is preferred, because decoding a delta also needs the earlier values.
 */
const deflatePreference = 1.5

/**
 * The length and CRC-32 in one int64. It finds candidates for deduplication and detects corruption on disk. It is eight
 * times faster than SHA-256, which took a tenth of the time of a backfill.
 */
export function hashOf(value: Uint8Array): bigint {
  return (BigInt(value.length) << 32n) | BigInt(crc32(value))
}

/** The length that {@link hashOf} has stored. */
export const lengthInHash = (hash: Integer): number =>
  typeof hash === 'number' ? Math.floor(hash / 2 ** 32) : Number(BigInt.asUintN(63, hash) >> 32n)

/** The CRC-32 that {@link hashOf} has stored. */
export const crcInHash = (hash: Integer): number =>
  typeof hash === 'number' ? hash >>> 0 : Number(BigInt.asUintN(32, hash))

/** Chooses the encoding of a value. The aid is ignored if there is no base. */
export function encodeValue(value: Uint8Array, { base, aid }: Sources<Uint8Array>): EncodedValue {
  const raw = { encoding: RAW, bytes: value, usesBase: false, usesAid: false }
  if (value.length < tinyBytes) return raw
  if (looksRandom(value) && (base === null || !resembles(value, base))) return raw
  const splice = base && spliceOf(value, base, aid, Math.floor(value.length * tolerableShare))
  const spliced = splice && {
    encoding: SPLICE,
    bytes: splice.bytes,
    usesBase: splice.usesBase,
    usesAid: splice.usesAid,
  }
  if (spliced !== null && spliced.bytes.length <= value.length * goodShare) return spliced
  const bytes = deflateRawSync(value, deflateOptionsFor(value))
  if (spliced !== null && spliced.bytes.length * deflatePreference < bytes.length) return spliced
  return bytes.length >= value.length ? raw : { ...raw, encoding: DEFLATE, bytes }
}

/** Reverses {@link encodeValue}. Throws if the bytes are corrupt. The caller must also check the hash. */
export function decodeValue(
  encoding: number,
  bytes: Uint8Array,
  length: number,
  { base, aid }: Sources<Uint8Array>,
): Uint8Array {
  if (encoding === RAW) return bytes
  if (encoding === SPLICE) return applySplice(bytes, base ?? noBytes, aid, length)
  if (encoding !== DEFLATE) throw new RangeError(`encoding ${encoding} is unknown`)
  // Limits the output to one byte more than expected. That detects a wrong length without exhausting memory.
  return inflateRawSync(bytes, { chunkSize: Math.max(64, length + 1), maxOutputLength: length + 1 })
}

/** For small values, zlib's setup costs more than the compression, so the window is sized to just cover the value. */
function deflateOptionsFor(value: Uint8Array) {
  const { length } = value
  const reach = length + 300
  const windowBits = Math.min(15, Math.max(9, 32 - Math.clz32(reach - 1)))
  const memLevel = reach <= 4096 ? 4 : reach <= 16_384 ? 6 : 8
  return {
    windowBits,
    memLevel,
    level: length >= largeBytes ? 1 : 6,
    strategy: isRandomText(value) ? constants.Z_HUFFMAN_ONLY : constants.Z_DEFAULT_STRATEGY,
    chunkSize: Math.min(64 * 1024, Math.max(256, length + 64)),
  }
}

const probes = { count: 16, bytes: 8, fromLength: 16 * 1024 }

/**
 * Whether a large value is base64 or hex digits without repetition. Searching it for matches would take two thirds of
 * deflate's time, and would not make the result smaller.
 */
function isRandomText(value: Uint8Array): boolean {
  if (value.length < probes.fromLength) return false
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  const step = Math.floor(value.length / probes.count)
  for (let at = step >> 1; at + probes.bytes <= value.length; at += step) {
    const probe = bytes.subarray(at, at + probes.bytes)
    if (/[^\w+/\n-]/.test(probe.toString('latin1'))) return false
    if (bytes.subarray(Math.max(0, at - windowBytes), at).includes(probe)) return false
  }
  return true
}

const seen = new Uint8Array(256)

function looksRandom(value: Uint8Array): boolean {
  if (value.length < sampledBytes) return false
  seen.fill(0)
  let distinct = 0
  const start = (value.length - sampledBytes) >> 1
  for (let at = 0; at < sampledBytes; at++) {
    const byte = value[start + at] ?? 0
    distinct += 1 - (seen[byte] ?? 0)
    seen[byte] = 1
    if (at === earlyCheckBytes && distinct < earlyCheckDistinct) return false
  }
  return distinct > randomDistinct
}

/** Whether sampled bytes of the value equal those of the base, when aligned at the start or at the end. */
function resembles(value: Uint8Array, base: Uint8Array): boolean {
  const shorter = Math.min(value.length, base.length)
  const step = Math.max(1, shorter >> 6)
  let same = 0
  for (let at = 0; at < shorter; at += step) {
    if (value[at] === base[at]) same++
    if (value[value.length - 1 - at] === base[base.length - 1 - at]) same++
  }
  return same > 16
}
