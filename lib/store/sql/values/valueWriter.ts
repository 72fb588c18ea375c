import { encodeValue, hashOf, type Sources } from '../../value/encoding'
import { int, int64 } from '../engine/columns'
import { createIdAllocator } from '../engine/idAllocator'
import type { Insert, Statements } from '../engine/statements'
import type { SweepState } from '../retention/sweepLease'
import { createValueReader, depthOver, type StoredValue } from './valueReader'

/**
 * Stores each value as a delta against up to two earlier values, called sources, or reuses an equal value (see
 * lib/store/README.md). The first source (`base`) is the key's previous value, or for a new key a sibling's first
 * value. The second source (`aid`) is the newest value with the same type of change, such as another Pod that became
 * ready. It comes from the same family if possible, and otherwise from the same group (see `ValueContext`).
 */
export interface ValueWriter {
  /** Call at the start of each transaction, because another process may have stored values since. */
  begin(): void
  /** Prefetches stored copies of these values, and the given previous values, before a series of `put` calls. */
  fetch(values: readonly Uint8Array[], previousIds: readonly number[]): void
  isCached(keyId: number): boolean
  /** Stores the value or finds an equal one, and returns its ID and hash. */
  put(value: Uint8Array, context: ValueContext): Pick<StoredValue, 'id' | 'hash'>
  /** Decodes a key's newest value, and caches it as the base for the key's next change. Null if it is corrupt. */
  newestOfKey(keyId: number, valueId: number): Uint8Array | null
  /** Evicts a deleted key's value, so that it is not used as a base. */
  forgetKey(keyId: number): void
  /** Clears the caches, which can contain IDs that no longer exist. */
  forgetAll(): void
  /** If set, it is called for each value that a new change refers to or that a new value is encoded against. */
  onUse: ((id: number) => void) | null
  /** The number of this process's last sweep of unused values. That sweep tracks new uses through `onUse`. */
  ownSweepId: number | null
  /**
   * Call at the start of each transaction. Another process may be deleting unused values (a sweep), and cannot see
   * which values this process is about to use. When a sweep starts, this writer therefore clears its caches. Until the
   * sweep ends, it refers to no value that the sweep may delete.
   */
  applySweepState(sweep: SweepState): void
}

export interface ValueContext {
  readonly keyId: number
  /** A set of similar values: a resource, or a folder of plain keys. */
  readonly group: string
  /** Sibling keys, such as the Pods of a ReplicaSet or the Events of a Pod. Their first versions are similar. */
  readonly family: string
  /** The type of change, in a word or two. Changes of the same type in a group tend to add the same content. */
  readonly changeType: string
  /** False if the value never recurs, as with a heartbeat. It is then not indexed for deduplication. */
  readonly mayRepeat: boolean
  /** Returns the ID of the key's previous value, or null if there is none. Only called on a cache miss. */
  readonly previousId: () => number | null
}

const keyCacheBytes = 32 * 1024 * 1024
const familyCacheBytes = 8 * 1024 * 1024
const changeTypeCacheBytes = 16 * 1024 * 1024
const readCacheBytes = 8 * 1024 * 1024
/** Larger values are not used to compress other keys' values. They are rarely similar, and would flood the cache. */
const sharedLimitBytes = 128 * 1024
/**
 * The maximum lengths of delta chains (ADR 0004). A chain through one key's versions can be long, because these are
 * usually read together. A chain through other keys must be short, because each version can need a different chain.
 */
const ownDepth = 96
const changeTypeInFamilyDepth = 48
const familyDepth = 32
const changeTypeDepth = 16
/** Large values get shorter chains, because decoding a long one would exhaust memory. */
const largeBytes = 64 * 1024
const largeDepth = 16
/** Only this many values with the same hash are compared. More collisions can only come from crafted values. */
const candidateLimit = 4
/** Smaller deltas get no deduplication index entry, which would be as large as the delta and cost a page write. */
const indexedFromBytes = 32

const valueRows: Insert = {
  table: 'value',
  columns: ['id', 'hash', 'encoding', 'base_back', 'aid_back', 'lookup', 'bytes'],
}

