import type { Cell, Insert } from '../database'
import { type PipelinedStatement, storedText } from './messages'

/**
 * Inserts many rows with one statement that has an array per column. The server prepares it once for any number of
 * rows, and the thread and the driver handle a dozen strings instead of thousands of cells.
 */
export function insertOfArrays(
  insert: Insert,
  cells: readonly Cell[],
  shape: TableShape,
  isOnWorker: boolean,
): PipelinedStatement {
  const { table, columns, update } = insert
  // Omits the cast from text for a worker's table, because it makes Citus 13 send invalid SQL to the worker.
  const cast = isOnWorker ? '' : '::text'
  const arrays = columns.map((name, at) => `$${at + 1}${cast}::${shape.types[shape.columns.indexOf(name)]}[]`)
  const conflict = update === undefined ? '' : ` ON CONFLICT (${shape.primaryKey.join()}) DO UPDATE SET ${update}`
  const rows = `unnest(${arrays.join()})`
  const source = isOnWorker ? sourceOnWorker(insert, rows, shape) : `(${columns.join()}) SELECT * FROM ${rows}`
  return {
    text: `INSERT INTO ${table} ${source}${conflict}`,
    values: columns.map((_, column) => {
      const items: string[] = []
      for (let at = column; at < cells.length; at += columns.length) items.push(itemOf(cells[at]))
      return `{${items.join()}}`
    }),
  }
}

/**
 * Citus sends an INSERT … SELECT to the worker only if it reads one of the worker's tables and uses no sequence.
 * Otherwise, the rows go through the coordinator and the transaction needs a two-phase commit.
 */
function sourceOnWorker({ table, columns }: Insert, rows: string, shape: TableShape): string {
  const names = columns.map((_, at) => `c${at}`).join()
  if (columns.includes('id') || !shape.columns.includes('id')) {
    return `(${columns.join()}) SELECT ${names} FROM ${rows} AS item (${names}), (SELECT count(*) FROM lease) AS worker`
  }
  return `(${columns.join()}, id) SELECT ${names}, newest + place FROM ${rows} WITH ORDINALITY AS item (${names}, place),
    (SELECT coalesce(max(id), 0) AS newest FROM ${table}) AS worker`
}

function itemOf(cell: Cell | undefined): string {
  if (cell === undefined) throw new TypeError('a column value is missing')
  if (cell === null) return 'NULL'
  if (typeof cell === 'string') return `"${storedText(cell).replace(/["\\]/g, '\\$&')}"`
  if (typeof cell !== 'object') return String(cell)
  return `"\\\\x${Buffer.from(cell.buffer, cell.byteOffset, cell.length).toString('hex')}"`
}

export interface TableShape {
  readonly columns: readonly string[]
  readonly types: readonly string[]
  readonly primaryKey: readonly string[]
}
