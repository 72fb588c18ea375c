import { maxInt64, minBigInt } from '@/lib/core/int64'
import { OP_DELETE } from '../../../codes'
import type { KeySpan, KeyVersion, LastChange, LiveKey } from '../../../store'
import { blob, flag, int, int64, lazy, ofTable, type RowOf } from '../../engine/columns'
import type { Dialect } from '../../engine/dialect'
import type { Statements } from '../../engine/statements'
import { unreadGaps } from '../../repair/unreadGaps'
import type { ValueWriter } from '../../values/valueWriter'
import { justAfter, keysPerPage, keysWithin } from '../keyRange'
import type { Keyed, KeyWriter } from '../keys'

/** The collector's reads of the newest state of keys. Only `lastChanged` ignores the rows of an unfinished resync. */

/** Joins the newest change `c` of the key `k`. Binds the epoch ID twice, and then what `only` needs. */
const newestChange = (dialect: Dialect, only = '') => `c.key_id = k.id AND c.epoch_id = ? AND c.revision =
  (SELECT max(revision) FROM change ${dialect.indexedBy('change_key')} WHERE key_id = k.id AND epoch_id = ? ${only})`

/** Several spans are read in smaller pages, so that one round does not block the thread for long. */
const keysPerSharedPage = 500

export async function liveKeys(
  statements: Statements,
  clusterId: number,
  epochId: number,
  spans: readonly KeySpan[],
): Promise<LiveKey[][]> {
  const { dialect } = statements
  const state = ofTable('c', { modRevision: int64('c.revision'), createRevision: int64, version: int64 })
  const columns = { key: blob('k.key'), isLive: flag(`c.op <> ${OP_DELETE}`), state: lazy(state) }
  const readers = spans.map(({ fromKey, toKey }) => ({ fromKey, toKey, live: [] as LiveKey[] }))
  for (let open = readers; open.length > 0;) {
    const limit = open.length === 1 ? keysPerPage : keysPerSharedPage
    const pages = statements.each(open, ({ fromKey, toKey }) => {
      const { sql, values } = keysWithin(statements, clusterId, fromKey, toKey)
      const select = statements
        .select(columns)
        .from(`(SELECT id, key FROM key WHERE ${sql} ${dialect.firstKeys(limit)}) AS k
        ${dialect.leftLookupJoin('change', 'c', newestChange(dialect))} ORDER BY k.key`)
      return [select, ...values, epochId, epochId]
    })
    open = open.flatMap(({ toKey, live }, at) => {
      const rows = pages[at] ?? []
      for (const { key, isLive, state } of rows) if (isLive) live.push({ key, ...state() })
      const last = rows.at(-1)
      return last === undefined || rows.length < limit ? [] : [{ fromKey: justAfter(last.key), toKey, live }]
    })
    if (open.length > 0) await new Promise(setImmediate)
  }
  return readers.map(({ live }) => live)
}

const maxScannedChanges = 500

export function lastChanged(
  parts: { statements: Statements; values: ValueWriter },
  epoch: { readonly id: number; readonly cursor: bigint },
  through: bigint,
  count: number,
): LastChange[] {
  const unread = unreadGaps(parts.statements, epoch.id).findLast(({ fromRevision }) => fromRevision <= through)
  const rows = parts.statements
    .select({
      keyId: int('k.id'),
      key: blob('k.key'),
      isDelete: flag(`c.op = ${OP_DELETE}`),
      ...ofTable('c', { revision: int64, createRevision: int64, version: int64, valueBytes: int }),
      ...ofTable('c', { valueId: int.orNull, fingerprint: blob.orNull }),
    })
    .from(`(SELECT * FROM change WHERE epoch_id = ? AND revision > ? AND revision <= ?
             ORDER BY revision DESC, ordinal DESC LIMIT ${maxScannedChanges}) AS c
       ${parts.statements.dialect.lookupJoin('key', 'k', 'k.id = c.key_id')} ORDER BY c.revision DESC, c.ordinal DESC`)
    .all(epoch.id, unread?.toRevision ?? -1n, minBigInt(through, epoch.cursor))
  const seen = new Set<number>()
  const taken = { live: 0, deleted: 0 }
  const found: LastChange[] = []
  for (const { keyId, valueId, ...change } of rows) {
    if (seen.has(keyId)) continue
    seen.add(keyId)
    if (taken[change.isDelete ? 'deleted' : 'live']++ >= count) continue
    found.push({ ...change, value: valueId === null ? null : parts.values.newestOfKey(keyId, valueId) })
  }
  return found
}

export function newestVersions(
  parts: { statements: Statements; keys: KeyWriter; values: ValueWriter },
  clusterId: number,
  epochId: number,
  keys: readonly Uint8Array[],
  through?: bigint,
): KeyVersion[] {
  const { statements, values } = parts
  const found = parts.keys.find(
    clusterId,
    keys.map((key) => ({ key })),
  )
  const rows = newestRows(statements, epochId, found, through)
  const missing = [...rows].filter(([keyId]) => !values.isCached(keyId))
  values.fetch(
    [],
    missing.flatMap(([, row]) => row.valueId ?? []),
  )
  const newest: KeyVersion[] = []
  for (const { item, key } of found) {
    const keyId = key.id
    const row = keyId === null ? undefined : rows.get(keyId)
    if (keyId === null || row === undefined || row.op === OP_DELETE) continue
    const { revision, version, valueId, fingerprint, leaseId, isSealed } = row
    const value = valueId === null ? null : values.newestOfKey(keyId, valueId)
    newest.push({
      key: item.key,
      modRevision: revision,
      version,
      value,
      fingerprint,
      leaseId: leaseId ?? 0n,
      ...(isSealed && { isSealed }),
    })
  }
  return newest
}

const newestColumns = {
  keyId: int,
  revision: int64,
  version: int64,
  op: int,
  valueId: int.orNull,
  fingerprint: blob.orNull,
  leaseId: int64.orNull,
  isSealed: flag('c.seal_key IS NOT NULL'),
}

/** The newest change of each key that has one, by key ID, in one statement. */
export function newestRows(
  statements: Statements,
  epochId: number,
  keys: readonly Keyed<unknown>[],
  through = maxInt64,
): Map<number, RowOf<typeof newestColumns>> {
  const { dialect } = statements
  const ids = keys.map(({ key }) => key.id).filter((id) => id !== null)
  if (ids.length === 0) return new Map()
  const rows = statements
    .select(newestColumns)
    .from(`key AS k ${dialect.lookupJoin('change', 'c', newestChange(dialect, 'AND revision <= ?'), 'change_key')}
       WHERE k.id ${dialect.inIntegers}`)
    .all(epochId, epochId, through, JSON.stringify(ids))
  return new Map(rows.map((row) => [row.keyId, row]))
}
