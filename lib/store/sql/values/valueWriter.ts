import { createBoundedCache } from '@/lib/core/boundedCache'
import { encodeValue, hashOf, type Sources } from '../../value/encoding'
import { int, int64 } from '../engine/columns'
import { createNumbers } from '../engine/numbers'
import type { Insert, Statements } from '../engine/statements'
import type { Sweep } from '../retention/sweepTurns'
import { createValueReader, depthOver, type StoredValue } from './valueReader'

/**
 * Stores values by content: one that was stored before is pointed to, any other is spliced from two earlier ones where
 * they help. The base is the key's previous version, or for a first version the newest first version of a sibling; the
 * aid is the newest value that took the same turn, of its siblings or else of its kind.
 */
export interface ValueWriter {
  /** At the start of each transaction: another process may have stored values of another cluster since. */
  begin(): void
  /**
   * Finds what of these is stored already, and the previous values of keys by their ids, in few statements: before many
   * are put one by one.
   */
  fetch(values: readonly Uint8Array[], previousIds: readonly number[]): void
  /** Whether the key's previous value need not be asked for. */
  isAtHand(keyId: number): boolean
  /** The id under which the value is stored from now on, and its hash. */
  put(value: Uint8Array, place: ValuePlace): Pick<StoredValue, 'id' | 'hash'>
  /** Reconstructs; the key's newest value stays at hand for its next change. */
  newestOfKey(keyId: number, valueId: number): StoredValue
  /** After a delete no base is at hand. */
  forgetKey(keyId: number): void
  /** After a transaction that was rolled back: ids that it gave out do not exist. */
  forgetAll(): void
  /** While set, told of each stored value that a change points to or a difference hangs on from now on. */
  onUse: ((id: number) => void) | null
  /** The last sweep of this process itself, which is told of what is used. */
  ownTurn: number | null
  /**
   * At the start of each transaction. Another process knows nothing of what is used here: while it sweeps, nothing is
   * made from the values that it looks through, and afterwards nothing that was at hand is.
   */
  meetSweep(sweep: Sweep): void
}

export interface ValuePlace {
  readonly keyId: number
  /** Values of one group resemble each other: a resource, or a folder of plain keys. */
  readonly group: string
  /** Keys of one family are siblings: Pods of a ReplicaSet, Events of a Pod. Their first versions resemble each other. */
  readonly family: string
  /** What the change did, in a word or two: values of a group that took the same turn have the same parts anew. */
  readonly turn: string
  /** False when the value never comes back, as a heartbeat's: it needs no place in the index of contents. */
  readonly mayReturn: boolean
  /** The key's previous value in the store; null when there is none. Asked only when it is not at hand. */
  readonly previousId: () => number | null
}

const keyCacheBytes = 32 * 1024 * 1024
const familyCacheBytes = 8 * 1024 * 1024
const turnCacheBytes = 16 * 1024 * 1024
const readCacheBytes = 8 * 1024 * 1024
/** What serves other keys is small and alike; a huge one would push the others out and resembles nothing. */
const sharedLimitBytes = 128 * 1024
/**
 * How deep a source may lie. A key's own history is read as a whole most of the time, so it may be long; what serves
 * many keys less, because every value of a history may have another one. What a read then takes stands in
 * docs/adr/0004-size-and-search.md.
 */
const ownDepth = 96
const turnInFamilyDepth = 48
const familyDepth = 32
const turnDepth = 16
/** Where each is large, as many would fill the memory. */
const largeBytes = 64 * 1024
const largeDepth = 16
/** Of values with one hash the newest are compared; more of them is somebody's intention, and is stored again. */
const candidateLimit = 4
/**
 * What is stored in fewer bytes is stored again when it comes back. Its place in the index of contents would take as
 * much, and lies anywhere: a page more to write for each value.
 */
const indexedFromBytes = 32

const valueRows: Insert = {
  table: 'value',
  columns: ['id', 'hash', 'encoding', 'base_back', 'aid_back', 'lookup', 'bytes'],
}

