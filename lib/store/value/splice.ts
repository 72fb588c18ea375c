import { digitsOf, isUid, PackedWriter, readPacked, uidLength } from './hexDigits'
import { readVarint } from './varint'

/**
 * Delta-encodes a value as copies from two earlier values. The first, the base, is usually the previous version. The
 * second, the aid, is a recent value with the same type of change, such as another Pod that started. New UIDs and
 * digests are packed to half their length. On a recorded Kubernetes history, the result is half the size of deflate
 * with the base as dictionary, and no slower.
 *
 * Format: a sequence of operations, each a varint (n * 8 + code) followed by its operands:
 *
 *     0  n literal bytes follow
 *     1  n hex digits follow, two per byte; if n = 0, a UID follows as 16 bytes
 *     2  copy n bytes from the base, at the same offset relative to the output as the previous copy from it
 *     3  copy n bytes from the base, starting where the previous copy from it ended
 *     4  copy n bytes from the base; a zigzag varint follows with the distance from the position of code 2
 *     5  6  7  like 2, 3 and 4, but from the aid followed by the output so far
 */

const LITERAL = 0
const PACKED = 1
const FROM_BASE = 2
const FROM_AID = 5
/** The copy modes, which are added to FROM_BASE or FROM_AID. */
const ALIGNED = 0
const CONTINUED = 1
const DISTANT = 2

/** Shorter copies cost as much as literal bytes. */
const minMatch = 4
/** A copy with an explicit distance costs a few more bytes. */
const minDistantMatch = 5
/** A match of this length at the previous copy's offset is accepted without searching for a better one. */
const goodAlignedMatch = 16
/** After this many bytes without a good match, the text is assumed to be random, and short matches are ignored. */
const randomAfterBytes = 4096
/** Sources are indexed by the four bytes at every fourth position. Matches are then extended backwards. */
const gramBytes = 4
const smallestTable = 8
const largestTable = 16
const empty = -1

const noBytes = new Uint8Array(0)
const emptyView = new DataView(noBytes.buffer)

interface Source {
  readonly bytes: Uint8Array
  readonly view: DataView
  readonly table: Int32Array
  bits: number
  /** The offset in the source minus the offset in the value, as of the previous copy. */
  shift: number
  end: number
}

/** The tables are reused, because only one splice is built at a time. */
const baseTable = new Int32Array(1 << largestTable)
const aidTable = new Int32Array(1 << largestTable)
const ownTable = new Int32Array(1 << largestTable)
const out = new PackedWriter()

export interface Splice {
  readonly bytes: Uint8Array
  readonly usesBase: boolean
  readonly usesAid: boolean
}

/** Returns null if the result would be longer than `limitBytes`. */
export function spliceOf(
  value: Uint8Array,
  base: Uint8Array,
  aid: Uint8Array | null,
  limitBytes: number,
): Splice | null {
  const a = sourceOf(base, baseTable)
  const b = sourceOf(aid ?? noBytes, aidTable)
  const own = sourceOf(value, ownTable)
  const ownStart = b.bytes.length
  const ownBits = bitsFor(value.length)
  const end = value.length
  let usesBase = false
  let usesAid = false
  let indexed = false
  let literalFrom = 0
  let at = 0
  let ownIndexed = 0
  let goodMatchEnd = 0
  out.restart(limitBytes)
  while (at < end) {
    let source = a
    let from = at + a.shift
    let length = matchLength(own, at, a, from)
    let back = 0
    if (length < minMatch) {
      const aidLength = matchLength(own, at, b, at + b.shift)
      if (aidLength >= minMatch) {
        source = b
        from = at + b.shift
        length = aidLength
      }
    }
    if (length < goodAlignedMatch && at + gramBytes <= end && (indexed || !matchResumesSoon(own, at + length, a))) {
      if (!indexed) {
        index(a)
        index(b)
        ownTable.fill(empty, 0, 1 << ownBits)
        indexed = true
      }
      for (; ownIndexed + gramBytes <= at; ownIndexed += gramBytes) {
        ownTable[hashAt(own.view, ownIndexed) >>> (32 - ownBits)] = ownIndexed
      }
      const hash = hashAt(own.view, at)
      const available = at - literalFrom
      let minLength = length < minMatch ? minDistantMatch : length + 3
      if (at - goodMatchEnd > randomAfterBytes) minLength = Math.max(minLength, goodAlignedMatch)
      for (let which = 0; which < 3; which++) {
        const other = which === 0 ? a : which === 1 ? b : own
        const { bytes, table } = other
        const bits = which === 0 ? a.bits : which === 1 ? b.bits : ownBits
        const candidate = table[hash >>> (32 - bits)] ?? empty
        if (candidate < 0) continue
        const forward = matchLength(own, at, other, candidate)
        if (forward < gramBytes) continue
        const backward = backLength(value, at, bytes, candidate, available)
        if (forward + backward < minLength) continue
        minLength = forward + backward + 1
        back = backward
        length = forward + backward
        source = which === 0 ? a : b
        from = candidate - backward + (which === 2 ? ownStart : 0)
      }
    }
    if (length < minMatch) {
      at += stepAfter(at - goodMatchEnd)
      continue
    }
    const start = at - back
    putLiterals(value, literalFrom, start)
    putCopy(source === a ? FROM_BASE : FROM_AID, length, from - start - source.shift, from === source.end)
    source.shift = from - start
    source.end = from + length
    // A copy from earlier output also depends on the aid, because its offset includes the aid's length.
    if (source === a) usesBase = true
    else usesAid = ownStart > 0
    if (out.length > limitBytes) return null
    at = start + length
    literalFrom = at
    if (length >= goodAlignedMatch) goodMatchEnd = at
  }
  if (out.length + ((end - literalFrom) >> 1) >= limitBytes) return null
  putLiterals(value, literalFrom, end)
  return out.length > limitBytes ? null : { bytes: out.toBytes(), usesBase, usesAid }
}

