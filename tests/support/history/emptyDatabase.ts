import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '@/lib/core/clock'
import { openWriter } from '@/lib/store'
import { createDatabase } from '../postgresql/postgresServer'

/** The content of a migrated SQLite file. Copying it is much faster than running the migrations for each test. */
let template: Buffer | undefined

/** Returns the URL of a new, migrated database: on PostgreSQL after `usePostgresql`, and otherwise in the folder. */
export async function emptyDatabase(folder: string): Promise<string> {
  const server = process.env.ETCDSCOPE_TEST_POSTGRESQL
  if (server !== undefined) return createDatabase(server, process.env.ETCDSCOPE_TEST_TEMPLATE)
  const file = join(folder, 'record.db')
  const databaseUrl = `file:${file}`
  if (template === undefined) {
    await (await openWriter({ databaseUrl, clock: systemClock })).close()
    template = readFileSync(file)
  } else writeFileSync(file, template, { mode: 0o600 })
  return databaseUrl
}