export function createValueWriter(statements: Statements): ValueWriter {
  const ofKey = createBoundedCache<number, StoredValue>(keyCacheBytes)
  const ofFamily = createBoundedCache<string, StoredValue>(familyCacheBytes)
  const ofTurn = createBoundedCache<string, StoredValue>(turnCacheBytes)
  let reader = createValueReader(statements, readCacheBytes)
  const byHash = statements
    .select(int('id'))
    .from(`value WHERE hash = ? AND lookup = 1 ORDER BY id DESC LIMIT ${candidateLimit}`)
  const insert = statements.inserter(valueRows)
  const among = statements
    .select({ hash: int64, id: int })
    .from(`value WHERE lookup = 1 AND hash ${statements.dialect.inIntegers} ORDER BY id DESC`)
  const numbers = createNumbers(statements, 'value')
  const hashes = new Map<Uint8Array, bigint>()
  /** Ids of values by hash, newest first, of all that were looked up together. */
  const fetched = new Map<bigint, number[]>()
  let metTurn: number | null = null
  /** Values up to this one may be deleted by another process. */
  let sweptThrough = 0

  function put(value: Uint8Array, place: ValuePlace): StoredValue {
    const hash = hashes.get(value) ?? hashOf(value)
    const previous = previousOf(place)
    const circles = circlesOf(place)
    const alike = ofTurn.get(circles.turnInFamily) ?? ofTurn.get(circles.turn) ?? ofTurn.get(circles.group) ?? null
    const stored =
      sameContent(previous, hash, value) ??
      sameContent(alike, hash, value) ??
      (place.mayReturn ? storedBefore(hash, value) : null) ??
      store(value, hash, sourcesOf(value, place, previous, alike), place.mayReturn)
    writer.onUse?.(stored.id)
    keepForKey(place.keyId, stored)
    if (stored !== previous && stored.raw.length <= sharedLimitBytes) keepForOthers(stored, circles, previous === null)
    return stored
  }

  function previousOf(place: ValuePlace): StoredValue | null {
    const atHand = ofKey.get(place.keyId)
    if (atHand !== undefined) return atHand
    const id = place.previousId()
    return id === null ? null : reader.read(id)
  }

  function sourcesOf(
    value: Uint8Array,
    place: ValuePlace,
    previous: StoredValue | null,
    aid: StoredValue | null,
  ): Sources<StoredValue> {
    const sibling = previous === null ? (ofFamily.get(place.family) ?? null) : null
    const limit = value.length > largeBytes ? largeDepth : ownDepth
    const own = previous ?? sibling
    const base = own !== null && own.id > sweptThrough ? own : null
    return base === null || base.depth >= limit ? { base: aid, aid: null } : { base, aid: aid === base ? null : aid }
  }

  function keepForKey(keyId: number, stored: StoredValue): void {
    ofKey.set(keyId, stored, stored.raw.length)
  }

  function keepForOthers(stored: StoredValue, circles: Circles, first: boolean): void {
    const bytes = stored.raw.length
    if (first && stored.depth < familyDepth) ofFamily.set(circles.family, stored, bytes)
    if (stored.depth <= turnInFamilyDepth) ofTurn.set(circles.turnInFamily, stored, bytes)
    if (stored.depth > turnDepth) return
    ofTurn.set(circles.turn, stored, bytes)
    ofTurn.set(circles.group, stored, bytes)
  }

  function storedBefore(hash: bigint, value: Uint8Array): StoredValue | null {
    const ids = fetched.get(hash) ?? byHash.all(hash)
    for (const id of ids.slice(0, candidateLimit)) {
      if (id <= sweptThrough) return null
      const candidate = reader.read(id)
      if (sameBytes(candidate.raw, value)) return candidate
    }
    return null
  }

  function store(value: Uint8Array, hash: bigint, sources: Sources<StoredValue>, mayReturn: boolean): StoredValue {
    const encoded = encodeValue(value, { base: sources.base?.raw ?? null, aid: sources.aid?.raw ?? null })
    const base = encoded.usesBase ? sources.base : null
    const aid = encoded.usesAid ? sources.aid : null
    if (base !== null) writer.onUse?.(base.id)
    if (aid !== null) writer.onUse?.(aid.id)
    // A source is older than what is made from it: retention counts on that.
    const id = numbers.next(Math.max(base?.id ?? 0, aid?.id ?? 0))
    const isIndexed = mayReturn && (base === null || encoded.bytes.length >= indexedFromBytes)
    if (isIndexed) fetched.get(hash)?.unshift(id)
    insert([id, hash, encoded.encoding, base && id - base.id, aid && id - aid.id, isIndexed ? 1 : 0, encoded.bytes])
    // Copied: the collector's bytes are a window on a whole network message, which must not stay alive for it.
    return { id, raw: new Uint8Array(value), hash, depth: depthOver(base, aid) }
  }

  const writer: ValueWriter = {
    onUse: null,
    ownTurn: null,
    meetSweep({ turn, through }) {
      const isOwn = turn === writer.ownTurn
      if (turn !== metTurn && !isOwn) writer.forgetAll()
      metTurn = turn
      sweptThrough = isOwn ? 0 : through
    },
    begin() {
      numbers.begin()
      hashes.clear()
      fetched.clear()
    },
    isAtHand: (keyId) => ofKey.get(keyId) !== undefined,
    fetch(values, previousIds) {
      hashes.clear()
      fetched.clear()
      for (const value of values) {
        const hash = hashOf(value)
        hashes.set(value, hash)
        fetched.set(hash, [])
      }
      const alike: number[] = []
      for (const { hash, id } of values.length === 0 ? [] : among.all(`[${[...fetched.keys()].join()}]`)) {
        // Of one hash the newest is nearly always the one.
        if (fetched.get(hash)?.push(id) === 1) alike.push(id)
      }
      reader.fetch([...previousIds, ...alike])
    },
    put,
    newestOfKey(keyId, valueId) {
      const atHand = ofKey.get(keyId)
      if (atHand !== undefined && atHand.id === valueId) return atHand
      const stored = reader.read(valueId)
      keepForKey(keyId, stored)
      return stored
    },
    forgetKey: (keyId) => ofKey.delete(keyId),
    forgetAll() {
      numbers.forget()
      hashes.clear()
      fetched.clear()
      ofKey.clear()
      ofFamily.clear()
      ofTurn.clear()
      reader = createValueReader(statements, readCacheBytes)
    },
  }
  return writer
}

/** Names of the values that resemble one; its aid is the newest of the narrowest circle there is. */
type Circles = Readonly<Record<'turnInFamily' | 'turn' | 'family' | 'group', string>>

function circlesOf({ group, family, turn }: ValuePlace): Circles {
  return { turnInFamily: `${family} ${turn}`, turn: `${group} ${turn}`, family, group }
}

function sameContent(candidate: StoredValue | null, hash: bigint, value: Uint8Array): StoredValue | null {
  return candidate !== null && candidate.hash === hash && sameBytes(candidate.raw, value) ? candidate : null
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0
}