/**
 * How far to advance after a failed match. Searching every position of random text, such as base64, costs more than
 * all other work on a change, so the step grows with the distance from the last good match.
 * The step is odd, because sources are indexed at every fourth position and an even step could miss all of those.
 */
const stepAfter = (unmatchedBytes: number) => Math.min(63, unmatchedBytes >> 9) | 1

function sourceOf(bytes: Uint8Array, table: Int32Array): Source {
  const view = bytes.length === 0 ? emptyView : new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  return { bytes, view, table, bits: 0, shift: 0, end: 0 }
}

/** Whether the base matches again after a few bytes, as after a counter or timestamp. No search is needed then. */
function matchResumesSoon(value: Source, at: number, base: Source): boolean {
  const resumeAt = at + minDistantMatch
  const maxLength = Math.min(goodAlignedMatch, value.bytes.length - resumeAt)
  return matchLength(value, resumeAt, base, resumeAt + base.shift, maxLength) >= maxLength
}

/** Returns 0 if `from` is outside the source. */
function matchLength(value: Source, at: number, source: Source, from: number, limit = value.bytes.length - at): number {
  if (from < 0) return 0
  const available = Math.min(limit, source.bytes.length - from)
  const { view: mine } = value
  const { view: theirs } = source
  let length = 0
  while (length + 4 <= available && mine.getInt32(at + length, true) === theirs.getInt32(from + length, true))
    length += 4
  while (length < available && value.bytes[at + length] === source.bytes[from + length]) length++
  return length
}

function backLength(value: Uint8Array, at: number, source: Uint8Array, from: number, available: number): number {
  const maxLength = Math.min(available, from)
  let length = 0
  while (length < maxLength && value[at - 1 - length] === source[from - 1 - length]) length++
  return length
}

function bitsFor(length: number): number {
  return Math.min(largestTable, Math.max(smallestTable, 32 - Math.clz32(length >> 2)))
}

const spread = 0x9e3779b1

/** The upper bits of the result are the index in the hash table. */
function hashAt(view: DataView, at: number): number {
  return Math.imul(view.getInt32(at, true), spread)
}

function index(source: Source): void {
  const { view, table } = source
  const { length } = source.bytes
  source.bits = bitsFor(length)
  const shift = 32 - source.bits
  table.fill(empty, 0, 1 << source.bits)
  for (let at = 0; at + gramBytes <= length; at += gramBytes) table[hashAt(view, at) >>> shift] = at
}

function putCopy(code: number, length: number, distance: number, isContinued: boolean): void {
  if (distance === 0) out.number(length * 8 + code + ALIGNED)
  else if (isContinued) out.number(length * 8 + code + CONTINUED)
  else {
    out.number(length * 8 + code + DISTANT)
    out.number(distance < 0 ? -distance * 2 - 1 : distance * 2)
  }
}

