import { minBigInt } from '@/lib/core/int64'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { keyBatches, keysWithin, NO_END } from './keyRange'

/** Narrows the table `key` to the keys that can exist at some revisions, by the marks of the census (ADR 0099). */

/**
 * Each batch of live keys skims the index entries of the keys that were deleted since. A scan of the range is faster if
 * many were deleted, and the range has few keys or needs many batches.
 */
const fewKeys = 1_000
const manyEnded = 100_000
const manyInRange = 40_000
const columns = 'id, cluster_id, key, resource_id, namespace_id'

const exceeds = (rows: string, count: number) => `(SELECT 1 FROM ${rows} LIMIT 1 OFFSET ${count})`

export type ExistingKeys = ReturnType<typeof existingKeys>

/**
 * `table` has every key of the range that exists at one of the points, and can have others. It binds `values`, and
 * needs an alias. `through` extends a point to a range.
 */
export function existingKeys(
  statements: Statements,
  clusterId: number,
  points: readonly { readonly epochId: number; readonly revision: bigint; readonly through?: bigint }[],
  { from, to }: { readonly from: Uint8Array; readonly to: Uint8Array } = { from: NO_END, to: NO_END },
) {
  const { indexedBy } = statements.dialect
  const epochId = points[0]?.epochId
  const earliest = points.map(({ revision }) => revision).reduce(minBigInt)
  const endedSince = `key ${indexedBy('key_ended')} WHERE ended_epoch_id = ? AND ended_revision > ?`
  const range = keysWithin(statements, clusterId, from, to)
  const inRange = `key WHERE ${range.sql}`
  const live = `SELECT ${columns} FROM key ${indexedBy('key_live')} WHERE ended_epoch_id IS NULL`
  const found = statements
    .selectExpressions({
      newestEpochId: int.orNull('(SELECT id FROM epoch WHERE cluster_id = ? ORDER BY epoch DESC LIMIT 1)'),
      marked: int.orNull(exceeds(endedSince, 0)),
      scans: int.orNull(`CASE WHEN ${exceeds(endedSince, fewKeys)} IS NULL THEN NULL
        WHEN ${exceeds(inRange, fewKeys)} IS NULL THEN 1
        WHEN ${exceeds(endedSince, manyEnded)} IS NULL THEN NULL
        WHEN ${exceeds(inRange, manyInRange)} IS NULL THEN 1
        ELSE ${exceeds(`(${live}) AS live WHERE ${range.sql}`, manyInRange)} END`),
    })
    .get(
      clusterId,
      epochId,
      0,
      ...[epochId, earliest, ...range.values],
      ...[epochId, earliest, ...range.values],
      ...range.values,
    )
  const allKeys = { isIndexed: false, batches: () => keyBatches(statements, clusterId, from, to) }
  // A mark says nothing about the epochs before its own.
  if (found?.marked !== 1 || points.some((one) => one.epochId !== found.newestEpochId))
    return { ...allKeys, table: 'key', values: [] }

  const existed = points.map(() => 'began_revision <= ? AND ended_revision > ?').join(' OR ')
  const bounds = points.flatMap(({ revision, through }) => [through ?? revision, revision])
  if (found.scans !== null) {
    // CASE keeps the planner from using the indexes of the marks.
    const mayExist = `CASE WHEN ended_epoch_id IS NULL THEN true ELSE ended_epoch_id = ? AND (${existed}) END`
    return { ...allKeys, table: `(SELECT ${columns} FROM key WHERE ${mayExist})`, values: [epochId, ...bounds] }
  }
  // One statement reads both parts, because the census can move a key between them. The limit keeps a range of keys
  // from choosing the index of the second part.
  const ended = `SELECT * FROM (SELECT ${columns} FROM ${endedSince} AND (${existed}) LIMIT 2147483647) AS ended`
  return {
    isIndexed: true,
    table: `(${live} UNION ALL ${ended})`,
    values: [epochId, earliest, ...bounds],
    batches: () => keyBatches(statements, clusterId, from, to, `(${live}) AS live`),
  }
}
