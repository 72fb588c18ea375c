import postgres from 'postgres'
import { beforeAll, beforeEach, inject, vi } from 'vitest'
import { ownDatabasePrefix } from '../support/postgresql/postgresServer'

/** Makes `emptyDatabase` return databases on the shared PostgreSQL server in this test file. With `keepsDatabases`, they outlast a test. */
export function usePostgresql({ keepsDatabases = false } = {}): void {
  beforeAll(() => {
    const { url, template } = inject('postgresql')
    vi.stubEnv('ETCDSCOPE_TEST_POSTGRESQL', url)
    vi.stubEnv('ETCDSCOPE_TEST_TEMPLATE', template)
    return () => void vi.unstubAllEnvs()
  })
  // A given server may be Citus, whose workers have their own copy of each database.
  if (!process.env.POSTGRESQL_UNDER_TEST && !keepsDatabases) dropFinishedDatabases()
}

/** Drops the databases that a test has created and closed. Together they would take several gigabytes. */
function dropFinishedDatabases(): void {
  let sql: postgres.Sql
  const ownDatabases = () => sql`
    SELECT datname AS name, datname IN (SELECT datname FROM pg_stat_activity) AS open
    FROM pg_database WHERE starts_with(datname, ${ownDatabasePrefix})`
  async function dropExcept(kept: readonly string[]) {
    for (const { name, open } of await ownDatabases()) {
      if (!open && !kept.includes(name)) await sql`DROP DATABASE ${sql(name)} WITH (FORCE)`
    }
  }
  beforeAll(() => {
    sql = postgres(inject('postgresql').url, { max: 1, onnotice: () => undefined })
    return () => dropExcept([]).finally(() => sql.end())
  })
  beforeEach(async ({ onTestFinished }) => {
    const existing = (await ownDatabases()).map(({ name }) => name)
    onTestFinished(() => dropExcept(existing))
  })
}
