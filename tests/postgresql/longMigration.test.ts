// @module-tag postgresql

import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import postgres from 'postgres'
import { expect, it, onTestFinished, vi } from 'vitest'
import { systemClock as clock } from '../../lib/core/clock'
import { openWriter } from '../../lib/store'
import { applyMigrations } from '../../lib/store/sql/applyMigrations'
import { findMigrations, readMigrations } from '../../lib/store/sql/engine/migrations'
import { freshDatabase, temporaryFolder } from '../unit/store/testDatabase'
import { usePostgresql } from './usePostgresql'

usePostgresql()

async function withPending(statements: string) {
  const databaseUrl = await freshDatabase()
  await (await openWriter({ databaseUrl, clock })).close()
  const folder = temporaryFolder()
  cpSync(findMigrations('postgresql'), folder, { recursive: true })
  mkdirSync(join(folder, '99990101000000_later'))
  writeFileSync(join(folder, '99990101000000_later', 'migration.sql'), statements)
  const sql = postgres(databaseUrl, { max: 1 })
  onTestFinished(() => sql.end({ timeout: 0 }))
  return { databaseUrl, sql, migrations: readMigrations(folder) }
}

it('runs a migration without a time limit', async () => {
  const { databaseUrl, sql, migrations } = await withPending(
    "SELECT pg_sleep(0.5); CREATE TABLE later AS SELECT current_setting('statement_timeout') AS timeout",
  )
  let hours = 0
  const now = vi.spyOn(performance, 'now').mockImplementation(() => hours++ * 3_600_000)
  await applyMigrations(databaseUrl, migrations, { clock }).finally(() => now.mockRestore())
  expect(await sql`SELECT timeout FROM later`).toEqual([{ timeout: '0' }])
})

it('keeps waiting for a lock after the lock timeout', async () => {
  const { databaseUrl, sql, migrations } = await withPending('ALTER TABLE upkeep ADD later INT')
  await sql.unsafe('BEGIN; LOCK upkeep')
  const url = new URL(databaseUrl)
  url.searchParams.set('lock_timeout', '100')
  const log = (line: string) => void (line.includes('is waiting') && sql`COMMIT`.execute())
  await applyMigrations(url.href, migrations, { clock, log })
  expect(await sql`SELECT count(later)::int FROM upkeep`).toEqual([{ count: 0 }])
})
