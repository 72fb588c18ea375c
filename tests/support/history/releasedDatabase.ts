import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { DatabaseTables } from './databaseTables'

export const releasedDatabases = path.resolve(import.meta.dirname, '../../fixtures/records')

/** Unpacks the database and key files of a released version into a new folder. */
export function unpackDatabase(version: string, into: string): { folder: string; databaseUrl: string } {
  const folder = path.join(into, version)
  mkdirSync(folder)
  for (const name of readdirSync(path.join(releasedDatabases, version))) {
    const packed = readFileSync(path.join(releasedDatabases, version, name))
    writeFileSync(path.join(folder, name.replace(/\.gz$/, '')), gunzipSync(packed))
  }
  return { folder, databaseUrl: `file:${path.join(folder, 'etcdscope.db')}` }
}

/** Removes what this migration added, so that it runs again. */
export function undoUndecidedClasses(tables: DatabaseTables): void {
  tables.run('ALTER TABLE cluster DROP COLUMN undecided_classes')
  tables.run("DELETE FROM _prisma_migrations WHERE migration_name = '20270119000300_undecided_classes'")
}

/** Turns a database back into format 24. The tables that format 25 drops are empty, and have only the columns it needs. */
export function undoBlocks(tables: DatabaseTables): void {
  tables.run('DROP TABLE change_block')
  tables.run('ALTER TABLE epoch DROP COLUMN census_through')
  tables.run('ALTER TABLE epoch DROP COLUMN census_late_seq')
  tables.run('ALTER TABLE summary_page ADD COLUMN late BIGINT NOT NULL DEFAULT 1')
  for (const table of ['census', 'change_count', 'marked_change', 'summary_filter'])
    tables.run(`CREATE TABLE ${table} (epoch_id BIGINT, through BIGINT, late_seq BIGINT)`)
  tables.run("DELETE FROM _prisma_migrations WHERE migration_name >= '20270121'")
}

/** Turns a database whose alerts quote nothing back into format 19. */
export function undoWordings(tables: DatabaseTables): void {
  undoUndecidedClasses(tables)
  undoBlocks(tables)
  tables.run('DROP TABLE change_count')
  tables.run('ALTER TABLE epoch DROP COLUMN continues')
  tables.run('ALTER TABLE alert DROP COLUMN wordings')
  tables.run('ALTER TABLE alert_transition DROP COLUMN wording')
  tables.run('DROP TABLE problem')
  tables.run('DROP TABLE problem_progress')
  tables.run('DROP TABLE earlier_text')
  tables.run('DROP TABLE auth_change')
  tables.run('DROP TABLE auth_state')
  tables.run('ALTER TABLE gap DROP COLUMN stale_through')
  tables.run('ALTER TABLE leader_change DROP COLUMN earliest_ms')
  tables.run("DELETE FROM _prisma_migrations WHERE migration_name >= '20270116'")
}

/** Turns a database back into format 18, in which the changes up to `unmarkedThrough` are from before format 12. */
export function undoConversion(tables: DatabaseTables, unmarkedThrough: number): void {
  undoWordings(tables)
  tables.run('ALTER TABLE epoch ADD COLUMN unmarked_through BIGINT')
  tables.run('ALTER TABLE horizon ADD COLUMN revisit_seq BIGINT NOT NULL DEFAULT -1')
  tables.run(`UPDATE epoch SET unmarked_through = ${unmarkedThrough}`)
  tables.run(`UPDATE change SET marks = NULL, holders = NULL WHERE revision <= ${unmarkedThrough}`)
  tables.run("DELETE FROM _prisma_migrations WHERE migration_name = '20270115000000_convert_old_rows'")
  if (tables.hasClusterSchemas)
    tables.run("UPDATE _cluster_schema SET migration = '20270114120000_owed_messages' WHERE cluster_id = 1")
}
