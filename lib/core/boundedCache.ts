/** A cache of recently used values with a size limit in bytes. */
export interface BoundedCache<K, V> {
  get(key: K): V | undefined
  set(key: K, value: V, bytes: number): void
  delete(key: K): void
  clear(): void
}

/** The estimated memory that an entry needs besides its value: the key, the map slot and the wrapper objects. */
const entryOverheadBytes = 200

interface Entry<V> {
  readonly value: V
  readonly cost: number
}

/**
 * Approximates an LRU cache with two generations. An entry moves to the young generation when it is used. When the
 * young generation exceeds half of the limit, it replaces the old one. This avoids deleting single entries from a Map,
 * which is the main cost of an exact LRU cache.
 */
export function createBoundedCache<K, V>(limit: number | (() => number)): BoundedCache<K, V> {
  const limitBytes = typeof limit === 'number' ? () => limit : limit
  let young = new Map<K, Entry<V>>()
  let old = new Map<K, Entry<V>>()
  let youngBytes = 0

  function keep(key: K, entry: Entry<V>): void {
    youngBytes += entry.cost - (young.get(key)?.cost ?? 0)
    young.set(key, entry)
    if (youngBytes <= limitBytes() / 2) return
    old = young
    young = new Map()
    youngBytes = 0
  }

  function forget(key: K): void {
    youngBytes -= young.get(key)?.cost ?? 0
    young.delete(key)
    old.delete(key)
  }

  return {
    get(key) {
      const entry = young.get(key)
      if (entry !== undefined) return entry.value
      const aged = old.get(key)
      if (aged === undefined) return undefined
      keep(key, aged)
      return aged.value
    },
    set(key, value, bytes) {
      const cost = bytes + entryOverheadBytes
      // One large entry must not evict all the others.
      if (cost > limitBytes() / 2) forget(key)
      else keep(key, { value, cost })
    },
    delete: forget,
    clear() {
      young = new Map()
      old = new Map()
      youngBytes = 0
    },
  }
}