function putLiterals(value: Uint8Array, from: number, to: number): void {
  let plainFrom = from
  for (let at = from; at < to;) {
    const run = digitsOf(value, at, to)
    const uid = run === 8 && isUid(value, at, to)
    if (!uid && run < 8) {
      at += run + 1
      continue
    }
    putPlain(value, plainFrom, at)
    out.number(uid ? PACKED : run * 8 + PACKED)
    const length = uid ? uidLength : run
    out.digits(value, at, length)
    at += length
    plainFrom = at
  }
  putPlain(value, plainFrom, to)
}

function putPlain(value: Uint8Array, from: number, to: number): void {
  if (to <= from) return
  out.number((to - from) * 8 + LITERAL)
  out.bytes(value, from, to)
}

/** A part of a buffer. Unlike a subarray, one can be reused for many values. */
export interface ByteSpan {
  bytes: Uint8Array
  start: number
  length: number
}

export const spanOf = (bytes: Uint8Array = noBytes): ByteSpan => ({ bytes, start: 0, length: bytes.length })

/** Reverses {@link spliceOf}. Throws RangeError if the splice does not match its sources or `length`. */
export function applySplice(splice: Uint8Array, base: Uint8Array, aid: Uint8Array | null, length: number): Uint8Array {
  const value = new Uint8Array(length)
  applySpliceInto(spanOf(value), spanOf(splice), spanOf(base), spanOf(aid ?? noBytes))
  return value
}

/** Like {@link applySplice}, but fills `value`, which must not overlap the other spans. */
export function applySpliceInto(value: ByteSpan, splice: ByteSpan, base: ByteSpan, aid: ByteSpan): void {
  const end = splice.start + splice.length
  let written = 0
  let baseShift = 0
  let baseEnd = 0
  let aidShift = 0
  let aidEnd = 0
  let at = splice.start
  while (at < end) {
    const operation = readVarint(splice.bytes, at)
    at = operation.end
    const code = operation.value & 7
    let count = Math.floor(operation.value / 8)
    if (code === PACKED && count === 0) count = uidLength
    if (written + count > value.length) throw mismatchError()
    if (code === LITERAL) {
      copyBytes(splice.bytes, at, count, value.bytes, value.start + written)
      at += count
    } else if (code === PACKED) {
      at = readPacked(splice.bytes, at, value.bytes, value.start + written, count, operation.value < 8)
    } else {
      const isAid = code >= FROM_AID
      const how = code - (isAid ? FROM_AID : FROM_BASE)
      let from = written + (isAid ? aidShift : baseShift)
      if (how === CONTINUED) from = isAid ? aidEnd : baseEnd
      else if (how === DISTANT) {
        const zigzag = readVarint(splice.bytes, at)
        at = zigzag.end
        from += zigzag.value % 2 === 1 ? -(zigzag.value + 1) / 2 : zigzag.value / 2
      }
      copy(isAid ? aid : base, isAid, from, written, count, value)
      if (isAid) {
        aidShift = from - written
        aidEnd = from + count
      } else {
        baseShift = from - written
        baseEnd = from + count
      }
    }
    written += count
  }
  if (at !== end || written !== value.length) throw mismatchError()
}

/** Copies from the source. The aid is followed by the output so far. */
function copy(source: ByteSpan, isAid: boolean, from: number, written: number, count: number, value: ByteSpan): void {
  if (from < 0) throw mismatchError()
  const { bytes, start } = value
  if (from + count <= source.length) {
    copyBytes(source.bytes, source.start + from, count, bytes, start + written)
    return
  }
  const own = from - source.length
  if (!isAid || own < 0 || own >= written) throw mismatchError()
  // Copies byte by byte, because the range can overlap its own output.
  for (let i = 0; i < count; i++) bytes[start + written + i] = bytes[start + own + i] ?? 0
}

/** A loop copies fewer bytes than this faster than a call into native code. */
const shortCopy = 32

function copyBytes(source: Uint8Array, from: number, count: number, target: Uint8Array, to: number): void {
  if (count < shortCopy) for (let i = 0; i < count; i++) target[to + i] = source[from + i] ?? 0
  else if (source === target) target.copyWithin(to, from, from + count)
  else target.set(source.subarray(from, from + count), to)
}

function mismatchError(): RangeError {
  return new RangeError('the splice does not match its source values')
}
