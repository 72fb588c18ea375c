import { createBoundedCache } from '@/lib/core/boundedCache'
import { ScopeError } from '@/lib/core/errors'
import { decodeValue, hashOf } from '../../value/encoding'
import { blob, int, int64, type RowOf } from '../engine/columns'
import type { Select, Statements } from '../engine/statements'

/** A value as it was before it was encoded. */
export interface StoredValue {
  readonly id: number
  readonly raw: Uint8Array
  readonly hash: bigint
  /** The longest way through its sources to a value that stands alone; 0 for such a one. */
  readonly depth: number
}

export interface ValueReader {
  /** Gets what these are made from in two answers, where each statement is a way to a server. */
  fetch(ids: readonly number[]): void
  /** Reconstructs and checks against the stored hash. Throws INTERNAL naming the value when it does not fit. */
  read(id: number): StoredValue
}

/** Links that are kept before their values are read. */
const fetchLimit = 10_000
/** A larger one is worth a way of its own, and thousands of them would fill the memory. */
const fetchedBytes = 8 * 1024

const linkColumns = { id: int, hash: int64, encoding: int, baseId: int.orNull, aidId: int.orNull, bytes: blob }
type Link = RowOf<typeof linkColumns>

export function createValueReader(statements: Statements, cacheBytes: number): ValueReader {
  const { dialect } = statements
  const cache = createBoundedCache<number, StoredValue>(cacheBytes)
  const select = statements.select(linkColumns).from('value WHERE id = ?')
  const small = `value WHERE length(bytes) <= ${fetchedBytes}`
  const own = () => statements.select(linkColumns).from(`${small} AND id ${dialect.inIntegers}`)
  /** Values and all their sources. Only PostgreSQL accepts this statement, so it is prepared on demand. */
  const closure = () =>
    statements
      .select(
        linkColumns,
        `WITH RECURSIVE source (id) AS (
         SELECT CAST(value AS BIGINT) FROM ${dialect.jsonItems} UNION
         SELECT unnest(ARRAY[v.base_id, v.aid_id]) FROM source ${dialect.lookupJoin('value', 'v', 'v.id = source.id')}
       ) SELECT`,
      )
      .from(`${small} AND id = ANY (ARRAY(SELECT id FROM source LIMIT ${fetchLimit}))`)

  /** Links that were asked for together, before their values are. */
  let fetched = new Map<number, Link>()

  /** The value's own link and those of all that it is made from, as far as they are not at hand: up to thousands. */
  function linksOf(id: number, atHand: Map<number, StoredValue>): Link[] {
    const links = new Map<number, Link>()
    const wanted = [id]
    for (let next = wanted.pop(); next !== undefined; next = wanted.pop()) {
      if (links.has(next) || atHand.has(next)) continue
      const cached = cache.get(next)
      if (cached !== undefined) {
        atHand.set(next, cached)
        continue
      }
      const link = fetched.get(next) ?? linkOf(next, id)
      links.set(next, link)
      for (const source of sourcesOf(link)) {
        // Sources are always older, so there is no circle.
        if (source >= next) throw damaged(id, `value ${next} depends on the later value ${source}`)
        wanted.push(source)
      }
      // What is not at hand lies some dozens of steps away.
      if (!fetched.has(next)) fetchWith(closure, wanted)
    }
    return [...links.values()].sort((a, b) => a.id - b.id)
  }

  function fetchWith(prepare: () => Select<Link>, ids: readonly number[]): Link[] {
    const missing = statements.isRemote ? ids.filter((id) => !fetched.has(id) && cache.get(id) === undefined) : []
    if (missing.length === 0) return []
    if (fetched.size > fetchLimit) fetched = new Map()
    const links = prepare().all(JSON.stringify(missing))
    for (const link of links) fetched.set(link.id, link)
    return links
  }

  function linkOf(id: number, ofValue: number): Link {
    const row = select.get(id)
    if (row === undefined) throw damaged(ofValue, `its base value ${id} is missing`)
    return row
  }

  function readOnce(id: number): StoredValue {
    const known = cache.get(id)
    if (known !== undefined) return known
    const atHand = new Map<number, StoredValue>()
    const links = linksOf(id, atHand)
    const lastUse = new Map<number | null, number>()
    for (const link of links) lastUse.set(link.baseId, link.id).set(link.aidId, link.id)
    for (const link of links) {
      const value = restored(link, atHand)
      for (const source of sourcesOf(link)) if (lastUse.get(source) === link.id) atHand.delete(source)
      atHand.set(link.id, value)
      cache.set(link.id, value, value.raw.byteLength)
    }
    const value = atHand.get(id)
    if (value === undefined) throw damaged(id, 'it is missing')
    return value
  }

  return {
    // Their own first: who reads in the order of the log has nearly all sources at hand.
    fetch: (ids) => void fetchWith(closure, fetchWith(own, ids).flatMap(sourcesOf)),
    read(id) {
      try {
        return readOnce(id)
      } catch {
        // Between two of its reads retention may have made the value from others and removed what it was made from.
        fetched = new Map()
        return readOnce(id)
      }
    },
  }
}

const sourcesOf = ({ baseId, aidId }: Link): number[] => [baseId, aidId].filter((id) => id !== null)

function restored(link: Link, atHand: ReadonlyMap<number, StoredValue>): StoredValue {
  const base = link.baseId === null ? null : (atHand.get(link.baseId) ?? null)
  const aid = link.aidId === null ? null : (atHand.get(link.aidId) ?? null)
  const length = Number(BigInt.asUintN(63, link.hash) >> 32n)
  let raw: Uint8Array
  try {
    raw = decodeValue(link.encoding, link.bytes, length, { base: base?.raw ?? null, aid: aid?.raw ?? null })
  } catch (error) {
    throw damaged(link.id, `it cannot be decoded (${error instanceof Error ? error.message : String(error)})`)
  }
  if (hashOf(raw) !== link.hash) throw damaged(link.id, 'it does not match its hash')
  return { id: link.id, raw, hash: link.hash, depth: depthOver(base, aid) }
}

/** Depth of a value that is made from these. */
export function depthOver(base: StoredValue | null, aid: StoredValue | null): number {
  return Math.max(base?.depth ?? -1, aid?.depth ?? -1) + 1
}

function damaged(id: number, why: string): ScopeError {
  return new ScopeError('INTERNAL', `Stored value ${id} is corrupt: ${why}.`)
}
