import { minBigInt } from '@/lib/core/int64'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { keyBatches } from './keyRange'

/** Narrows the table `key` to the keys that can exist at some revisions, by the marks of the census (ADR 0099). */

/** Each batch skims the index entries of the keys that were deleted since. Beyond this number, a plain scan is faster. */
const maxEndedSince = 100_000
const columns = 'id, cluster_id, key, resource_id, namespace_id'

export type ExistingKeys = ReturnType<typeof existingKeys>

/**
 * `table` has every key that exists at one of the points, and can have others. It binds `values`, and needs an alias.
 * `through` extends a point to a range.
 */
export function existingKeys(
  statements: Statements,
  clusterId: number,
  points: readonly { readonly epochId: number; readonly revision: bigint; readonly through?: bigint }[],
) {
  const { indexedBy } = statements.dialect
  const epochId = points[0]?.epochId
  const earliest = points.map(({ revision }) => revision).reduce(minBigInt)
  const endedSince = `key ${indexedBy('key_ended')} WHERE ended_epoch_id = ? AND ended_revision > ?`
  const found = statements
    .selectExpressions({
      newestEpochId: int.orNull('(SELECT id FROM epoch WHERE cluster_id = ? ORDER BY epoch DESC LIMIT 1)'),
      marked: int.orNull(`(SELECT 1 FROM ${endedSince} LIMIT 1)`),
      excess: int.orNull(`(SELECT 1 FROM ${endedSince} LIMIT 1 OFFSET ${maxEndedSince})`),
    })
    .get(clusterId, epochId, 0, epochId, earliest)
  // A mark says nothing about the epochs before its own.
  const isNarrowed =
    found?.marked === 1 && found.excess === null && points.every((one) => one.epochId === found.newestEpochId)
  const live = `SELECT ${columns} FROM key ${indexedBy('key_live')} WHERE ended_epoch_id IS NULL`
  const existed = points.map(() => 'began_revision <= ? AND ended_revision > ?').join(' OR ')
  // One statement reads both parts, because the census can move a key between them. The limit keeps a range of keys
  // from choosing the index of the second part.
  const ended = `SELECT * FROM (SELECT ${columns} FROM ${endedSince} AND (${existed}) LIMIT 2147483647) AS ended`
  return {
    table: isNarrowed ? `(${live} UNION ALL ${ended})` : 'key',
    values: isNarrowed
      ? [epochId, earliest, ...points.flatMap(({ revision, through }) => [through ?? revision, revision])]
      : [],
    batches: (from: Uint8Array, to: Uint8Array) =>
      keyBatches(statements, clusterId, from, to, isNarrowed ? `(${live}) AS live` : 'key'),
  }
}
