import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import postgres from 'postgres'
import { emptyDatabase } from '../history/emptyDatabase'
import { createDatabase } from '../postgresql/postgresServer'

const fileOf = (url: string) => url.slice('file:'.length)

/** Copies of databases of either engine, and a quick way back to a saved state. */
export class Databases {
  readonly #folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-faults-'))
  readonly #saved = new Map<string, { sql: postgres.Sql; restore: string }>()
  #copies = 0

  empty = () => emptyDatabase(this.#folder)

  async copy(url: string): Promise<string> {
    const server = process.env.ETCDSCOPE_TEST_POSTGRESQL
    if (server !== undefined) return createDatabase(server, new URL(url).pathname.slice(1))
    const file = path.join(this.#folder, `${++this.#copies}.db`)
    copyFileSync(fileOf(url), file)
    return `file:${file}`
  }

  /** On PostgreSQL, restoring the rows is much faster than copying the database. */
  async save(url: string): Promise<string> {
    if (url.startsWith('file:')) return url
    const sql = postgres(url, { max: 1, onnotice: () => undefined })
    const tables =
      await sql`SELECT quote_ident(table_name) AS name, string_agg(quote_ident(column_name), ', ') AS columns
      FROM information_schema.columns WHERE table_schema = 'public' AND is_generated = 'NEVER' GROUP BY table_name`
    const each = (statement: (name: string, columns: string) => string) =>
      tables.map(({ name, columns }) => statement(name, columns)).join('; ')
    await sql.unsafe(`SET session_replication_role = replica; CREATE SCHEMA saved;
      ${each((name, columns) => `CREATE TABLE saved.${name} AS SELECT ${columns} FROM ${name}`)}`)
    const restore = each((name, columns) => `DELETE FROM ${name}; INSERT INTO ${name} (${columns}) TABLE saved.${name}`)
    this.#saved.set(url, { sql, restore })
    return url
  }

  /** Returns a database in the state that `save` has seen. The result of the last call must be closed. */
  async reset(url: string): Promise<string> {
    const saved = this.#saved.get(url)
    if (saved !== undefined) return saved.sql.unsafe(saved.restore).then(() => url)
    const file = path.join(this.#folder, 'case.db')
    for (const suffix of ['-wal', '-shm']) rmSync(file + suffix, { force: true })
    copyFileSync(fileOf(url), file)
    return `file:${file}`
  }

  async removeAll(): Promise<void> {
    await Promise.all([...this.#saved.values()].map(({ sql }) => sql.end()))
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
