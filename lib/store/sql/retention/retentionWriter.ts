import type { RetentionWriter } from '../../interfaces/retention'
import { sumPeriods } from '../changes/sums/sumPeriods'
import { int, json, text } from '../engine/columns'
import { takeCensus } from './census'
import { nextRemoval } from './nextRemoval'
import type { CountedHours } from './rareWrites'
import { removableBytes } from './removableBytes'
import type { RetainParts } from './retain'
import { type SweepParts, sweepValues } from './sweepValues'
import { undecidedColumn } from './undecidedColumn'
import { storeUsedSpace } from './usedSpace'

/** The writer's retention methods. Each batch is one short transaction on the connection that records history. */
export function createRetentionWriter(
  parts: RetainParts & SweepParts & { readonly writeWithoutReserve: RetainParts['write'] },
): Omit<RetentionWriter, 'usage'> {
  const { statements, counters, write } = parts
  const countedHours = new Map<number, CountedHours>()
  return {
    // The import is lazy, because pruning needs zod and most runs of the writer never prune.
    async retain(cluster, options) {
      const { derived, details } = options.cutoffs
      const result = await (await import('./retain')).retain({ ...parts, countedHours }, cluster, options)
      // If changes were tampered with, the derived rows can be the only evidence that is left.
      if (result.problem === null && (derived !== undefined || details !== undefined))
        await (await import('./pruneDerived')).pruneDerived(parts, cluster, options)
      return result
    },
    async takeCensus(cluster, ownership, pause, signal, withSums = true) {
      const own = { ...parts, write: parts.writeWithoutReserve }
      await takeCensus(own, cluster, ownership, { pause, signal })
      if (withSums) await sumPeriods(own, cluster, ownership, { pause, signal })
      await storeUsedSpace(own, signal)
    },
    removableBytes: (...args) => removableBytes(statements, ...args),
    retentionState: async (cluster) =>
      statements.select(json('state')).from('retention_state WHERE cluster_id = ?').get(cluster.id) ?? null,
    sweepValues: (options) => sweepValues(parts, options),
    uiPolicies: async () =>
      statements
        .select({
          cluster: { id: int, name: text },
          policy: json("COALESCE(policy, 'null')"),
          setMs: int.orNull,
          undecided: undecidedColumn,
        })
        .from('cluster LEFT JOIN retention_policy ON cluster.id = cluster_id WHERE NOT deleted ORDER BY name')
        .all(),
    setUndecidedClasses: async (clusterId, classes) =>
      write(() => {
        const stored = classes.length === 0 ? null : JSON.stringify(classes)
        statements.run('UPDATE cluster SET undecided_classes = ? WHERE id = ?').run(stored, clusterId)
      }),
    nextRemoval: (...args) => nextRemoval(statements, ...args),
    writeRetentionState: async (cluster, state, atMs) =>
      write(() => {
        statements.upsert('retention_state', 'cluster_id', 'state, at_ms').run(cluster.id, JSON.stringify(state), atMs)
        counters.bump(cluster.id, 'state')
      }),
  }
}
