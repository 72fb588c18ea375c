import { crc32 } from 'node:zlib'
import { crcInHash, decodeValue, lengthInHash, SPLICE } from '../../value/encoding'
import { applySpliceInto, type ByteSpan, spanOf } from '../../value/splice'
import type { Statements } from '../engine/statements'
import { createValueReader } from '../values/valueReader'
import { valueCacheBytes } from './chainRows'
import { type ChangePage, field } from './changePage'

/**
 * Decodes the values of consecutive changes into one circular buffer, where later deltas find their sources. A source
 * that is no longer there, and any large value, comes from the ordinary reader.
 */

const ringBytes = 32 * 1024 * 1024
const maxValueBytes = ringBytes / 16
/** A power of two. Consecutive IDs get consecutive slots. */
const slots = 1 << 17

export function createValueRing(statements: Statements) {
  const reader = createValueReader(statements, valueCacheBytes)
  const ring = new Uint8Array(ringBytes)
  const ids = new Float64Array(slots)
  /** Offsets count all bytes that were ever reserved, so that they also tell the age of a value. */
  const offsets = new Float64Array(slots)
  const lengths = new Int32Array(slots)
  let reserved = 0
  const value = spanOf(ring)
  const splice = spanOf()
  const base = spanOf()
  const aid = spanOf()

  const slotOf = (id: number) => id & (slots - 1)
  const has = (id: number) => ids[slotOf(id)] === id && reserved - (offsets[slotOf(id)] ?? 0) <= ringBytes

  /** Points `value` at free bytes. A value never wraps around the end. */
  function reserve(length: number): Uint8Array {
    const left = ringBytes - (reserved % ringBytes)
    if (length >= left) reserved += left
    value.start = reserved % ringBytes
    value.length = length
    reserved += length
    return new Uint8Array(ring.buffer, value.start, length)
  }

  /** Notes that the last reserved bytes are this value. */
  function keep(id: number): void {
    ids[slotOf(id)] = id
    offsets[slotOf(id)] = reserved - value.length
    lengths[slotOf(id)] = value.length
  }

  function findSource(source: ByteSpan, id: number, ofValue: number): void {
    if (id >= ofValue) throw new RangeError('a value depends on a later one')
    if (id === 0) source.length = 0
    else if (has(id)) {
      source.bytes = ring
      source.start = (offsets[slotOf(id)] ?? 0) % ringBytes
      source.length = lengths[slotOf(id)] ?? 0
    } else Object.assign(source, spanOf(reader.read(id).raw))
  }

  function readElsewhere(id: number): Uint8Array {
    const { raw } = reader.read(id)
    if (raw.length > maxValueBytes) return raw
    reserve(raw.length).set(raw)
    keep(id)
    return raw
  }

  return {
    /** Gets the sources that the page needs from outside the ring, in few round trips. */
    prefetch(page: ChangePage): void {
      if (!statements.isRemote) return
      const own = new Set([0])
      const missing = new Set<number>()
      for (let row = 0; row < page.rows; row++) {
        for (const place of [field.baseId, field.aidId]) {
          const id = page.number(row, place)
          if (!has(id) && !own.has(id)) missing.add(id)
        }
        own.add(page.number(row, field.valueId))
      }
      reader.fetch([...missing])
    },
    /** The result is valid until the next call. `start` is its place in `page.values`. Throws if it is corrupt. */
    read(page: ChangePage, row: number, start: number): Uint8Array {
      const id = page.number(row, field.valueId)
      const hash = page.integer(row, field.valueHash)
      const encoding = page.number(row, field.encoding)
      const length = lengthInHash(hash)
      splice.bytes = page.values
      splice.start = start
      splice.length = page.includedBytes(row, field.encodedBytes)
      if (splice.length < 0 || hash < 0 || length > maxValueBytes) return readElsewhere(id)
      const raw = reserve(length)
      findSource(base, page.number(row, field.baseId), id)
      findSource(aid, page.number(row, field.aidId), id)
      if (encoding === SPLICE) applySpliceInto(value, splice, base, aid)
      else {
        const encoded = page.values.subarray(start, start + splice.length)
        const decoded = decodeValue(encoding, encoded, length, { base: null, aid: null })
        if (decoded.length !== length) throw new RangeError('a value does not have its length')
        raw.set(decoded)
      }
      if (crc32(raw) !== crcInHash(hash)) throw new RangeError('a value does not match its hash')
      keep(id)
      return raw
    },
  }
}
