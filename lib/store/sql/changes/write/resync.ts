import { OP_DELETE } from '../../../codes'
import type { AppendBatch, ChangeInput } from '../../../store'
import { int, int64 } from '../../engine/columns'
import type { KeyRow, KeyWriter } from '../keys'
import type { WriteParts } from './append'
import { newestRows } from './liveKeys'
import { storeLate } from './storeLate'

/**
 * Stores one page of a resync, which reads all keys again. Rows above the cursor (the last recorded revision) join the
 * history in `finishResync`. Existing rows are skipped, so a page can be stored twice, even with different ordinals.
 */
export function appendResyncInTransaction(
  parts: WriteParts & { keys: KeyWriter },
  batch: Omit<AppendBatch, 'through'>,
): { appended: number } {
  const { owners, epochs, rows, summaries } = parts
  const clusterId = batch.cluster.id
  owners.check(clusterId, batch.ownership)
  const state = epochs.current(clusterId, batch.epoch)
  summaries.begin(state.id, state.cursor)
  const changes = notStored(parts, state.id, batch)
  const lastOrdinals = lastOrdinalsOf(parts, state.id, changes)
  const numbered = changes.map((change) => {
    const ordinal = (lastOrdinals.get(change.revision) ?? -1) + 1
    lastOrdinals.set(change.revision, ordinal)
    return { ...change, ordinal }
  })
  // A newly found key can have a revision below the cursor.
  const { late = [], staged = [] } = Object.groupBy(numbered, ({ revision }) =>
    revision > state.cursor ? 'staged' : 'late',
  )
  storeLate(parts, clusterId, state, late)
  for (const prepared of rows.prepare(clusterId, state.id, staged))
    rows.insert({ clusterId, epochId: state.id, atMs: prepared.item.atMs, ordinal: prepared.item.ordinal }, prepared)
  if (changes.length > 0 && !state.resyncOpen) epochs.setResyncOpen(state.id, true)
  return { appended: changes.length }
}

function notStored(
  { keys, statements }: WriteParts & { keys: KeyWriter },
  epochId: number,
  batch: Omit<AppendBatch, 'through'>,
): ChangeInput[] {
  const sameRevision = statements
    .select(int('1'))
    .from(`change ${statements.dialect.indexedBy('change_key')} WHERE key_id = ? AND epoch_id = ? AND revision = ?`)
  const found = keys.find(batch.cluster.id, batch.changes)
  const stored = newestRows(statements, epochId, found)
  /** The known changes of each key. It is a list, because one page can have several changes of the same key. */
  const taken = new Map<KeyRow, { revision: bigint; isDelete: boolean }[]>()
  const changes: ChangeInput[] = []
  for (const { item: change, key } of found) {
    const { revision } = change
    const isDelete = change.op === 'delete'
    const row = key.id === null ? undefined : stored.get(key.id)
    const known = taken.get(key) ?? (row ? [{ revision: row.revision, isDelete: row.op === OP_DELETE }] : [])
    const newest = known.at(-1)
    if (isDelete && (newest?.isDelete ?? true)) continue
    const isNewest = newest === undefined || revision > newest.revision
    if (!isNewest && (known.some((one) => one.revision === revision) || sameRevision.get(key.id, epochId, revision)))
      continue
    if (isNewest) known.push({ revision, isDelete })
    else known.unshift({ revision, isDelete })
    taken.set(key, known)
    changes.push(change.origin === 'resync' ? change : { ...change, origin: 'resync' })
  }
  return changes
}

/** The highest ordinal of each revision, or null if the revision has no rows yet. */
function lastOrdinalsOf({ statements }: WriteParts, epochId: number, changes: readonly ChangeInput[]) {
  const rows = statements
    .select({
      revision: int64('CAST(value AS BIGINT)'),
      ordinal: int.orNull(
        '(SELECT max(ordinal) FROM change WHERE epoch_id = ? AND revision = CAST(wanted.value AS BIGINT))',
      ),
    })
    .from(`${statements.dialect.jsonItems} AS wanted`)
    .all(epochId, `[${[...new Set(changes.map(({ revision }) => revision))].join()}]`)
  return new Map(rows.map(({ revision, ordinal }) => [revision, ordinal]))
}
