import type { Cell, Insert, Row } from './database'

/**
 * Buffers rows for a bulk insert. See `Database.inserter`.
 * `store` receives the cells of up to `maxRows` rows as one flat array.
 */
export function createRowBuffer(maxRows: number, store: (insert: Insert, cells: Cell[]) => void) {
  const buffered = new Map<Insert, Cell[]>()
  /** Stores the buffered rows. Call it before any other statement. */
  function flush(): void {
    if (buffered.size === 0) return
    const all = [...buffered]
    buffered.clear()
    for (const [insert, cells] of all) store(insert, cells)
  }
  return {
    inserter:
      (insert: Insert): ((row: Row) => void) =>
      (row) => {
        if (row.length !== insert.columns.length)
          throw new TypeError(`a row for table ${insert.table} has the wrong number of values (${row.length})`)
        const cells = buffered.get(insert) ?? []
        if (cells.length === 0) buffered.set(insert, cells)
        for (const cell of row) cells.push(cell)
        if (cells.length >= maxRows * row.length) flush()
      },
    flush,
    drop: () => buffered.clear(),
  }
}
