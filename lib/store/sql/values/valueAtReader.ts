import { ScopeError, sentenceOf } from '@/lib/core/errors'
import { minBigInt } from '@/lib/core/int64'
import type { RecordReader } from '../../store'
import { changeColumns, changeOfRow, type RowWords, valueIdOfRow, withValue } from '../changes/changeReader'
import type { EpochReader } from '../clusters/epochReader'
import type { Statements } from '../engine/statements'
import type { ThinnedState } from '../retention/thinnedState'
import type { ValueReader } from './valueReader'

/** A key's value at a revision, reconstructed and checked; NOT_COVERED where retention has removed what it was. */
export function createValueAt(parts: {
  statements: Statements
  epochs: EpochReader
  words: RowWords
  values: ValueReader
  thinned: ThinnedState
}): RecordReader['valueAt'] {
  const { statements, epochs, words, values, thinned } = parts
  // The key's id first: joined with the key, PostgreSQL reads and sorts all of its changes.
  const select = statements.big(
    `SELECT ${changeColumns} FROM change AS c INDEXED BY change_key CROSS JOIN key AS k ON k.id = c.key_id
     WHERE c.key_id = (SELECT id FROM key WHERE cluster_id = ? AND key = ?) AND c.epoch_id = ? AND c.revision <= ?
     ORDER BY c.revision DESC LIMIT 1`,
  )
  return async (cluster, epoch, key, revision) => {
    const bounds = epochs.find(cluster.id, epoch)
    if (bounds === null) return null
    const at = minBigInt(revision, bounds.cursor)
    const [rows, horizons] = statements.together([
      [select, cluster.id, key, bounds.id, at],
      thinned.horizon.query(bounds.id),
    ])
    const row = rows?.[0]
    const place = { clusterId: cluster.id, epochId: bounds.id, horizon: thinned.horizon.in(horizons) }
    thinned.refuseUnknown(place, key, at, row !== undefined)
    if (row === undefined) return null
    const change = changeOfRow(row, epoch, words)
    const valueId = valueIdOfRow(row)
    if (valueId === null) return withValue(change, null)
    values.fetch([valueId])
    try {
      return withValue(change, statements.reading(() => values.read(valueId)).raw)
    } catch (error) {
      throw new ScopeError(
        'INTERNAL',
        `The value at revision ${change.revision} cannot be read: ${sentenceOf(error)}`,
        {
          cause: error,
        },
      )
    }
  }
}
