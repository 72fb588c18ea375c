import { expect, it, onTestFinished, vi } from 'vitest'
import { createChangesReader } from '@/lib/store/sql/changes/read/changesReader'
import { createLabelReader } from '@/lib/store/sql/clusters/labels'
import { openForWriting } from '@/lib/store/sql/engine/openDatabase'
import { createStatements } from '@/lib/store/sql/engine/statements'
import { createExistingWorkloads } from '@/lib/store/sql/workloads/existingWorkloads'
import { createKeptRows } from '@/lib/store/sql/workloads/keptRows'
import { createTrackedReader } from '@/lib/store/sql/workloads/trackedReader'
import { change, deployment } from '../workloads/testObjects'
import { type TestDatabase, testDatabase } from './testDatabase'

/** A wrong plan returns the right rows, and is slow only in a large cluster. */

/** Returns SQLite's plans for the statements that `read` prepares and that contain the text. */
async function plansOf(text: string, read: (database: TestDatabase) => Promise<unknown>): Promise<string> {
  const database = await testDatabase()
  await database.append([change(1, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 1 }), 'web')])
  const db = openForWriting(database.path)
  onTestFinished(() => db.close())
  const prepare = vi.spyOn(db, 'prepare')
  const statements = createStatements(db)
  const parts = { statements, labels: createLabelReader(statements), epochs: { all: () => [] } }
  const existing = createExistingWorkloads(statements)
  const caches = { existing, keptRows: createKeptRows(statements, existing) }
  await read({
    ...database,
    reader: { ...createTrackedReader(parts, () => 1, caches), changes: createChangesReader(parts) },
  })
  return prepare.mock.calls
    .filter(([sql]) => sql.includes(text))
    .flatMap(([sql]) => db.prepare(`EXPLAIN QUERY PLAN ${sql}`).all(...sql.match(/\?/g).fill(1)))
    .map((row) => row.at(-1))
    .join('\n')
}

it('reads a batch of workloads without sorting the remaining ones', async () => {
  const plans = await plansOf('workload AS w', ({ reader, cluster }) =>
    reader.trackedPage(cluster, 1, 1n, 'workload', { atMs: 0, offset: 0, limit: 1 }),
  )
  expect(plans).toContain('SEARCH w USING PRIMARY KEY')
  expect(plans).not.toContain('TEMP B-TREE')
})

it('finds the keys of a namespace in an index', async () => {
  const plans = await plansOf('k.namespace_id IN', ({ reader, cluster }) =>
    reader.changes(cluster, { namespaces: ['shop'] }, { order: 'desc', limit: 1, after: null }),
  )
  expect(plans).toContain('key_kind (cluster_id=? AND resource_id=? AND namespace_id=?)')
})
