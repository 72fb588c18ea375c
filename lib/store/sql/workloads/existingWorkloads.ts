import { flag, int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Lets a scan of the table `workload` skip the objects that have ended, such as old runs (ADR 0099). */

/** The choice of a plain scan stands for this many revisions, in which only few objects can end. */
const revisionsPerChoice = 1_000n

export function createExistingWorkloads(statements: Statements) {
  // The first condition is that of the partial index.
  const where = (ended: string) =>
    `workload ${statements.dialect.indexedBy('workload_ended')}
     WHERE key_id + 0 > 0 AND ended_revision ${ended} AND epoch_id = @epochId AND role = @role`
  const existing = `(SELECT key_id FROM ${where('IS NULL')} UNION ALL SELECT key_id FROM ${where('>= @from')}) AS existing`
  const scannedAt = new Map<string, bigint>()

  /**
   * Returns the key IDs of the objects that had not ended before the revision, in ascending order. Returns undefined if
   * they are the majority, because a scan is then faster than looking them up.
   */
  return (epochId: number, role: number, from: bigint): number[] | undefined => {
    const [name, binds, period] = [`${epochId} ${role}`, { epochId, role, from }, from / revisionsPerChoice]
    if (scannedAt.get(name) === period) return undefined
    const isMinority = flag(
      `(SELECT 1 FROM ${where('< @from')} LIMIT 1 OFFSET (SELECT count(*) FROM ${existing})) IS NOT NULL`,
    )
    if (statements.selectExpressions(isMinority).get(binds))
      return statements
        .select(int('key_id'))
        .from(existing)
        .all(binds)
        .sort((a, b) => a - b)
    scannedAt.set(name, period)
    return undefined
  }
}

export type ExistingWorkloads = ReturnType<typeof createExistingWorkloads>
