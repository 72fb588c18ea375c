import { AppError, errorMessage } from '@/lib/core/errors'
import { maxInt64, minBigInt } from '@/lib/core/int64'
import type { ChangeRow, StoreReader, ValueRow } from '../../store'
import type { ReadParts } from '../changes/changeColumns'
import { changeColumns, changeOfRow, withSummaries, withValue } from '../changes/changeColumns'
import { batchCalls } from '../engine/batchCalls'
import { int, int64 } from '../engine/columns'
import { isCorruption } from '../isCorruption'

const ofEpoch = 'epoch AS e WHERE e.cluster_id = ? AND e.epoch = ?'

/** Reads a key's value at a revision. Rejects with NOT_COVERED if retention has pruned that state. */
export function createValueAt(parts: ReadParts): StoreReader['valueAt'] {
  const { statements, values, pruned } = parts
  const { dialect } = statements
  // Looks up the key's ID first. With a join, PostgreSQL would read and sort all changes of the key.
  const select = statements
    .select(changeColumns)
    .from(`change AS c ${dialect.indexedBy('change_key')} ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
     WHERE c.key_id = (SELECT id FROM key WHERE cluster_id = ? AND ${dialect.keyEquals}) AND c.epoch_id = (SELECT id FROM ${ofEpoch})
       AND c.revision <= (SELECT min(?, cursor_revision) FROM ${ofEpoch})
     ORDER BY c.revision DESC LIMIT 1`)
  const horizon = int64('(SELECT coalesce(max(revision), -1) FROM horizon WHERE epoch_id = e.id)')
  const bounds = statements.select({ epochId: int('id'), cursor: int64('cursor_revision'), horizon }).from(ofEpoch)
  return batchCalls((calls: readonly Parameters<StoreReader['valueAt']>[]) => {
    const changes = calls.map(
      ([{ id }, epoch, key, revision]) =>
        [select, id, key, id, epoch, minBigInt(revision, maxInt64), id, epoch] as const,
    )
    const epochs = new Map(calls.map(([{ id }, epoch]) => [`${id} ${epoch}`, [bounds, id, epoch] as const]))
    const [found, epochRows] = statements.batchPair(changes, [...epochs.values()])
    const boundsOf = new Map([...epochs.keys()].map((name, at) => [name, epochRows[at]?.[0]]))
    const shown = found.map(([row], at) => (row && calls[at]?.[4]?.withoutSummary ? { ...row, summaryId: null } : row))
    const rows = shown.filter((row) => row !== undefined)
    if (epochs.size === 1) withSummaries(rows, parts)
    values.fetch(rows.flatMap(({ valueId }) => valueId ?? []))
    return (at, cluster, epoch, key, revision, options) => {
      const [row, own] = [shown[at], boundsOf.get(`${cluster.id} ${epoch}`)]
      if (own === undefined) return null
      const change = row === undefined ? null : changeOfRow(row, epoch, parts)
      const wanted = { key, revision: minBigInt(revision, own.cursor), orLastKept: options?.orLastKept ?? false }
      const accuracy = pruned.accuracyOf({ clusterId: cluster.id, ...own }, wanted, change)
      if (row === undefined || change === null) return null
      const version = versionOf(change, row.valueId)
      return accuracy === 'exact' ? version : { ...version, isApproximate: true as const }
    }
  })

  function versionOf(change: ChangeRow, valueId: number | null): ValueRow {
    if (valueId === null) return withValue(change, null)
    try {
      return withValue(change, statements.readTransaction(() => values.read(valueId)).raw)
    } catch (error) {
      if (!isCorruption(error)) throw error
      throw new AppError(
        'INTERNAL',
        `The value at revision ${change.revision} cannot be read: ${errorMessage(error)}`,
        { cause: error },
      )
    }
  }
}
