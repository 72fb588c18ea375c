import { hasClusterSchemas } from '../../../lib/store/sql/citus/schemas'
import type { Cell, Database } from '../../../lib/store/sql/engine/database'
import { databasePath, openForWriting } from '../../../lib/store/sql/engine/openDatabase'

/** Direct SQL access to a database, for tests that inspect or alter what the store wrote. */
export interface DatabaseTables {
  readonly hasClusterSchemas: boolean
  /** Returns the first column of the first row. */
  cell(sql: string, ...values: unknown[]): Cell | undefined
  column(sql: string): (Cell | undefined)[]
  /** Returns the rows as objects keyed by column name. The caller asserts their type `T`. */
  rows<T = Record<string, Cell>>(sql: string, ...values: unknown[]): T[]
  /** Returns the number of changed rows. */
  run(sql: string, ...values: unknown[]): number
  exec(sql: string): void
  close(): void
}

/** PostgreSQL versions of the SQLite functions that tests use to alter rows. */
const sqliteFunctions = `
  CREATE OR REPLACE FUNCTION zeroblob(BIGINT) RETURNS BYTEA LANGUAGE sql
    AS 'SELECT decode(repeat(''00'', $1::INTEGER), ''hex'')';
  CREATE OR REPLACE FUNCTION json_set(TEXT, TEXT, BIGINT) RETURNS TEXT LANGUAGE sql
    AS 'SELECT regexp_replace($1, ''("'' || substr($2, 3) || ''":)[0-9]+'', ''\\1'' || $3)';`

/** Returns `db` limited to one cluster's schema if each cluster has its own, as on Citus. Otherwise returns `db`. */
export const scopedToCluster = (db: Database, clusterId = 1): Database =>
  hasClusterSchemas(db) ? db.ofCluster(clusterId) : db

/** Opens a path or a DATABASE_URL. The caller must close the result. */
export function openTables(pathOrUrl: string, clusterId?: number): DatabaseTables {
  const root = openForWriting(databasePath(pathOrUrl))
  if (root.engine === 'postgresql') root.exec(sqliteFunctions)
  const db = scopedToCluster(root, clusterId)
  return {
    hasClusterSchemas: db !== root,
    cell: (sql, ...values) => db.prepare(sql).get(...values)?.[0],
    column: (sql) =>
      db
        .prepare(sql)
        .all()
        .map((row) => row[0]),
    rows<T>(sql: string, ...values: unknown[]) {
      const statement = db.prepare(sql)
      const names =
        statement.columns?.().map(({ name }) => name) ??
        db
          .prepare(`SELECT json_object_keys(row_to_json(t)) FROM (SELECT * FROM (${sql}) AS u LIMIT 1) AS t`)
          .all(...values)
          .flat()
      return statement.all(...values).map((row) => Object.fromEntries(names.map((name, at) => [name, row[at]])) as T)
    },
    run: (sql, ...values) => db.prepare(sql).run(...values).changes,
    exec: (sql) => db.exec(sql),
    close: () => {
      if (root.open) root.close()
    },
  }
}
