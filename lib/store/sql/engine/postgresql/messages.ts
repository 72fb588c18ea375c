import type { MessagePort } from 'node:worker_threads'

/** What a store and the thread that holds its connection to PostgreSQL say to each other. */

export type Cell = bigint | number | string | Uint8Array | null

export interface Settings {
  readonly url: string
  /** Null: the server's search path. */
  readonly schema: string | null
  /** Whether a pooler can change the session between transactions. Null detects a pooler. */
  readonly isPooled: boolean | null
  readonly readOnly: boolean
  /** How long to wait for a lock that another transaction holds. */
  readonly lockTimeoutMs: number
  /** Two numbers: of the last question that was answered, and how many commits were heard of. */
  readonly counters: SharedArrayBuffer
  readonly answers: MessagePort
  /** A word for each commit. */
  readonly news: MessagePort
}

/** A statement without an answer: what it did is asked for later, or never. */
export interface Run {
  readonly text: string
  readonly values: readonly unknown[]
}

export interface RowsQuestion extends Run {
  readonly kind: 'rows'
  readonly bigIntegers: boolean
}

export type Question =
  | RowsQuestion
  /** Sent behind each other, answered together. */
  | { readonly kind: 'together'; readonly questions: readonly RowsQuestion[] }
  | ({ readonly kind: 'count' } & Run)
  /** Several statements without values. */
  | { readonly kind: 'script'; readonly text: string }
  /** How many rows the run with this number changed. */
  | { readonly kind: 'countOf'; readonly run: number }
  /** To be told of commits from now on. */
  | { readonly kind: 'listen' }
  /** Stops the running reads. It has no answer of its own. */
  | { readonly kind: 'cancel' }
  | { readonly kind: 'close' }

export interface Message {
  /** Of the question: an answer that comes too late is told by it. */
  readonly number: number
  readonly runs: readonly Run[]
  readonly question: Question | null
}

export interface Answered {
  readonly number: number
  /** Counts the servers that answered one after the other; one that was only restarted is the same. */
  readonly server: number
  readonly answer: Answer
}

export type Answer =
  | { readonly rows: Cell[][] }
  | { readonly together: Cell[][][] }
  | { readonly count: number }
  | { readonly failure: Failure }

export interface Failure {
  readonly message: string
  /** PostgreSQL's five characters, or the name of a failure of the network. */
  readonly code: string
}

/** PostgreSQL's text cannot hold a zero byte, which names in etcd may have: this stands for it there, and twice for itself. */
const standIn = '\u{10ffff}'

export function storedText(text: string): string {
  if (!text.includes('\0') && !text.includes(standIn)) return text
  return text.replaceAll(standIn, standIn + standIn).replaceAll('\0', `${standIn}0`)
}

export function readText(stored: string): string {
  if (!stored.includes(standIn)) return stored
  return stored.replace(/\u{10ffff}(0|\u{10ffff})/gu, (_, what: string) => (what === '0' ? '\0' : standIn))
}
