import { minBigInt } from '@/lib/core/int64'
import { OP_DELETE } from '../../codes'
import type { KeyVersion, LastChange, RecordWriter } from '../../store'
import { bigOf, bytesOf, bytesOrNull, numberOf, numberOrNull, type Row, type Statements } from '../engine/statements'
import type { ValueWriter } from '../values/valueWriter'
import type { Keyed, KeyWriter } from './keys'

/** What the collector asks of the record while it writes: the newest state of keys, drafts of a re-sync included. */

type LiveKey = Awaited<ReturnType<RecordWriter['liveKeys']>>[number]

/** Keys per statement; between them the event loop gets a turn. */
const keysPerStep = 2_000

export async function liveKeys(
  statements: Statements,
  clusterId: number,
  epochId: number,
  fromKey: Uint8Array,
  toKey: Uint8Array,
): Promise<LiveKey[]> {
  const bounded = toKey.byteLength > 0
  const step = statements.big(
    `SELECT k.key, c.revision, c.create_revision, c.version, c.op
     FROM (SELECT id, key FROM key WHERE cluster_id = ? AND key >= ? ${bounded ? 'AND key < ?' : ''}
           ORDER BY key LIMIT ${keysPerStep}) AS k
     LEFT JOIN change AS c ON c.key_id = k.id AND c.epoch_id = ? AND c.revision =
       (SELECT max(revision) FROM change INDEXED BY change_key WHERE key_id = k.id AND epoch_id = ?)
     ORDER BY k.key`,
  )
  const live: LiveKey[] = []
  for (let from = fromKey; ; ) {
    const range = bounded ? [clusterId, from, toKey] : [clusterId, from]
    const rows = step.all(...range, epochId, epochId)
    for (const row of rows) {
      if (row[1] === null || numberOf(row[4]) === OP_DELETE) continue
      live.push({
        key: bytesOf(row[0]),
        modRevision: bigOf(row[1]),
        createRevision: bigOf(row[2]),
        version: bigOf(row[3]),
      })
    }
    const last = rows.at(-1)
    if (last === undefined || rows.length < keysPerStep) return live
    from = Buffer.concat([bytesOf(last[0]), Buffer.of(0)])
    await new Promise(setImmediate)
  }
}

/** Changes that are looked at for the keys that changed last. */
const lastChanges = 500

export function lastChanged(
  parts: { statements: Statements; values: ValueWriter },
  epoch: { readonly id: number; readonly cursor: bigint },
  through: bigint,
  count: number,
): LastChange[] {
  const rows = parts.statements
    .big(
      `SELECT k.id, k.key, c.revision, c.create_revision, c.version, c.op, c.value_bytes, c.value_id, c.fingerprint
       FROM (SELECT * FROM change WHERE epoch_id = ? AND revision <= ?
             ORDER BY revision DESC, ordinal DESC LIMIT ${lastChanges}) AS c
       CROSS JOIN key AS k ON k.id = c.key_id ORDER BY c.revision DESC, c.ordinal DESC`,
    )
    .all(epoch.id, minBigInt(through, epoch.cursor))
  const seen = new Set<number>()
  const taken = { live: 0, deleted: 0 }
  const found: LastChange[] = []
  for (const row of rows) {
    const keyId = numberOf(row[0])
    const isDelete = numberOf(row[5]) === OP_DELETE
    const kind = isDelete ? 'deleted' : 'live'
    if (seen.has(keyId)) continue
    seen.add(keyId)
    if (taken[kind]++ >= count) continue
    const valueId = numberOrNull(row[7])
    found.push({
      key: bytesOf(row[1]),
      revision: bigOf(row[2]),
      createRevision: bigOf(row[3]),
      version: bigOf(row[4]),
      isDelete,
      valueBytes: numberOf(row[6]),
      value: valueId === null ? null : parts.values.newestOfKey(keyId, valueId).raw,
      fingerprint: bytesOrNull(row[8]),
    })
  }
  return found
}

export function newestVersions(
  parts: { statements: Statements; keys: KeyWriter; values: ValueWriter },
  clusterId: number,
  epochId: number,
  keys: readonly Uint8Array[],
): KeyVersion[] {
  const { statements, values } = parts
  const found = parts.keys.find(
    clusterId,
    keys.map((key) => ({ key })),
  )
  const rows = newestRows(statements, epochId, found)
  const missing = [...rows].filter(([keyId]) => !values.isAtHand(keyId))
  values.fetch(
    [],
    missing.flatMap(([, row]) => numberOrNull(row[3]) ?? []),
  )
  const newest: KeyVersion[] = []
  for (const { item, key } of found) {
    const keyId = key.id
    const row = keyId === null ? undefined : rows.get(keyId)
    if (keyId === null || row === undefined || numberOf(row[2]) === OP_DELETE) continue
    const valueId = numberOrNull(row[3])
    newest.push({
      key: item.key,
      modRevision: bigOf(row[0]),
      version: bigOf(row[1]),
      value: valueId === null ? null : values.newestOfKey(keyId, valueId).raw,
      fingerprint: bytesOrNull(row[4]),
      isLeased: row[5] !== null,
    })
  }
  return newest
}

/** The newest change of each key that has one, by the key's id, in one statement. */
export function newestRows(statements: Statements, epochId: number, keys: readonly Keyed<unknown>[]): Map<number, Row> {
  const ids = keys.map(({ key }) => key.id).filter((id) => id !== null)
  if (ids.length === 0) return new Map()
  const rows = statements
    .big(
      `SELECT revision, version, op, value_id, fingerprint, lease_id, key_id
       FROM key AS k CROSS JOIN change AS c INDEXED BY change_key ON c.key_id = k.id AND c.epoch_id = ? AND c.revision =
         (SELECT max(revision) FROM change INDEXED BY change_key WHERE key_id = k.id AND epoch_id = ?)
       WHERE k.id IN (SELECT CAST(value AS INTEGER) FROM json_each(?))`,
    )
    .all(epochId, epochId, JSON.stringify(ids))
  return new Map(rows.map((row) => [numberOf(row[6]), row]))
}
