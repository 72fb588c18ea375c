import { openTables } from '../../support/history/databaseTables'

/** Returns all derived rows as text, so that two derivations can be compared. */
export function derivedRows(databaseUrl: string): string[] {
  const db = openTables(databaseUrl)
  try {
    const labels = new Map(
      db.rows<{ id: number; text: string }>('SELECT id, text FROM label').map(({ id, text }) => [id, text]),
    )
    const tables = ['workload', 'workload_step', 'workload_insight', 'pod_step', 'rollout', 'owned_object']
    return tables.flatMap((table) =>
      db
        .rows(`SELECT * FROM ${table}`)
        // `changed_revision` depends on the batches in which the rows were written. lateChanges.test.ts tests its effect.
        .map(({ changed_revision: _, ...row }) => `${table} ${JSON.stringify(withLabelText(row, labels))}`)
        .sort(),
    )
  } finally {
    db.close()
  }
}

/** Replaces label IDs with their text, because the IDs depend on insertion order. */
function withLabelText(row: Record<string, unknown>, labels: ReadonlyMap<number, string>): Record<string, unknown> {
  const entries = Object.entries(row).map(([name, value]) =>
    /^(kind|group|reason|health_reason|node)_id$/.test(name) && typeof value === 'number'
      ? [name, labels.get(value)]
      : [name, value],
  )
  return Object.fromEntries(entries)
}
