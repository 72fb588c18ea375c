import type { Cell, Insert, Row } from './database'

/** Rows that wait to be stored together; see `Database.inserter`. */
export interface HeldRows {
  inserter(insert: Insert): (row: Row) => void
  /** Before anything else is asked of the database. */
  release(): void
  /** Their transaction is rolled back. */
  drop(): void
}

/** `store` is given the cells of at most `mostRows` rows, one row behind the other. */
export function createHeldRows(mostRows: number, store: (insert: Insert, cells: Cell[]) => void): HeldRows {
  const held = new Map<Insert, Cell[]>()
  function release(): void {
    if (held.size === 0) return
    const all = [...held]
    held.clear()
    for (const [insert, cells] of all) store(insert, cells)
  }
  return {
    inserter: (insert) => (row) => {
      if (row.length !== insert.columns.length)
        throw new TypeError(`a row for table ${insert.table} has the wrong number of values (${row.length})`)
      const cells = held.get(insert) ?? []
      if (cells.length === 0) held.set(insert, cells)
      for (const cell of row) cells.push(cell)
      if (cells.length >= mostRows * row.length) release()
    },
    release,
    drop: () => held.clear(),
  }
}
