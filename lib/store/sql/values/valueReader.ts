import { AppError } from '@/lib/core/errors'
import { decodeValue, hashOf, lengthInHash } from '../../value/encoding'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Select, Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'

export interface StoredValue {
  readonly id: number
  readonly raw: Uint8Array
  readonly hash: bigint
  /** The length of the longest chain of deltas behind this value. 0 if the value is not stored as a delta. */
  readonly depth: number
}

export type ValueReader = ReturnType<typeof createValueReader>

const fetchLimit = 10_000
/** Larger rows are not prefetched, because thousands would exhaust memory and a round trip matters less for them. */
export const fetchedBytes = 8 * 1024

const valueColumns = { id: int, hash: int64, encoding: int, baseId: int.orNull, aidId: int.orNull, bytes: blob }
type ValueRecord = RowOf<typeof valueColumns>

export function createValueReader(statements: Statements, cacheBytes: number) {
  const { dialect } = statements
  const cache = statements.createCache<number, StoredValue>(cacheBytes)
  const select = statements.select(valueColumns).from('value WHERE id = ?')
  const small = `value WHERE length(bytes) <= ${fetchedBytes}`
  const own = () => statements.select(valueColumns).from(`${small} AND id ${dialect.inIntegers}`)
  /** Selects values and, recursively, their delta sources. SQLite rejects this SQL, so it is prepared on demand. */
  const closure = () =>
    statements
      .select(
        valueColumns,
        `WITH RECURSIVE source (id) AS (
         SELECT CAST(value AS BIGINT) FROM ${dialect.jsonItems} UNION
         SELECT unnest(ARRAY[v.base_id, v.aid_id]) FROM source ${dialect.lookupJoin('value', 'v', 'v.id = source.id')}
       ) SELECT`,
      )
      .from(`${small} AND id = ANY (ARRAY(SELECT id FROM source LIMIT ${fetchLimit}))`)

  /** Prefetched rows that have not been decoded yet. */
  let fetched = new Map<number, ValueRecord>()

  /** The rows of a value and of its uncached sources, which can be thousands. Cached sources go into `decoded`. */
  function recordsOf(id: number, decoded: Map<number, StoredValue>): ValueRecord[] {
    const records = new Map<number, ValueRecord>()
    const wanted = [id]
    for (let next = wanted.pop(); next !== undefined; next = wanted.pop()) {
      if (records.has(next) || decoded.has(next)) continue
      const cached = cache.get(next)
      if (cached !== undefined) {
        decoded.set(next, cached)
        continue
      }
      const record = fetched.get(next) ?? recordOf(next, id)
      records.set(next, record)
      for (const source of sourcesOf(record)) {
        // Sources are always older, which rules out cycles.
        if (source >= next) throw corruptError(id, `value ${next} depends on the later value ${source}`)
        wanted.push(source)
      }
      // Prefetches the remaining sources, because a chain is often dozens of values long.
      if (!fetched.has(next)) fetchWith(closure, wanted)
    }
    return [...records.values()].sort((a, b) => a.id - b.id)
  }

  function fetchWith(
    prepare: () => Select<ValueRecord>,
    ids: readonly number[],
    isDue = statements.isRemote,
  ): ValueRecord[] {
    const missing = isDue ? ids.filter((id) => !fetched.has(id) && cache.get(id) === undefined) : []
    if (missing.length === 0) return []
    if (fetched.size > fetchLimit) fetched = new Map()
    const records = prepare().all(JSON.stringify(missing))
    for (const record of records) fetched.set(record.id, record)
    return records
  }

  function recordOf(id: number, ofValue: number): ValueRecord {
    const row = select.get(id)
    if (row === undefined) throw corruptError(ofValue, `its base value ${id} is missing`)
    return row
  }

  function readOnce(id: number): StoredValue {
    const known = cache.get(id)
    if (known !== undefined) return known
    const decoded = new Map<number, StoredValue>()
    const records = recordsOf(id, decoded)
    const lastUse = new Map<number | null, number>()
    for (const record of records) lastUse.set(record.baseId, record.id).set(record.aidId, record.id)
    for (const record of records) {
      const value = decodeRecord(record, decoded)
      fetched.delete(record.id)
      for (const source of sourcesOf(record)) if (lastUse.get(source) === record.id) decoded.delete(source)
      decoded.set(record.id, value)
      cache.set(record.id, value, value.raw.byteLength)
    }
    const value = decoded.get(id)
    if (value === undefined) throw corruptError(id, 'it is missing')
    return value
  }

  /** Decodes a value and checks its hash. Throws INTERNAL if it is corrupt. */
  function read(id: number): StoredValue {
    try {
      return readOnce(id)
    } catch (error) {
      if (!isCorruption(error)) throw error
      // Retries once, because a sweep may have re-encoded the value and deleted its sources between two reads.
      fetched = new Map()
      return readOnce(id)
    }
  }

  return {
    // Fetches the values' own rows first. When reading in revision order, nearly all sources are already cached.
    /** Prefetches these values and their sources in two round trips. Does nothing on SQLite. */
    fetch: (ids: readonly number[]) => void fetchWith(closure, fetchWith(own, ids).flatMap(sourcesOf)),
    /** Like `fetch`, for a reader that goes through the history. It saves a statement for each value on SQLite too. */
    fetchInOrder: (ids: readonly number[]) => void fetchWith(closure, fetchWith(own, ids, true).flatMap(sourcesOf)),
    read,
    /** For work that one corrupt value must not stop, such as recording. Verification reports that value. */
    readUnlessCorrupt(id: number): StoredValue | null {
      try {
        return read(id)
      } catch (error) {
        if (isCorruption(error)) return null
        throw error
      }
    },
  }
}

const sourcesOf = ({ baseId, aidId }: ValueRecord): number[] => [baseId, aidId].filter((id) => id !== null)

function decodeRecord(record: ValueRecord, decoded: ReadonlyMap<number, StoredValue>): StoredValue {
  const base = record.baseId === null ? null : (decoded.get(record.baseId) ?? null)
  const aid = record.aidId === null ? null : (decoded.get(record.aidId) ?? null)
  const length = lengthInHash(record.hash)
  let raw: Uint8Array
  try {
    raw = decodeValue(record.encoding, record.bytes, length, { base: base?.raw ?? null, aid: aid?.raw ?? null })
  } catch (error) {
    throw corruptError(record.id, `it cannot be decoded (${error instanceof Error ? error.message : String(error)})`)
  }
  if (hashOf(raw) !== record.hash) throw corruptError(record.id, 'it does not match its hash')
  return { id: record.id, raw, hash: record.hash, depth: depthOver(base, aid) }
}

export function depthOver(base: StoredValue | null, aid: StoredValue | null): number {
  return Math.max(base?.depth ?? -1, aid?.depth ?? -1) + 1
}

function corruptError(id: number, why: string): AppError {
  return new AppError('INTERNAL', `Stored value ${id} is corrupt: ${why}.`)
}
