import { byteText } from '@/lib/core/text/byteText'
import type { ChangeInput } from '../../store'
import type { LabelReader, LabelWriter } from '../clusters/labels'
import { blob, flag, int, ofTable, type RowOf, text } from '../engine/columns'
import type { Dialect } from '../engine/dialect'
import { createIdAllocator } from '../engine/idAllocator'
import type { Insert, Statements } from '../engine/statements'
import { forgetBlocksAround } from './blocks/forgetBlocks'

export type KeyWriter = ReturnType<typeof createKeyWriter>

export interface Keyed<T> {
  readonly item: T
  readonly key: KeyRow
}

export interface KeyRow {
  /** The key as encoded by `byteText`. */
  readonly text: string
  /** Null until the key is stored. */
  id: number | null
  resourceId: number | null
  namespaceId: number | null
  nameTail: number | null
  name: string | null
  /** Whether the census has marked the key as deleted. Any write removes that mark. */
  isEnded: boolean
}

type KeyDescription = Pick<ChangeInput, 'key' | 'resource' | 'namespace' | 'name'>

const cacheBytes = 16 * 1024 * 1024

const keyRows: Insert = {
  table: 'key',
  columns: ['id', 'cluster_id', 'key', 'resource_id', 'namespace_id', 'name_tail', 'name'],
}

/**
 * Maps key bytes to small IDs, and stores the resource, namespace and name of each key. `keepDescription` is called
 * before one of those changes, because the hash chain needs the old values for verification.
 */
export function createKeyWriter(
  statements: Statements,
  labels: LabelWriter,
  keepDescription: (clusterId: number, keyId: number) => void,
) {
  const { dialect } = statements
  const cache = statements.createCache<string, KeyRow>(cacheBytes)
  const insert = statements.inserter(keyRows)
  const idOfWanted = `k.id = (SELECT id FROM key WHERE cluster_id = ? AND ${dialect.keyLookup('unhex(wanted.value)')})`
  const among = statements
    .select({ id: int('k.id'), isEnded: flag('k.ended_epoch_id IS NOT NULL'), ...keyColumns })
    .from(`${dialect.jsonItems} AS wanted ${dialect.lookupJoin('key', 'k', idOfWanted)}`)
  const describe = statements.run(
    'UPDATE key SET resource_id = ?, namespace_id = ?, name_tail = ?, name = ? WHERE id = ?',
  )
  const revive = statements.run(
    'UPDATE key SET ended_epoch_id = NULL, ended_revision = NULL, began_revision = NULL WHERE id = ?',
  )
  const ids = createIdAllocator(statements, 'key')
  function forgetAll(): void {
    ids.forget()
    cache.clear()
  }
  statements.db.onRollback(forgetAll)

  function cachedRow(clusterId: number, text: string): KeyRow {
    const name = cacheKey(clusterId, text)
    const known = cache.get(name)
    if (known !== undefined) return known
    const row = { text, id: null, resourceId: null, namespaceId: null, nameTail: null, name: null, isEnded: false }
    cache.set(name, row, 2 * text.length)
    return row
  }

  return {
    /** Call at the start of each transaction, because another process may have stored keys since. */
    begin: ids.begin,
    /** Returns each item's key row. Equal keys share a row. Uncached keys are looked up in one statement. */
    find<T extends { readonly key: Uint8Array }>(clusterId: number, items: readonly T[]): Keyed<T>[] {
      const rows = new Map<string, KeyRow>()
      const missing: string[] = []
      const found = items.map((item) => {
        const text = byteText(item.key)
        let key = rows.get(text)
        if (key === undefined) {
          key = cachedRow(clusterId, text)
          rows.set(text, key)
          if (key.id === null) missing.push(text)
        }
        return { item, key }
      })
      for (const { key, ...stored } of missing.length === 0 ? [] : among.all(hexList(missing), clusterId)) {
        const row = rows.get(byteText(key))
        if (row !== undefined) Object.assign(row, stored)
      }
      return found
    },
    /** Returns the key's ID, inserting the row if it is new. Updates its resource, namespace and name if they changed. */
    idOf(clusterId: number, row: KeyRow, change: KeyDescription): number {
      const resourceId = labels.idOf(change.resource)
      const namespaceId = labels.idOf(change.namespace)
      const nameTail = tailOf(row.text, change.name)
      const name = nameTail === null ? change.name : null
      const isSame =
        row.resourceId === resourceId &&
        row.namespaceId === namespaceId &&
        row.nameTail === nameTail &&
        row.name === name
      if (row.id === null) {
        row.id = ids.next()
        insert([row.id, clusterId, change.key, resourceId, namespaceId, nameTail, name])
      } else if (!isSame) {
        keepDescription(clusterId, row.id)
        // Changes count under the present resource and namespace of their key.
        if (row.resourceId !== resourceId || row.namespaceId !== namespaceId)
          forgetBlocksAround(statements, `change ${dialect.indexedBy('change_key')} WHERE key_id = ?`, row.id)
        describe.run(resourceId, namespaceId, nameTail, name, row.id)
      }
      if (row.isEnded) revive.run(row.id)
      row.isEnded = false
      row.resourceId = resourceId
      row.namespaceId = namespaceId
      row.nameTail = nameTail
      row.name = name
      return row.id
    },
    forget: (clusterId: number, key: Uint8Array) => cache.delete(cacheKey(clusterId, byteText(key))),
    /** Call after a purge, which can have renamed keys. */
    forgetRows: () => cache.clear(),
    forgetAll,
  }
}

const cacheKey = (clusterId: number, text: string): string => `${clusterId} ${text}`

/** A JSON array of hex strings. All texts are converted in a single call for speed. */
function hexList(texts: readonly string[]): string {
  const digits = Buffer.from(texts.join(''), 'latin1').toString('hex')
  let end = 0
  const each = texts.map(({ length }) => {
    end += 2 * length
    return digits.slice(end - 2 * length, end)
  })
  return `["${each.join('","')}"]`
}

/** If the key ends with the name, returns the name's length in bytes. That length is stored instead of the name. */
function tailOf(key: string, name: string | null): number | null {
  if (name === null || name === '') return null
  const bytes = /^[ -~]*$/.test(name) ? name : byteText(Buffer.from(name))
  return key.endsWith(bytes) ? bytes.length : null
}

/** A key `k` and the object that it names. */
export const keyColumns = ofTable('k', {
  key: blob,
  resourceId: int.orNull,
  namespaceId: int.orNull,
  nameTail: int.orNull,
  name: text.orNull,
})

export function describeKey(row: RowOf<typeof keyColumns>, labels: LabelReader) {
  const { key, nameTail } = row
  const name = nameTail === null ? row.name : key.subarray(key.length - nameTail).toString('utf8')
  return { key, resource: labels.textOf(row.resourceId), namespace: labels.textOf(row.namespaceId), name }
}

/** The object name of the key `k`. Reading it as text is much faster than reading the key's bytes. */
export const nameSql = ({ textOf }: Dialect): string =>
  `CASE WHEN k.name_tail IS NULL THEN k.name ELSE ${textOf('substr(k.key, length(k.key) - k.name_tail + 1)')} END`

/** Lists a cluster's resource IDs and a final null in `found`, with one index seek each. Binds the cluster twice. */
export const selectWithResources = `WITH RECURSIVE found (id) AS (
  SELECT min(resource_id) FROM key WHERE cluster_id = ?
  UNION ALL
  SELECT (SELECT min(resource_id) FROM key WHERE cluster_id = ? AND resource_id > found.id)
  FROM found WHERE found.id IS NOT NULL
) SELECT`
