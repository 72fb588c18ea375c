import type { CommitTopic } from '../../commits'
import type { StoreUsage } from '../../interfaces/retention'

/**
 * The data that transactions of different clusters share: interned strings (`words`), change counters (`pulses`) and
 * the rows of {@link METADATA_SCOPE}.
 */
export type SharedLock = 'words' | 'pulses' | 'metadata'

/**
 * The transaction scope for process heartbeats. A scope is a number that identifies the rows a transaction may write.
 * PostgreSQL runs transactions of different scopes concurrently. A cluster's history uses the cluster ID as its scope.
 */
export const HEARTBEAT_SCOPE = 0
/** The scope for users, rules, alerts, notifications and the operator log. */
export const METADATA_SCOPE = -1
/** The scope for a cluster's lease, member states and samples. It is separate, so history writes cannot delay it. */
export const statusScope = (clusterId: number): number => -1 - clusterId

/** One value of a row. Integers are numbers, or bigint if the statement was prepared with `bigIntegers`. */
export type Cell = bigint | number | string | Uint8Array | null
export type Row = readonly Cell[]

/** Takes one value per `?`, or a single object for named parameters such as `@epochId`. */
export interface Statement {
  run(...values: unknown[]): { readonly changes: number; readonly lastInsertRowid: number | bigint }
  get(...values: unknown[]): Row | undefined
  all(...values: unknown[]): Row[]
  iterate(...values: unknown[]): IterableIterator<Row>
  /** SQLite only. `type` is the declared type, or null for an expression. */
  columns?(): readonly { readonly name: string; readonly type: string | null }[]
}

/** Describes a bulk insert. Rows of different tables are flushed in any order, so they must not refer to each other. */
export interface Insert {
  readonly table: string
  readonly columns: readonly string[]
  /** The `DO UPDATE SET` clause for a primary key conflict. A transaction may insert each key only once. */
  readonly update?: string
}

export type BoundStatement = readonly [statement: Statement, ...values: unknown[]]

/** The synchronous database interface of the store. engine/sqlite.ts and engine/postgresql implement it. */
export interface Database {
  readonly engine: 'sqlite' | 'postgresql'
  readonly open: boolean
  /** Set in the result of {@link ofCluster}. */
  readonly clusterId: number | null
  /** The same connection, with the tables and locks of one cluster. It needs a schema per cluster (see ../citus). */
  ofCluster(clusterId: number): Database
  /** If set, it returns the fraction of each cache's size that this cluster's store may use. */
  readonly cacheShare?: () => number
  /** If set, a transaction calls it instead of updating the cluster's change counter. */
  readonly bumpAfterCommit?: (topic: CommitTopic, cursor: string | null) => void
  /** Without `bigIntegers`, reading an integer that a double cannot hold throws. */
  prepare(sql: string, bigIntegers?: boolean): Statement
  /**
   * Buffers rows inside a transaction and inserts many per statement, because a statement costs more than a row. Later
   * queries see the rows. A rejected row fails a later call in the same transaction.
   */
  inserter(insert: Insert): (row: Row) => void
  exec(sql: string): void
  /** Returns the rows of each query. PostgreSQL runs all in one round trip, and SQLite runs each on demand. */
  batch(queries: readonly BoundStatement[]): Iterable<Row[]>
  /**
   * Runs `work` as one transaction, and rolls it back if `work` throws or any statement fails (see transactionGuard.ts).
   * With a `scope`, `work` may write only that scope's rows and data locked with {@link lock}. Without a scope, all other
   * write transactions wait.
   */
  writeTransaction<T>(work: () => T, scope?: number): T
  /**
   * Registers a callback for the life of the connection. Whatever caches rows during a write transaction must forget them
   * there, because the database reuses the IDs of rolled-back rows.
   */
  onRollback(forget: () => void): void
  /** Wraps many small reads, so that SQLite locks the file only once. Locking is half the cost of a small read. */
  readTransaction<T>(work: () => T): T
  /** Locks the shared data exclusively until the end of the transaction. */
  lock(part: SharedLock): void
  hasTable(name: string): boolean
  /** Lists the tables with their writable columns. */
  tables(): readonly {
    readonly table: string
    readonly columns: readonly string[]
    readonly primaryKey: readonly string[]
  }[]
  /** Advances the ID sequences past rows that were inserted with explicit IDs. Call it in a separate transaction. */
  syncSequences(): void
  /**
   * Registers a callback for when the connection reaches a different server, such as a promoted standby. That server
   * may lack the newest transactions, so cached rows must be discarded.
   */
  onFailover(callback: () => void): void
  usage(): StoreUsage
  /** The used size of each table with its indexes. It is incomplete if the signal aborts. */
  tableBytes(signal?: AbortSignal): Promise<Map<string, number>>
  /** The server's clock, which is the same for all its clients. Null for SQLite. */
  serverMs(): number | null
  /** Can be called more than once. */
  close(): void
}

export interface OpenOptions {
  /** Opens the database for reading only. An SQLite file must then already exist. */
  readonly readOnly?: boolean
  /** How long to wait for another process's transaction. */
  readonly busyTimeoutMs: number
  /** If false, PostgreSQL's statements may take any time. SQLite's always may. */
  readonly hasTimeLimit?: boolean
}
