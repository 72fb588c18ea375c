import { crc32 } from 'node:zlib'
import { ScopeError } from '../../core/errors'
import { codeOf, linkCodes } from '../codes'
import type { Cell, Database, Row } from './engine/database'

/**
 * Copies a snapshot of all tables to a database of the other engine. The target must have no clusters, or be the result
 * of an interrupted copy, which is then resumed.
 */

/** Copied first, because other tables refer to them. */
const first = ['cluster', 'epoch']
/** The largest tables. A resumed copy keeps their rows, which only change in ways that {@link stampOf} detects. */
const lasting = ['value', 'change']
/** Also bounds a page's size in bytes, because links and packed pages take several kilobytes each. */
const rowsAPage = 500
/** A resumed copy compares row counts over ID ranges of this size. */
const numbersASpan = 20_000
const marker = 'copying'

type Table = ReturnType<Database['tables']>[number]

export function holdsRecord(name: string): ScopeError {
  return new ScopeError('BAD_REQUEST', `${name} already contains etcdscope data. Specify an empty database.`, {
    subject: 'to',
  })
}

export function copyTables(from: Database, to: Database, name: string): void {
  const tables = [...to.tables()]
    .filter(({ table }) => !table.startsWith('_') && !table.startsWith('sqlite_'))
    .sort((a, b) => rank(a.table) - rank(b.table))
  const unfinished = to.prepare('SELECT value FROM upkeep WHERE name = ?').get(marker)
  if (unfinished === undefined && to.prepare('SELECT 1 FROM cluster').get() !== undefined) {
    throw holdsRecord(name)
  }
  from.exec('BEGIN')
  const stamp = stampOf(from)
  const goesOn = unfinished?.[0] === stamp
  to.immediately(() => {
    // Staged resync rows that were copied earlier may have been deleted since.
    if (goesOn) to.prepare(`DELETE FROM change WHERE revision > ${cursorOf('change')}`).run()
    for (const { table } of tables.toReversed()) {
      if (!goesOn || !lasting.includes(table)) to.prepare(`DELETE FROM "${table}"`).run()
    }
    to.prepare('INSERT INTO upkeep (name, value) VALUES (?, ?)').run(marker, stamp)
  })
  for (const table of tables) copyTable(from, to, table, goesOn && lasting.includes(table.table))
  to.immediately(() => {
    to.prepare('DELETE FROM upkeep WHERE name = ?').run(marker)
    to.continueIds()
  })
}

const rank = (table: string): number => (first.includes(table) ? first.indexOf(table) : first.length)
const cursorOf = (table: string) => `(SELECT cursor_revision FROM epoch WHERE id = ${table}.epoch_id)`

/** A checksum that changes whenever history is modified in any way other than by appending. */
function stampOf(db: Database): number {
  const append = codeOf(linkCodes, 'append')
  const others = db.prepare('SELECT count(*) FROM chain_link WHERE kind <> ?').get(append)
  const retention = db.prepare('SELECT cluster_id, state FROM retention_state ORDER BY cluster_id').all()
  return crc32(JSON.stringify([Number(others?.[0] ?? 0), retention]))
}

function copyTable(from: Database, to: Database, { table, columns, primaryKey }: Table, goesOn: boolean): void {
  const names = columns.map(quoted).join(', ')
  const key = primaryKey.map(quoted).join(', ')
  const keyAt = primaryKey.map((column) => columns.indexOf(column))
  const insert = to.prepare(`INSERT INTO "${table}" (${names}) VALUES (${places(columns)})`)

  /** Copies the rows after the primary key `last`, page by page. `only` restricts the rows. */
  function copyBehind(last: Row | undefined, only?: { readonly sql: string; readonly value: Cell }): void {
    const [own, value] = only === undefined ? [[], []] : [[only.sql], [only.value]]
    const page = (terms: readonly string[]) => {
      const where = terms.length === 0 ? '' : `WHERE ${terms.join(' AND ')}`
      return from.prepare(`SELECT ${names} FROM "${table}" ${where} ORDER BY ${key} LIMIT ${rowsAPage}`, true)
    }
    const next = page([...own, `(${key}) > (${places(primaryKey)})`])
    let rows = last === undefined ? page(own).all(...value) : next.all(...value, ...last)
    while (rows.length > 0) {
      const batch = rows
      to.immediately(() => {
        for (const row of batch) insert.run(...row)
      })
      const end = batch.at(-1) ?? []
      rows = batch.length < rowsAPage ? [] : next.all(...value, ...keyAt.map((at): Cell => end[at] ?? null))
    }
  }

  if (!goesOn) {
    copyBehind(undefined)
    return
  }
  const newest = (where: string) => {
    const order = primaryKey.map((column) => `${quoted(column)} DESC`).join(', ')
    return to.prepare(`SELECT ${key} FROM "${table}" ${where} ORDER BY ${order} LIMIT 1`, true)
  }
  if (primaryKey.includes('epoch_id')) {
    // Each epoch may have grown independently since the interrupted copy.
    const ofEpoch = newest('WHERE epoch_id = ?')
    for (const [epoch = null] of from.prepare('SELECT id FROM epoch ORDER BY id', true).all()) {
      copyBehind(ofEpoch.get(epoch), { sql: 'epoch_id = ?', value: epoch })
    }
    return
  }
  const last = newest('').get()?.[0]
  const through = typeof last === 'bigint' ? last : 0n
  copyMissing()
  copyBehind([through])

  /** PostgreSQL writers reserve IDs before they use them, so rows below the highest copied ID may be new. */
  function copyMissing(): void {
    const within = `FROM "${table}" WHERE ${key} > ? AND ${key} <= ?`
    const counts = [from, to].map((db) => db.prepare(`SELECT count(*) ${within}`))
    const remove = to.prepare(`DELETE ${within}`)
    for (let low = 0n; low < through; low += BigInt(numbersASpan)) {
      const high = low + BigInt(numbersASpan) < through ? low + BigInt(numbersASpan) : through
      const [wanted, there] = counts.map((count) => Number(count.get(low, high)?.[0]))
      if (wanted === there) continue
      to.immediately(() => remove.run(low, high))
      copyBehind([low], { sql: `${key} <= ?`, value: high })
    }
  }
}

const quoted = (column: string) => `"${column}"`
const places = (of: readonly string[]) => of.map(() => '?').join(', ')
