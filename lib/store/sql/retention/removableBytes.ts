import { NAMED_HEARTBEAT } from '../../codes'
import type { ClusterRef } from '../../store'
import { createEpochReader } from '../clusters/epochReader'
import { int, int64, ofTable } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createBitset } from './bitset'
import { isEditSql, replacesEditSql } from './horizons'
import { rowBytes } from './storedSizes'
import { valueIdsOfChanges } from './valueIdsOfChanges'

const rowsPerRead = 2_000
export const countRowBytes = 20

/**
 * Estimates the space that pruning up to a time would free. It errs on the low side, because the size limit
 * must not remove configuration in vain.
 */
export async function removableBytes(
  statements: Statements,
  clusters: readonly ClusterRef[],
  beforeMs: number,
  what: 'routine' | 'configuration',
): Promise<number> {
  // An edit is freed by the next edit or deletion, and a routine write by any next change.
  const isRoutine = `NOT (${isEditSql('c')} AND c.kind < ${NAMED_HEARTBEAT})`
  const isReplaced = what === 'routine' ? isRoutine : `(${isRoutine} OR ${replacesEditSql('n')})`
  const sizeOf = (alias: string) => `(SELECT length(bytes) FROM value WHERE id = ${alias}.value_id)`
  const select = statements
    .select({
      ...ofTable('c', { revision: int64, ordinal: int, valueId: int.orNull }),
      bytes: int(`coalesce(${sizeOf('c')}, 0)`),
      nextBytes: int.orNull(`(SELECT coalesce(${sizeOf('n')}, ${sizeOf('c')}, 0)
        FROM change AS n ${statements.dialect.indexedBy('change_key')}
        WHERE n.key_id = c.key_id AND n.epoch_id = c.epoch_id AND n.revision > c.revision AND n.revision <= ?
          AND ${isReplaced}
        ORDER BY n.revision LIMIT 1)`),
    })
    .from(`change AS c WHERE c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?)
        AND NOT EXISTS (SELECT 1 FROM late_change AS l WHERE l.epoch_id = c.epoch_id AND l.revision = c.revision)
      ORDER BY c.revision, c.ordinal LIMIT ${rowsPerRead}`)
  const epochs = createEpochReader(statements)
  // Changes share equal values. Each is counted once, and not at all if a remaining change has it.
  const sizes = new Map<number, number>()
  const remaining = createBitset(Number.MAX_SAFE_INTEGER)
  let total = 0
  if (what === 'routine')
    for (const cluster of clusters) total += countRowBytes * countRowsBefore(statements, cluster, beforeMs)
  const ownEpochs = clusters.flatMap(({ id }) => epochs.all(id))
  for (const epoch of ownEpochs) {
    const limit = epochs.revisionAt(epoch, beforeMs) ?? -1n
    let after: { revision: bigint; ordinal: number } | undefined = { revision: -1n, ordinal: 0 }
    for (; after !== undefined; await new Promise(setImmediate)) {
      const rows = select.all(limit, epoch.id, after.revision, after.ordinal)
      for (const { valueId, bytes, nextBytes } of rows) {
        if (nextBytes !== null) total += rowBytes
        if (valueId === null) continue
        if (nextBytes === null) remaining.set(valueId)
        // If the next version is a small delta, it grows by the size of its removed base.
        else sizes.set(valueId, Math.min(bytes, nextBytes))
      }
      after = rows[rowsPerRead - 1]
    }
  }
  // Clusters share values too. That matters only where a high estimate would remove edits.
  if (what === 'configuration' && sizes.size > 0) {
    const epochIds = statements.select(int('id')).from('epoch ORDER BY id').all()
    const otherIds = epochIds.filter((id) => !ownEpochs.some((epoch) => epoch.id === id))
    for (const page of valueIdsOfChanges(statements, otherIds)) {
      for (const valueId of page) if (valueId !== null) remaining.set(valueId)
      await new Promise(setImmediate)
    }
  }
  for (const [valueId, bytes] of sizes) if (!remaining.has(valueId)) total += bytes
  return total
}

const countRowsBefore = (statements: Statements, cluster: ClusterRef, beforeMs: number) =>
  statements
    .select(int('count(*)'))
    .from('activity WHERE cluster_id = ? AND CAST(bucket AS BIGINT) * width < ?')
    .get(cluster.id, Math.floor(beforeMs / 1000)) ?? 0
