import type { RetentionWriter } from '../../interfaces/retention'
import { int, text } from '../engine/columns'
import type { Database } from '../engine/database'
import type { Statements } from '../engine/statements'
import type { SweepOptions } from '../retention/sweepValues'

/** Erases deleted clusters. Every step can be repeated, so an interrupted run continues after a restart. */

/** A table to erase. Its column `by` refers to the parent row. Its child tables (`owns`) are erased first. */
export interface OwnedTable {
  readonly table: string
  readonly by: string
  readonly owns?: readonly OwnedTable[]
}

const by = (column: string, ...tables: string[]): OwnedTable[] => tables.map((table) => ({ table, by: column }))

/** The `pulse` table is left out, because live updates rely on its highest counter never going down. */
export const clusterTables: readonly OwnedTable[] = [
  ...by('cluster_id', 'lease', 'alert_lease', 'alert_rule_fault', 'retention_policy', 'retention_state', 'snapshot'),
  {
    table: 'alert',
    by: 'cluster_id',
    owns: by('alert_id', 'alert_transition', 'alert_acknowledgement', 'notification_alert', 'earlier_text'),
  },
  {
    table: 'epoch',
    by: 'cluster_id',
    owns: [
      ...by('epoch_id', 'change', 'late_change', 'gap', 'horizon', 'resource_cursor', 'derivation', 'workload'),
      ...by('epoch_id', 'summary_fresh', 'summary_page', 'audit_match', 'unobserved', 'change_block'),
    ],
  },
  {
    table: 'key',
    by: 'cluster_id',
    owns: [
      ...by('key_id', 'key_before', 'removed', 'workload_step', 'workload_insight', 'pod_step', 'rollout'),
      ...by('owner_id', 'owned_object'),
    ],
  },
  ...by('cluster_id', 'sample_scrape', 'alert_feed', 'audit_period', 'replaced_heads', 'period_sum'),
  { table: 'series', by: 'cluster_id', owns: by('series_id', 'sample', 'sample_rollup', 'sample_page') },
  ...by('cluster_id', 'chain_link', 'activity', 'member_state', 'leader_change', 'api_resource', 'workload_checkpoint'),
  ...by('cluster_id', 'audit_page', 'audit_notable', 'audit_load', 'log_line', 'log_count', 'log_source'),
  ...by('cluster_id', 'incident', 'incident_note', 'analysis_result', 'analysis_progress', 'analysis_queue'),
  ...by('cluster_id', 'auth_change', 'auth_state', 'problem', 'problem_progress'),
]

/** These bound the time for which one transaction delays other writers. */
const rowsPerStep = 2_000
const ownersPerStep = 500

interface Parts {
  readonly statements: Statements
  readonly tables: Database['tables']
  readonly write: <T>(work: () => T, scope?: { readonly id: number }) => T
  readonly sweepValues: RetentionWriter['sweepValues']
}

export async function eraseDeletedClusters(parts: Parts, pacing: SweepOptions): Promise<number | null> {
  const { statements, write } = parts
  const deleted = statements.select({ id: int }).from('cluster WHERE deleted ORDER BY id').all()
  if (deleted.length === 0) return 0
  // On Citus, only the coordinator's tables are left, because the cluster's schema has been dropped.
  const present = new Set(parts.tables().map(({ table }) => table))
  for (const cluster of deleted) {
    const erase = createEraser(parts, cluster, pacing)
    for (const owned of clusterTables) if (present.has(owned.table)) await erase(owned, JSON.stringify([cluster.id]))
  }
  // Values are shared between clusters, so they cannot be deleted by cluster. A sweep deletes the unused ones.
  if (pacing.signal.aborted || (present.has('value') && !(await parts.sweepValues(pacing)).isComplete)) return null
  const remove = statements.run(`DELETE FROM cluster WHERE id ${statements.dialect.inIntegers}`)
  return write(() => remove.run(JSON.stringify(deleted.map(({ id }) => id))).changes)
}

function createEraser({ statements, tables, write }: Parts, cluster: { id: number }, { pause, signal }: SweepOptions) {
  const { inIntegers, inTexts } = statements.dialect
  const primaryKeys = new Map(tables().map(({ table, primaryKey }) => [table, primaryKey]))
  const isAmong = (table: string, column: string) =>
    `${column} ${column === 'alert_id' || (table === 'alert' && column === 'id') ? inTexts : inIntegers}`

  async function eraseRows({ table, by: owner }: OwnedTable, owners: string): Promise<void> {
    const columns = primaryKeys.get(table) ?? []
    const key = columns.map((column) => `"${column}"`).join(', ')
    // The order makes PostgreSQL use the index, instead of scanning other clusters' rows again in each step.
    const order = columns[0] === owner ? `ORDER BY ${key}` : ''
    const remove = statements.run(`DELETE FROM "${table}" WHERE (${key}) IN
      (SELECT ${key} FROM "${table}" WHERE ${isAmong(table, owner)} ${order} LIMIT ${rowsPerStep})`)
    while (!signal.aborted) {
      const { changes } = write(() => remove.run(owners), cluster)
      if (changes > 0) await pause()
      if (changes < rowsPerStep) return
    }
  }

  /**
   * Empties the key row with the highest ID instead of deleting it.
   * Otherwise, SQLite would reuse that ID while readers still have it cached.
   */
  const keepHighestKeyId = (ids: string) =>
    statements
      .run(`UPDATE key SET cluster_id = -cluster_id, key = ?, resource_id = NULL, namespace_id = NULL, name_tail = NULL,
        name = NULL WHERE id ${inIntegers} AND id = (SELECT max(id) FROM key)`)
      .run(new Uint8Array(), ids)

  return async function erase(owned: OwnedTable, owners: string): Promise<void> {
    const { table, by: owner, owns } = owned
    if (owns === undefined) return eraseRows(owned, owners)
    const isOwned = isAmong(table, owner)
    const page = statements.select(text('CAST(id AS TEXT)')).from(`"${table}" WHERE ${isOwned} LIMIT ${ownersPerStep}`)
    const remove = statements.run(`DELETE FROM "${table}" WHERE ${isAmong(table, 'id')} AND ${isOwned}`)
    for (let found = page.all(owners); found.length > 0; found = page.all(owners)) {
      const ids = JSON.stringify(found)
      for (const child of owns) await erase(child, ids)
      if (signal.aborted) return
      write(() => {
        if (table === 'key' && !statements.isRemote) keepHighestKeyId(ids)
        remove.run(ids, owners)
      }, cluster)
      await pause()
    }
  }
}
