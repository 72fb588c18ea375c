import { int, text } from './columns'
import type { Statements } from './statements'

/** Numbers of rows that the store chooses by itself, because others are stored as differences from them. */
export interface Numbers {
  /** At the start of each transaction. */
  begin(): void
  /** Greater than `above`, and given to no other row. */
  next(above?: number): number
  /** What was given out may not be stored, or must lie above what is there now. */
  forget(): void
}

/** Of how many rows numbers are asked for at once. */
const [fewest, most] = [32, 4_096]

export function createNumbers(statements: Statements, table: 'key' | 'value'): Numbers {
  return statements.isRemote ? sharedNumbers(statements) : followingNumbers(statements, table)
}

/** Where transactions follow each other the next number is free. */
function followingNumbers(statements: Statements, table: string): Numbers {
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
 * A server's transactions go on beside each other, and its sequence gives each other numbers. A process keeps what is left
 * over for its next transaction, so a greater number may be stored before a smaller one.
 */
function sharedNumbers(statements: Statements): Numbers {
  // All in one row, and the name looked up once: thousands are asked for.
  const take = statements
    .select(text("string_agg(CAST(nextval(named.sequence) AS TEXT), ',')"))
    .from(`(SELECT CAST(pg_get_serial_sequence('key', 'id') AS REGCLASS) AS sequence OFFSET 0) AS named,
       generate_series(1, ?)`)
  let taken: number[] = []
  let used = 0
  let wanted = fewest
  const fetch = () => {
    const found = take.get(wanted)?.split(',') ?? []
    taken = [...taken, ...found.map(Number)].sort((a, b) => b - a)
  }
  return {
    // Who asks in the middle waits until all that was sent before is stored: a great one is likely to follow a great one.
    begin() {
      wanted = Math.min(most, Math.max(fewest, 4 * used))
      if (used > fewest && taken.length < 2 * used) fetch()
      used = 0
    },
    next(above = 0) {
      for (;;) {
        const next = taken.pop()
        if (next !== undefined) used++
        if (next !== undefined && next > above) return next
        if (next !== undefined) continue
        fetch()
        wanted = Math.min(most, wanted * 2)
      }
    },
    forget() {
      taken = []
    },
  }
}