export function createValueWriter(statements: Statements): ValueWriter {
  const ofKey = statements.createCache<number, StoredValue>(keyCacheBytes)
  const ofFamily = statements.createCache<string, StoredValue>(familyCacheBytes)
  const ofChangeType = statements.createCache<string, StoredValue>(changeTypeCacheBytes)
  let reader = createValueReader(statements, readCacheBytes)
  const byHash = statements
    .select(int('id'))
    .from(`value WHERE hash = ? AND lookup = 1 ORDER BY id DESC LIMIT ${candidateLimit}`)
  const insert = statements.inserter(valueRows)
  const among = statements
    .select({ hash: int64, id: int })
    .from(`value WHERE lookup = 1 AND hash ${statements.dialect.inIntegers} ORDER BY id DESC`)
  const allocator = createIdAllocator(statements, 'value')
  const hashes = new Map<Uint8Array, bigint>()
  /** The prefetched value IDs by hash, newest first. */
  const fetched = new Map<bigint, number[]>()
  let lastSweepId: number | null = null
  /** Another process may be deleting values with an ID up to this, so they must not be referenced. */
  let sweptThrough = 0

  function put(value: Uint8Array, context: ValueContext): StoredValue {
    const hash = hashes.get(value) ?? hashOf(value)
    const previous = previousOf(context)
    const keys = similarityKeysOf(context)
    const alike =
      ofChangeType.get(keys.familyChange) ?? ofChangeType.get(keys.groupChange) ?? ofChangeType.get(keys.group) ?? null
    const stored =
      sameContent(previous, hash, value) ??
      sameContent(alike, hash, value) ??
      (context.mayRepeat ? storedBefore(hash, value) : null) ??
      store(value, hash, sourcesOf(value, context, previous, alike), context.mayRepeat)
    writer.onUse?.(stored.id)
    keepForKey(context.keyId, stored)
    if (stored !== previous && stored.raw.length <= sharedLimitBytes) keepForOthers(stored, keys, previous === null)
    return stored
  }

  function previousOf(context: ValueContext): StoredValue | null {
    const cached = ofKey.get(context.keyId)
    if (cached !== undefined) return cached
    const id = context.previousId()
    return id === null ? null : reader.readUnlessCorrupt(id)
  }

  function sourcesOf(
    value: Uint8Array,
    context: ValueContext,
    previous: StoredValue | null,
    aid: StoredValue | null,
  ): Sources<StoredValue> {
    const sibling = previous === null ? (ofFamily.get(context.family) ?? null) : null
    const limit = value.length > largeBytes ? largeDepth : ownDepth
    const own = previous ?? sibling
    const base = own !== null && own.id > sweptThrough ? own : null
    return base === null || base.depth >= limit ? { base: aid, aid: null } : { base, aid: aid === base ? null : aid }
  }

  function keepForKey(keyId: number, stored: StoredValue): void {
    ofKey.set(keyId, stored, stored.raw.length)
  }

  function keepForOthers(stored: StoredValue, similarityKeys: SimilarityKeys, first: boolean): void {
    const bytes = stored.raw.length
    if (first && stored.depth < familyDepth) ofFamily.set(similarityKeys.family, stored, bytes)
    if (stored.depth <= changeTypeInFamilyDepth) ofChangeType.set(similarityKeys.familyChange, stored, bytes)
    if (stored.depth > changeTypeDepth) return
    ofChangeType.set(similarityKeys.groupChange, stored, bytes)
    ofChangeType.set(similarityKeys.group, stored, bytes)
  }

  function storedBefore(hash: bigint, value: Uint8Array): StoredValue | null {
    const ids = fetched.get(hash) ?? byHash.all(hash)
    for (const id of ids.slice(0, candidateLimit)) {
      if (id <= sweptThrough) return null
      const candidate = reader.readUnlessCorrupt(id)
      if (candidate !== null && sameBytes(candidate.raw, value)) return candidate
    }
    return null
  }

  function store(value: Uint8Array, hash: bigint, sources: Sources<StoredValue>, mayRepeat: boolean): StoredValue {
    const encoded = encodeValue(value, { base: sources.base?.raw ?? null, aid: sources.aid?.raw ?? null })
    const base = encoded.usesBase ? sources.base : null
    const aid = encoded.usesAid ? sources.aid : null
    if (base !== null) writer.onUse?.(base.id)
    if (aid !== null) writer.onUse?.(aid.id)
    // A delta must have a higher ID than the values that it refers to. Deleting unused values relies on this order.
    const id = allocator.next(Math.max(base?.id ?? 0, aid?.id ?? 0))
    const isIndexed = mayRepeat && (base === null || encoded.bytes.length >= indexedFromBytes)
    if (isIndexed) fetched.get(hash)?.unshift(id)
    insert([id, hash, encoded.encoding, base && id - base.id, aid && id - aid.id, isIndexed ? 1 : 0, encoded.bytes])
    // Copies the bytes, because they are a view of a network message that the cache must not keep alive.
    return { id, raw: new Uint8Array(value), hash, depth: depthOver(base, aid) }
  }

  const writer: ValueWriter = {
    onUse: null,
    ownSweepId: null,
    applySweepState({ sweepId, through }) {
      const isOwn = sweepId === writer.ownSweepId
      if (sweepId !== lastSweepId && !isOwn) writer.forgetAll()
      lastSweepId = sweepId
      sweptThrough = isOwn ? 0 : through
    },
    begin() {
      allocator.begin()
      hashes.clear()
      fetched.clear()
    },
    isCached: (keyId) => ofKey.get(keyId) !== undefined,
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
        // The newest value with a given hash is nearly always the match.
        if (fetched.get(hash)?.push(id) === 1) alike.push(id)
      }
      reader.fetch([...previousIds, ...alike])
    },
    put,
    newestOfKey(keyId, valueId) {
      const cached = ofKey.get(keyId)
      if (cached !== undefined && cached.id === valueId) return cached.raw
      const stored = reader.readUnlessCorrupt(valueId)
      if (stored !== null) keepForKey(keyId, stored)
      return stored?.raw ?? null
    },
    forgetKey: (keyId) => ofKey.delete(keyId),
    forgetAll() {
      allocator.forget()
      hashes.clear()
      fetched.clear()
      ofKey.clear()
      ofFamily.clear()
      ofChangeType.clear()
      reader = createValueReader(statements, readCacheBytes)
    },
  }
  statements.db.onRollback(writer.forgetAll)
  return writer
}

/** The cache keys for finding similar values. The `Change` keys include the type of change. The most specific wins. */
type SimilarityKeys = Readonly<Record<'familyChange' | 'groupChange' | 'family' | 'group', string>>

function similarityKeysOf({ group, family, changeType }: ValueContext): SimilarityKeys {
  return { familyChange: `${family} ${changeType}`, groupChange: `${group} ${changeType}`, family, group }
}

function sameContent(candidate: StoredValue | null, hash: bigint, value: Uint8Array): StoredValue | null {
  return candidate !== null && candidate.hash === hash && sameBytes(candidate.raw, value) ? candidate : null
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0
}
