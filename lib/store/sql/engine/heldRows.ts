import type { Cell, Insert, Row } from './database'

/** Buffers rows for a bulk insert. See `Database.inserter`. */
export interface HeldRows {
  inserter(insert: Insert): (row: Row) => void
  /** Stores the buffered rows. Call it before any other statement. */
  release(): void
  /** Discards the buffered rows on rollback. */
  drop(): void
}

/** `store` receives the cells of up to `maxRows` rows as one flat array. */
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
