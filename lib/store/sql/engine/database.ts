import type { StoreUsage } from '../../retention'

/** What transactions of different clusters have in common: the words that they share, and the order of what moved. */
export type SharedPart = 'words' | 'pulses'

/**
 * On PostgreSQL, write transactions with different scopes run at the same time. A cluster's ID is the scope of its history.
 * This one is for the heartbeats of processes.
 */
export const HEARTBEAT_SCOPE = 0
/** Users, rules, alerts, notifications and the operator log. */
export const METADATA_SCOPE = -1
/** A cluster's lease renewal, member states and samples, which must not wait for its history. */
export const statusScope = (clusterId: number): number => -1 - clusterId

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
  /** SQLite only. `type` is the declared type, or null for an expression. */
  columns?(): readonly { readonly name: string; readonly type: string | null }[]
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
   * Runs `work` as one transaction, and rolls it back if it throws. With a `scope`, it may write only rows of that scope and
   * what {@link inTurn} guards. Without one, no other write transaction runs at the same time.
   */
  immediately<T>(work: () => T, scope?: number): T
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
