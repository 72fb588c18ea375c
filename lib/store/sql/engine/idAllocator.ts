import { int, text } from './columns'
import type { Statements } from './statements'

/** Allocates a row's ID before the insert, because the row stores references to other rows as offsets from that ID. */
export interface IdAllocator {
  /** Call at the start of each transaction. */
  begin(): void
  /** Returns an unused ID that is greater than `above`. */
  next(above?: number): number
  /** Discards reserved IDs, so that the next one is read from the database again. */
  forget(): void
}

/** Bounds on the number of IDs that one query reserves. */
const [minReserved, maxReserved] = [32, 4_096]

export function createIdAllocator(statements: Statements, table: 'key' | 'value'): IdAllocator {
  return statements.isRemote ? sequenceIds(statements) : consecutiveIds(statements, table)
}

/** SQLite serializes transactions, so the ID after the highest one is always free. */
function consecutiveIds(statements: Statements, table: string): IdAllocator {
  const newest = statements.select(int('coalesce(max(id), 0)')).from(`${table}`)
  let next: number | null = null
  const forget = () => {
    next = null
  }
  return {
    begin: forget,
    next() {
      next ??= (newest.get() ?? 0) + 1
      return next++
    },
    forget,
  }
}

/**
 * PostgreSQL transactions run concurrently, so IDs come from a sequence. A process keeps its unused IDs for the next
 * transaction, so a higher ID can be stored before a lower one.
 */
function sequenceIds(statements: Statements): IdAllocator {
  // Thousands of IDs are requested, so they are returned in one row and the sequence is looked up only once.
  const take = statements
    .select(text("string_agg(CAST(nextval(named.sequence) AS TEXT), ',')"))
    .from(`(SELECT CAST(pg_get_serial_sequence('key', 'id') AS REGCLASS) AS sequence OFFSET 0) AS named,
       generate_series(1, ?)`)
  let reserved: number[] = []
  let used = 0
  let wanted = minReserved
  const fetch = () => {
    const found = take.get(wanted)?.split(',') ?? []
    reserved = [...reserved, ...found.map(Number)].sort((a, b) => b - a)
  }
  return {
    // Reserve IDs at the start. Later in the transaction, that query would have to wait for the queued writes.
    begin() {
      wanted = Math.min(maxReserved, Math.max(minReserved, 4 * used))
      if (used > minReserved && reserved.length < 2 * used) fetch()
      used = 0
    },
    next(above = 0) {
      for (;;) {
        const next = reserved.pop()
        if (next !== undefined) used++
        if (next !== undefined && next > above) return next
        if (next !== undefined) continue
        fetch()
        wanted = Math.min(maxReserved, wanted * 2)
      }
    },
    forget() {
      reserved = []
    },
  }
}
