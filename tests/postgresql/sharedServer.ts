import { systemClock } from '../../lib/core/clock'
import { openWriter } from '../../lib/store'
import { hasClusterSchemas, migrateSchema } from '../../lib/store/sql/citus/schemas'
import { findMigrations, readMigrations } from '../../lib/store/sql/engine/migrations'
import { openForWriting } from '../../lib/store/sql/engine/openDatabase'
import { createDatabase, startPostgres } from '../support/postgresql/postgresServer'

/** Creates two spare schemas for new clusters to use. On Citus, creating a schema takes longer than most tests. */
function addUnusedSchemas(url: string): void {
  const db = openForWriting(url)
  if (hasClusterSchemas(db)) {
    for (const id of [1, 2]) migrateSchema(db, id, readMigrations(findMigrations('postgresql')))
    db.exec("SELECT setval(pg_get_serial_sequence('cluster', 'id'), 2)")
  }
  db.close()
}

/** Starts the server of all tests that call `usePostgresql`, and creates the template of their databases. */
export async function startSharedServer() {
  const given = process.env.POSTGRESQL_UNDER_TEST
  // Durability is off for speed: each test creates a database with hundreds of files, and none simulates a power
  // loss. Autovacuum is postponed, because it would keep visiting the databases of finished tests.
  const server = given
    ? { url: given, dispose: async () => undefined }
    : await startPostgres(
        'fsync=off',
        'full_page_writes=off',
        'autovacuum_naptime=1d',
        'wal_level=minimal',
        'max_wal_senders=0',
        'wal_init_zero=off',
        'max_connections=500',
      )
  // Copying a template is faster than running the migrations for each test.
  const template = await createDatabase(server.url)
  await (await openWriter({ databaseUrl: template, clock: systemClock })).close()
  addUnusedSchemas(template)
  return { url: server.url, template: new URL(template).pathname.slice(1), dispose: server.dispose }
}
