import type { AnswerOf, InputOf } from '../../contract'
import { AppError } from '../../core/errors'
import { keyOf } from '../../core/text/keyBytes'
import { authorsOf } from '../../history/audit/auditItem'
import { changeItem } from '../../history/common/changeItem'
import { pageFrom, positionShape, readCursor, writeCursor } from '../../history/common/pageCursor'
import { removedOf } from '../../history/common/pruned'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { oldestMsOf, readsChanges } from '../caveats/readsChanges'
import { kindNames } from '../common/kinds'

/** Lists the versions of one key across all epochs, newest first. Rejects with NOT_FOUND if there are none. */
export async function history(scope: Scope, input: InputOf<'history'>): Promise<AnswerOf<'history'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const key = keyOf(input)
  const after = readCursor(input.cursor, 'history', positionShape)
  // Each epoch that continues another can repeat one version.
  const maxRepetitions = cluster.epochs.filter(({ continues }) => continues !== undefined).length
  const stored = await scope.reader.history(cluster, key, {
    limit: input.limit + 1 + maxRepetitions,
    after: after && { epoch: after[0], revision: BigInt(after[1]), ordinal: after[2] },
  })
  const rows = stored.filter((row, at) => !repeats(cluster, row, stored[at + 1])).slice(0, input.limit + 1)
  await readsChanges(scope, cluster, { key }, oldestMsOf(cluster, { key }, rows, input.limit))
  if (rows.length === 0 && !after) {
    throw new AppError('NOT_FOUND', 'No version of this key is recorded.', { subject: 'key' })
  }
  const kinds = await kindNames(scope, cluster)
  const byOf = await authorsOf(scope, cluster, rows)
  const itemOf = (row: ChangeRow) => changeItem(row, kinds, byOf(row))
  const page = pageFrom(rows, input.limit, itemOf, (row) =>
    writeCursor('history', [row.epoch, String(row.revision), row.ordinal]),
  )
  return { ...page, removed: await removedOf(scope, cluster, key) }
}

/**
 * Whether a first read only found the version that is listed next (ADR 0011). If another cluster's version lies between
 * the two, the repetition stays, because the newest item must be the key's present value.
 */
function repeats({ epochs }: ClusterRow, row: ChangeRow, older: ChangeRow | undefined): boolean {
  if (older?.revision !== row.revision) return false
  const continuesOlder = (epoch: number): boolean => {
    const earlier = epochs.find((one) => one.epoch === epoch)?.continues
    return earlier !== undefined && (earlier === older.epoch || continuesOlder(earlier))
  }
  return continuesOlder(row.epoch)
}
