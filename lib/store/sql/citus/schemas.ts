import { int, text } from '../engine/columns'
import type { Database } from '../engine/database'
import type { Migration } from '../engine/migrations'
import { plannerSettings, schemaOf } from '../engine/postgresql/messages'
import { createStatements } from '../engine/statements'
import { statementsFor } from './tables'

/**
 * On Citus, each cluster has its own schema, which Citus places on one worker (ADR 0046). This file creates, migrates
 * and drops these schemas.
 */

/** Lists the schemas with the newest migration of each. A database that has this table uses a schema per cluster. */
const registry = '_cluster_schema'
export const createRegistrySql = `CREATE TABLE IF NOT EXISTS ${registry} (cluster_id BIGINT PRIMARY KEY, migration TEXT NOT NULL)`

export const hasClusterSchemas = (db: Database): boolean => db.engine === 'postgresql' && db.hasTable(registry)

/** Whether Citus is installed and the schema is `public`. Workers find the store's functions only there. */
export const hasCitus = (db: Database): boolean =>
  db.prepare("SELECT 1 FROM pg_extension WHERE extname = 'citus' AND current_schema() = 'public'").get() !== undefined

/** Returns whether the database uses a schema per cluster. A new database gets that layout if Citus is installed. */
export function chooseLayout(db: Database): boolean {
  if (db.engine !== 'postgresql' || !hasCitus(db)) return hasClusterSchemas(db)
  db.writeTransaction(() => {
    if (!db.hasTable('_prisma_migrations')) db.exec(createRegistrySql)
    if (hasClusterSchemas(db)) configureWorkers(db)
  })
  return hasClusterSchemas(db)
}

/**
 * Sets `plannerSettings` on the database role, because session settings do not reach the workers.
 * Citus copies a role's settings to every worker, including workers that are added later.
 */
function configureWorkers(db: Database): void {
  const own = `SELECT unnest(setconfig) FROM pg_db_role_setting JOIN pg_database ON oid = setdatabase
    WHERE datname = current_database() AND pg_get_userbyid(setrole) = current_user`
  const present = db.prepare(own).all().flat()
  const name = db.prepare('SELECT quote_ident(current_database())').get()?.[0]
  for (const [setting, value] of Object.entries(plannerSettings)) {
    if (present.some((one) => String(one).startsWith(`${setting}=`))) continue
    db.exec(`ALTER ROLE CURRENT_USER IN DATABASE ${name} SET ${setting} = ${value}`)
  }
}

/** The IDs of the clusters whose schema lacks a migration. */
export function outdatedSchemas(db: Database, migrations: readonly Migration[]): number[] {
  if (!hasClusterSchemas(db)) return []
  const select = createStatements(db).select(int('cluster_id'))
  return select.from(`${registry} WHERE migration COLLATE "C" < ? ORDER BY cluster_id`).all(migrations.at(-1)?.name)
}

/** Creates the cluster's schema or applies its pending migrations. It is safe to run in two processes at once. */
export function migrateSchema(root: Database, clusterId: number, migrations: readonly Migration[]): void {
  const db = root.ofCluster(clusterId)
  const statements = createStatements(db)
  const isDistributed = hasCitus(root)
  db.writeTransaction(() => {
    const applied = statements.select(text('migration')).from(`${registry} WHERE cluster_id = ?`).get(clusterId)
    if (applied === undefined) db.exec(`CREATE SCHEMA ${schemaOf(clusterId)}`)
    for (const migration of migrations.filter(({ name }) => name > (applied ?? ''))) {
      // Citus cannot pass a script of several statements on to a worker.
      for (const sql of statementsFor('cluster', migration, migrations)) db.exec(sql)
      statements.upsert(registry, 'cluster_id', 'migration').run(clusterId, migration.name)
    }
    if (applied === undefined && isDistributed) db.exec(`SELECT citus_schema_distribute('${schemaOf(clusterId)}')`)
  })
}

export function dropSchema(root: Database, clusterId: number): void {
  const db = root.ofCluster(clusterId)
  db.writeTransaction(() => {
    db.exec(`DROP SCHEMA IF EXISTS ${schemaOf(clusterId)} CASCADE`)
    db.prepare(`DELETE FROM ${registry} WHERE cluster_id = ?`).run(clusterId)
  })
}

/** Finds a schema without a row in `cluster`, and returns the cluster ID that it was created for. */
export const unusedSchema = (db: Database): number | undefined =>
  createStatements(db)
    .select(int('cluster_id'))
    .from(`${registry} WHERE NOT EXISTS (SELECT FROM cluster WHERE id = cluster_id) ORDER BY cluster_id`)
    .get()

export const schemaIds = (db: Database): number[] =>
  createStatements(db).select(int('cluster_id')).from(`${registry} ORDER BY cluster_id`).all()
