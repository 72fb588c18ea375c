import { codeOf, linkCodes } from '../../codes'
import type { RepairWriter } from '../../interfaces/repair'
import type { ChangeInput } from '../../store'
import { hashOf } from '../../value/encoding'
import { gapBody, gapColumns, gapIdentity } from '../chain/chainActions'
import type { WriteParts } from '../changes/write/append'
import { storeLate } from '../changes/write/storeLate'
import { gapWithTimes } from '../clusters/clusterReader'
import { blob, int, int64, ofTable } from '../engine/columns'
import { recordRepair } from './recordRepair'
import { isUnreadSql } from './unreadGaps'

/** Implements `RepairWriter.fillGap` in the caller's transaction. */
export function fillGap(
  parts: WriteParts,
  [{ cluster, epoch, ownership }, { fromRevision, toRevision }, changes]: Parameters<RepairWriter['fillGap']>,
  nowMs: number,
): boolean {
  const { statements, owners, epochs, summaries, counters } = parts
  owners.check(cluster.id, ownership)
  const state = epochs.current(cluster.id, epoch)
  const gap = statements
    .select({ id: int, hashed: gapColumns, beforeMs: gapWithTimes.beforeMs })
    .from(`gap AS g WHERE epoch_id = ? AND from_revision = ? AND to_revision = ? AND ${isUnreadSql}`)
    .get(state.id, fromRevision, toRevision)
  // A change could otherwise revive a key whose deletion has expired.
  const pruned = statements
    .select(int('seq'))
    .from('chain_link WHERE cluster_id = ? AND epoch_id = ? AND kind = ? AND through_revision >= ? LIMIT 1')
    .get(cluster.id, state.id, codeOf(linkCodes, 'thinned'), fromRevision)
  if (gap === undefined || pruned !== undefined) return false

  const missing = new Map(changes.map((change) => [identityOf(change), change]))
  const stored = statements
    .select({
      ...ofTable('c', { revision: int64, ordinal: int, version: int64 }),
      key: blob('k.key'),
      hash: int64.orNull('(SELECT hash FROM value WHERE id = c.value_id AND c.fingerprint IS NULL)'),
    })
    .from('change AS c JOIN key AS k ON k.id = c.key_id WHERE c.epoch_id = ? AND c.revision >= ? AND c.revision <= ?')
    .all(state.id, fromRevision, toRevision)
  for (const row of stored) {
    const own = missing.get(identityOf(row))
    // The rules may have changed, so only values without redactions are compared.
    const isComparable = row.hash !== null && own?.fingerprint === null && own.value !== null
    if (own === undefined || (isComparable && hashOf(own.value) !== row.hash)) return false
    missing.delete(identityOf(row))
  }

  const { atMs } = gap.hashed
  const fromMs = gap.beforeMs ?? atMs
  const time = { atMs: fromMs, atSource: 'bound', writtenBetween: { fromMs, toMs: atMs } } as const
  const late = [...missing.values()].map((change) => ({ ...change, ...time }))
  summaries.begin(state.id, state.cursor)
  // The charts have counted these writes, because the damaged transaction went on to its end.
  storeLate(parts, cluster.id, state, late)
  statements.run('DELETE FROM gap WHERE id = ?').run(gap.id)
  recordRepair(parts, cluster, state, {
    atMs: nowMs,
    ranges: [{ from: String(fromRevision), to: String(toRevision), outcome: 'fetched' }],
    digests: {},
    filled: gapIdentity(JSON.stringify(gapBody(gap.hashed))).id,
  })
  counters.bump(cluster.id, 'state')
  return true
}

const identityOf = ({
  revision,
  ordinal,
  version,
  key,
}: Pick<ChangeInput, 'revision' | 'ordinal' | 'version' | 'key'>) =>
  `${revision} ${ordinal} ${version} ${Buffer.from(key).toString('hex')}`
