import type { MessagePort } from 'node:worker_threads'

/** The messages between a store and the thread that owns its PostgreSQL connection. */

export type Cell = bigint | number | string | Uint8Array | null

/**
 * The store's queries read few rows and are written for a fixed join order and index, as SQLite requires. These
 * settings make PostgreSQL's planner follow that. With stale statistics, it would scan entire tables and spend more
 * time on JIT compilation than it saves.
 */
export const plannerSettings = {
  enable_seqscan: 'off',
  enable_hashjoin: 'off',
  enable_mergejoin: 'off',
  join_collapse_limit: 1,
  // Statistics show no rows for a new cluster or epoch, so a plan for specific values could pick the wrong index.
  plan_cache_mode: 'force_generic_plan',
  random_page_cost: 1.1,
  jit: 'off',
}

export const schemaOf = (clusterId: number): string => `cluster_${clusterId}`

export interface DriverSettings {
  readonly url: string
  /** If null, the server's search path applies. */
  readonly schema: string | null
  /** Whether a pooler can change the session between transactions. If null, this is detected on connecting. */
  readonly isPooled: boolean | null
  readonly readOnly: boolean
  readonly hasTimeLimit: boolean
  /** How long to wait for a lock that another transaction holds. */
  readonly lockTimeoutMs: number
  /** Holds the number of the last completed request. */
  readonly completed: Int32Array
  readonly responses: MessagePort
}

/** A pipelined statement. It has no response, but its row count can be requested later. */
export interface PipelinedStatement {
  readonly text: string
  readonly values: readonly unknown[]
}

export interface RowsRequest extends PipelinedStatement {
  readonly bigIntegers: boolean
}

export type ThreadRequest =
  /** Pipelined queries with a single response. */
  | { readonly kind: 'rows'; readonly requests: readonly RowsRequest[] }
  | ({ readonly kind: 'count' } & PipelinedStatement)
  /** Several statements without parameters. */
  | { readonly kind: 'script'; readonly text: string }
  /** Requests the row count of the pipelined statement with this number. */
  | { readonly kind: 'countOf'; readonly run: number }
  /** Cancels the running reads. It has no response. */
  | { readonly kind: 'cancel' }
  | { readonly kind: 'close' }

export interface DriverMessage {
  /** The request number. It identifies a response that arrives after its timeout. */
  readonly number: number
  /** The cluster whose schema the statements use. Null for the shared tables. */
  readonly clusterId: number | null
  readonly runs: readonly PipelinedStatement[]
  readonly request: ThreadRequest | null
}

export interface ResponseMessage {
  readonly number: number
  /** Increases when the connection reaches a different server. A restart of the same server does not count. */
  readonly server: number
  readonly response: ThreadResponse
}

export type ThreadResponse = { readonly rows: Cell[][][] } | { readonly count: number } | { readonly failure: Failure }

export interface Failure {
  readonly message: string
  /** The five-character SQLSTATE, or the code of a network error. */
  readonly code: string
}

/**
 * PostgreSQL text cannot contain NUL, but etcd keys can. NUL is stored as this character followed by "0". Where this
 * character occurs in the text itself, it is doubled.
 */
const escapeCharacter = '\u{10ffff}'

export function storedText(text: string): string {
  if (!text.includes('\0') && !text.includes(escapeCharacter)) return text
  return text.replaceAll(escapeCharacter, escapeCharacter + escapeCharacter).replaceAll('\0', `${escapeCharacter}0`)
}

export function decodeStoredText(stored: string): string {
  if (!stored.includes(escapeCharacter)) return stored
  return stored.replace(/\u{10ffff}(0|\u{10ffff})/gu, (_, what: string) => (what === '0' ? '\0' : escapeCharacter))
}
