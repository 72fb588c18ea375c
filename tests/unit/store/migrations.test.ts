import { createHash } from 'node:crypto'
import { chmodSync, chownSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { openReader, openWriter } from '@/lib/store'
import { findMigrations, readMigrations } from '@/lib/store/sql/engine/migrations'
import { openTables } from '../../support/history/databaseTables'
import { isPosix } from '../../support/isPosix'
import { temporaryFolder } from './testDatabase'

const clock = systemClock
const first = readMigrations(findMigrations('sqlite'))[0]

function applied(path: string): Record<string, unknown>[] {
  const db = openTables(path)
  onTestFinished(db.close)
  return db.rows('SELECT * FROM _prisma_migrations ORDER BY migration_name')
}

describe('migrations', () => {
  it('applies migrations to a new database, and records them as prisma migrate deploy does', async () => {
    const path = join(temporaryFolder(), 'deep', 'er', 'record.db')
    const before = Date.now()
    await (await openWriter({ databaseUrl: `file:${path}`, clock })).close()
    const rows = applied(path)
    expect(rows.map((row) => row.migration_name)).toEqual(
      readMigrations(findMigrations('sqlite')).map((one) => one.name),
    )
    const sql = readFileSync(join(findMigrations('sqlite'), String(first?.name), 'migration.sql'))
    expect(rows[0]).toMatchObject({
      checksum: createHash('sha256').update(sql).digest('hex'),
      applied_steps_count: 1,
      rolled_back_at: null,
      logs: null,
    })
    expect(rows[0]?.finished_at).toBeGreaterThanOrEqual(before)
    expect(rows[0]?.id).toMatch(/^[0-9a-f-]{36}$/)
  })

  it('applies nothing at a second start, and keeps the stored data', async () => {
    const path = join(temporaryFolder(), 'record.db')
    const one = await openWriter({ databaseUrl: `file:${path}`, clock })
    const cluster = await one.ensureCluster('prod', 'etcd', false)
    await one.close()
    const rows = applied(path)
    const two = await openWriter({ databaseUrl: path, clock })
    expect(await two.ensureCluster('prod', 'etcd', false)).toEqual(cluster)
    await two.close()
    expect(applied(path)).toEqual(rows)
  })

  it('applies a later migration to an existing database', async () => {
    const folder = temporaryFolder()
    const migrationsDir = join(folder, 'migrations')
    cpSync(findMigrations('sqlite'), migrationsDir, { recursive: true })
    const databaseUrl = `file:${join(folder, 'record.db')}`
    await (await openWriter({ databaseUrl, clock, migrationsDir })).close()
    mkdirSync(join(migrationsDir, '99990101000000_later'))
    writeFileSync(join(migrationsDir, '99990101000000_later', 'migration.sql'), 'CREATE TABLE later (id INTEGER);\n')
    await (await openWriter({ databaseUrl, clock, migrationsDir })).close()
    expect(applied(join(folder, 'record.db'))).toHaveLength(readMigrations(findMigrations('sqlite')).length + 1)
    // This build does not know the later migration, so it must neither write nor read.
    await expect(openWriter({ databaseUrl, clock })).rejects.toMatchObject({ code: 'STORE_NEWER' })
    await expect(openReader({ databaseUrl })).rejects.toThrow(/newer version .*99990101000000_later/)
  })

  it('rolls back a migration that fails', async () => {
    const folder = temporaryFolder()
    const migrationsDir = join(folder, 'migrations')
    cpSync(findMigrations('sqlite'), migrationsDir, { recursive: true })
    mkdirSync(join(migrationsDir, '99990101000000_broken'))
    const sql = 'CREATE TABLE half (id INTEGER); CREATE TABLE cluster (id INTEGER);'
    writeFileSync(join(migrationsDir, '99990101000000_broken', 'migration.sql'), sql)
    const databaseUrl = `file:${join(folder, 'record.db')}`
    await expect(openWriter({ databaseUrl, clock, migrationsDir })).rejects.toThrow(/already exists/)
    await (await openWriter({ databaseUrl, clock })).close()
  })
})

describe('errors for an unusable database', () => {
  it('reports a file that is not a database', async () => {
    const path = join(temporaryFolder(), 'record.db')
    writeFileSync(path, 'this is no database, but it is long enough to be looked at '.repeat(40))
    await expect(openWriter({ databaseUrl: path, clock })).rejects.toMatchObject({
      code: 'STORE_UNWRITABLE',
      message: expect.stringContaining(`${path} is corrupt or is not a SQLite file`),
    })
    await expect(openReader({ databaseUrl: path })).rejects.toThrow(/corrupt/)
  })

  it('reports a folder that is a file', async () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'data'), '')
    const path = join(folder, 'data', 'record.db')
    await expect(openWriter({ databaseUrl: path, clock })).rejects.toMatchObject({
      code: 'STORE_UNWRITABLE',
      message: expect.stringContaining(path),
    })
  })

  it.runIf(isPosix)('reports a read-only folder', async () => {
    const folder = temporaryFolder()
    chmodSync(folder, 0o500)
    onTestFinished(() => chmodSync(folder, 0o700))
    // The clone and the run's temporary folder can be closed to other users.
    const migrationsDir = mkdtempSync('/tmp/etcdscope-migrations-')
    onTestFinished(() => rmSync(migrationsDir, { recursive: true }))
    cpSync(findMigrations('sqlite'), migrationsDir, { recursive: true })
    chmodSync(migrationsDir, 0o755)
    if (process.geteuid?.() === 0) {
      // Root ignores file permissions, so the test switches to the user `nobody`.
      chownSync(folder, 65_534, 65_534)
      process.seteuid?.(65_534)
      onTestFinished(() => process.seteuid?.(0))
    }
    const path = join(folder, 'record.db')
    await expect(openWriter({ databaseUrl: path, clock, migrationsDir })).rejects.toMatchObject({
      code: 'STORE_UNWRITABLE',
      message: expect.stringContaining(path),
    })
  })

  it('rejects an unsupported engine without showing the password', async () => {
    await expect(openWriter({ databaseUrl: 'mysql://u:secret@h/db', clock })).rejects.toMatchObject({
      code: 'BAD_SETTING',
      message: expect.not.stringContaining('secret'),
    })
  })

  it('makes a reader wait until the database exists, and fails it after the timeout', async () => {
    const databaseUrl = `file:${join(temporaryFolder(), 'record.db')}`
    await expect(openReader({ databaseUrl, waitMs: 0 })).rejects.toMatchObject({ code: 'UNREACHABLE' })
    const opening = openReader({ databaseUrl })
    const writer = await openWriter({ databaseUrl, clock })
    const reader = await opening
    expect(await reader.clusters()).toEqual([])
    await reader.close()
    await writer.close()
  })
})
