import { maxInt64 } from '@/lib/core/int64'
import { OP_DELETE } from '../../codes'
import type { ClusterRef, Ownership } from '../../store'
import { newestSeq } from '../chain/historyHead'
import { createEpochReader } from '../clusters/epochReader'
import { blob, int, int64 } from '../engine/columns'
import type { RetainParts } from './retain'
import type { SweepOptions } from './sweepValues'

const changesPerStep = 5_000

/** A FROM clause of changes `c` that ends in a condition, and the values that it binds. */
type SomeChanges = readonly [sql: string, ...values: unknown[]]

/**
 * Marks the keys that the changes since the last census have deleted (ADR 0099). That one saw the revisions up to
 * `census_through`, without the late changes that were stored after the hash chain link `census_late_seq`.
 */
export async function takeCensus(
  parts: RetainParts,
  cluster: ClusterRef,
  ownership: Ownership,
  { pause, signal }: SweepOptions,
) {
  const { statements, owners, write } = parts
  const last = statements
    .select({ after: int64('coalesce(census_through, -1)'), lateSeq: int('coalesce(census_late_seq, 0)') })
    .from('epoch WHERE id = ?')
  const inRange = 'change AS c WHERE c.epoch_id = ? AND c.revision > ? AND c.revision <= ?'
  const end = statements
    .select(int64('c.revision'))
    .from(`${inRange} ORDER BY c.revision LIMIT 1 OFFSET ${changesPerStep}`)
  const late = `late_change AS l
    ${statements.dialect.lookupJoin('change', 'c', 'c.epoch_id = l.epoch_id AND c.revision = l.revision AND c.ordinal = l.ordinal')}
    WHERE l.epoch_id = ? AND l.seq > ? AND l.revision + 0 <= ?`
  for (const { id: epochId, cursor } of createEpochReader(statements).all(cluster.id)) {
    const step = () => {
      owners.check(cluster.id, ownership)
      const { after = -1n, lateSeq = 0 } = last.get(epochId) ?? {}
      const through = end.get(epochId, after, cursor) ?? cursor
      markEndedKeys(parts, cluster, epochId, [late, epochId, lateSeq, after])
      markEndedKeys(parts, cluster, epochId, [inRange, epochId, after, through])
      statements
        .run('UPDATE epoch SET census_through = ?, census_late_seq = ? WHERE id = ?')
        .run(through, newestSeq(statements, cluster.id), epochId)
      return through
    }
    while (!signal.aborted && write(step) < cursor) await pause()
  }
}

/** Marks the keys whose last change in any epoch is one of these, and is a deletion. */
function markEndedKeys(
  { statements, keys }: RetainParts,
  cluster: ClusterRef,
  epochId: number,
  [sql, ...values]: SomeChanges,
) {
  const { indexedBy, inIntegers } = statements.dialect
  const ofKey = `FROM change ${indexedBy('change_key')} WHERE key_id`
  const ended = statements
    .select(int('c.key_id'))
    .from(`${sql} AND c.op = ${OP_DELETE} AND (c.epoch_id, c.revision) =
      (SELECT epoch_id, revision ${ofKey} = c.key_id ORDER BY epoch_id DESC, revision DESC LIMIT 1)`)
    .all(...values)
  if (ended.length === 0) return
  const edge = (order: string) =>
    `(SELECT revision ${ofKey} = key.id AND epoch_id = ? ORDER BY revision ${order} LIMIT 1)`
  // The key's first changes may have been pruned. Its state is then unknown, which Compare has to report.
  const firstPruned =
    '(SELECT first_revision FROM removed WHERE key_id = key.id AND epoch_id = ? ORDER BY before_revision LIMIT 1)'
  const mark = statements.returning(
    blob('key'),
    `UPDATE key SET ended_epoch_id = ?, ended_revision = ${edge('DESC')},
       began_revision = min(${edge('ASC')}, coalesce(${firstPruned}, ${maxInt64}))
     WHERE id ${inIntegers}`,
  )
  // The writer reads these rows again, so that it removes the mark with the key's next change.
  for (const key of mark.all(epochId, epochId, epochId, epochId, JSON.stringify(ended))) keys.forget(cluster.id, key)
}
