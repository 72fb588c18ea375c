import type { RetentionReader } from '../../interfaces/retention'
import { int, int64, json, ofTable } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { costOfClasses } from './costOfClasses'
import { classColumn } from './horizons'
import { storedSizes } from './storedSizes'
import { sweepState } from './sweepLease'
import { usedSpace } from './usedSpace'

export function createRetentionReader(statements: Statements): Omit<RetentionReader, 'usage'> {
  const horizons = statements
    .select({ epoch: int('e.epoch'), ...ofTable('h', { class: classColumn, revision: int64, atMs: int }) })
    .from('horizon AS h JOIN epoch AS e ON e.id = h.epoch_id WHERE e.cluster_id = ? ORDER BY e.epoch, h.class')
  const removed = statements
    .select({
      epoch: int('e.epoch'),
      ...ofTable('r', { beforeRevision: int64, firstRevision: int64, lastRevision: int64, changes: int }),
    })
    .from(`key AS k JOIN removed AS r ON r.key_id = k.id JOIN epoch AS e ON e.id = r.epoch_id
     WHERE k.cluster_id = ? AND ${statements.dialect.keyEquals} ORDER BY e.epoch DESC, r.before_revision DESC LIMIT ?`)
  const policy = statements.select({ policy: json, setMs: int }).from('retention_policy WHERE cluster_id = ?')
  const state = statements.select(json('state')).from('retention_state WHERE cluster_id = ?')
  return {
    horizons: async (cluster) => horizons.all(cluster.id),
    prunedRanges: async (cluster, key, limit) => removed.all(cluster.id, key, limit),
    retentionCost: (cluster, cutoffs, signal) => costOfClasses(statements, cluster, cutoffs, signal),
    storedSizes: (cluster, range) => storedSizes(statements, cluster, range),
    purgeCount: async () => statements.selectExpressions(sweepState.purges).get() ?? 0,
    usedSpace: () => usedSpace(statements),
    uiPolicy: async (cluster) => policy.get(cluster.id) ?? null,
    retentionState: async (cluster) => state.get(cluster.id) ?? null,
  }
}
