import type { StoreUsage } from '../../retention'

/** What transactions of different clusters have in common: the words that they share, and the order of what moved. */
export type SharedPart = 'words' | 'pulses'

/** In place of a cluster, for signs of life: they touch nothing of any, and must neither wait for one nor hold it up. */
export const NO_CLUSTER = 0

/** What a database must do for this store. Every call is synchronous; engine/sqlite.ts and engine/postgresql do it. */

/** A column of a row. Integers are numbers, or all of them bigint where the statement was prepared so. */
export type Cell = bigint | number | string | Uint8Array | null
export type Row = readonly Cell[]

/** Takes a cell for each `?`, or one object of numbers for a statement that names them: `@epochId`. */
export interface Statement {
  run(...values: unknown[]): { readonly changes: number; readonly lastInsertRowid: number | bigint }
  get(...values: unknown[]): Row | undefined
  all(...values: unknown[]): Row[]
  iterate(...values: unknown[]): IterableIterator<Row>
  /** What its rows are made of; `type` is the one that the table declares, null for an expression. */
  columns(): readonly { readonly name: string; readonly type: string | null }[]
}

/** Rows of a table that grows with each change. Nothing in such a table refers to another of them. */
export interface Insert {
  readonly table: string
  readonly columns: readonly string[]
  /** What follows `DO UPDATE SET` where the primary key is taken. A transaction names each such row once. */
  readonly update?: string
}

/** A statement and a cell for each of its places. */
export type Query = readonly [statement: Statement, ...values: unknown[]]

export interface Database {
  readonly engine: 'sqlite' | 'postgresql'
  readonly open: boolean
  /** Without `bigIntegers`, reading an integer that a double cannot hold throws. */
  prepare(sql: string, bigIntegers?: boolean): Statement
  /**
   * Takes rows inside a transaction, and stores many with one statement, which costs more than a row does. Whatever is
   * asked later sees them; a row that is refused fails a later call of the same transaction.
   */
  inserter(insert: Insert): (row: Row) => void
  exec(sql: string): void
  /** The rows of each: a server is asked for all at once, a file for each when its rows are wanted. */
  together(queries: readonly Query[]): Iterable<Row[]>
  /**
   * Runs `work` as one transaction that has the write lock from its start; rolled back when it throws. With `cluster` it
   * touches rows of that one alone, but for what {@link inTurn} guards: a server then writes those of others meanwhile.
   */
  immediately<T>(work: () => T, cluster?: number): T
  /** Around many small reads: a file is locked once, which is half of what each costs. */
  reading<T>(work: () => T): T
  /** From here to the end of the transaction no other one does the same. */
  inTurn(part: SharedPart): void
  hasTable(name: string): boolean
  /** With the columns that can be written. */
  tables(): readonly {
    readonly table: string
    readonly columns: readonly string[]
    readonly primaryKey: readonly string[]
  }[]
  /** After rows came with their ids: new ones go on behind them. Inside a transaction of its own. */
  continueIds(): void
  /** How long to wait for another process's transaction from now on. */
  waitAtMost(ms: number): void
  /** Differs whenever another connection has committed since the last call. */
  version(): number
  /** Tells of what may be a commit until the returned function is called; throws where nothing can be heard. */
  onCommit(heard: () => void): () => void
  /**
   * Called when another server answers than before, such as a standby that took over: it may lack the newest transactions,
   * and what was remembered of their rows is not true.
   */
  onOtherServer(forget: () => void): void
  usage(): StoreUsage
  /** The server's clock, which all that share it agree on; null where there is none. */
  serverMs(): number | null
  close(): void
}

export interface OpenOptions {
  /** The file must exist then. */
  readonly readOnly?: boolean
  /** How long to wait for another process's transaction. */
  readonly busyTimeoutMs: number
}
