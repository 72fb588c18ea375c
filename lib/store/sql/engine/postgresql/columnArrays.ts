import type { Cell, Insert } from '../database'
import { type PipelinedStatement, storedText } from './messages'

/**
 * Inserts many rows with one statement that has an array per column. The server prepares it once for any number of
 * rows, and the thread and the driver handle a dozen strings instead of thousands of cells.
 */
export function insertOfArrays(insert: Insert, cells: readonly Cell[], shape: TableShape): PipelinedStatement {
  const { table, columns, update } = insert
  const arrays = columns.map((name, at) => `$${at + 1}::text::${shape.types[shape.columns.indexOf(name)]}[]`)
  const conflict = update === undefined ? '' : ` ON CONFLICT (${shape.primaryKey.join()}) DO UPDATE SET ${update}`
  return {
    text: `INSERT INTO ${table} (${columns.join()}) SELECT * FROM unnest(${arrays.join()})${conflict}`,
    values: columns.map((_, column) => {
      const items: string[] = []
      for (let at = column; at < cells.length; at += columns.length) items.push(itemOf(cells[at]))
      return `{${items.join()}}`
    }),
  }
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
  /** The type of each column. */
  readonly types: readonly string[]
  readonly primaryKey: readonly string[]
}
