import type { Cell } from '../../lib/store/sql/engine/database'
import { databasePath, openForWriting } from '../../lib/store/sql/engine/openDatabase'

/** A record's tables as SQL sees them: for tests that look behind the store, or alter what it wrote. */
export interface RecordTables {
  /** The first column of the first row. */
  cell(sql: string, ...values: unknown[]): Cell | undefined
  column(sql: string): (Cell | undefined)[]
  /** By column; `T` is what the caller's SQL asks for. */
  rows<T = Record<string, Cell>>(sql: string, ...values: unknown[]): T[]
  /** How many rows it changed. */
  run(sql: string, ...values: unknown[]): number
  exec(sql: string): void
  close(): void
}

/** What SQLite has and the tests alter records with. */
const tamperers = `
  CREATE OR REPLACE FUNCTION zeroblob(BIGINT) RETURNS BYTEA LANGUAGE sql
    AS 'SELECT decode(repeat(''00'', $1::INTEGER), ''hex'')';
  CREATE OR REPLACE FUNCTION json_set(TEXT, TEXT, BIGINT) RETURNS TEXT LANGUAGE sql
    AS 'SELECT regexp_replace($1, ''("'' || substr($2, 3) || ''":)[0-9]+'', ''\\1'' || $3)';`

/** A path, or a `file:` URL as DATABASE_URL has it. The test closes it. */
export function openTables(pathOrUrl: string): RecordTables {
  const db = openForWriting(databasePath(pathOrUrl))
  if (db.engine === 'postgresql') db.exec(tamperers)
  return {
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
      if (db.open) db.close()
    },
  }
}
