/** The log of changes made by users. Every OperatorWriter method appends to it in the same transaction. */

export const operatorKinds = [
  'alert rule',
  'alert',
  'silence',
  'channel',
  'retention',
  'user',
  'token',
  'purge',
  'cluster',
  'incident note',
  'unsealing',
  'repair',
] as const
export type OperatorKind = (typeof operatorKinds)[number]

export interface OperatorLogRow {
  /** Starts at 1 and has no gaps. */
  readonly seq: number
  readonly atMs: number
  /** Null if sign-in was off. */
  readonly by: string | null
  readonly kind: OperatorKind
  readonly name: string
  /** Describes what `before` and `after` do not show, such as a password change. */
  readonly note: string | null
  /** The changed object before and after the change, without secrets. Each is null if it did not exist then. */
  readonly before: unknown
  readonly after: unknown
}

export interface OperatorLogReader {
  /** Newest first. `beforeSeq` is the last entry of the previous page. */
  operatorLog(page: { limit: number; beforeSeq: number | null }): Promise<OperatorLogRow[]>
  /** For each rule's name, its last change from a version that had its own annotations or runbook. */
  ruleTextChanges(): Promise<{ name: string; atMs: number }[]>
  /**
   * Recomputes the hash of every entry. `head` is the newest hash in hex, or empty if the log is empty.
   * `holdsKnownHead` is whether the log still contains the previously saved `knownHead`, or null if none was given.
   */
  verifyOperatorLog(knownHead?: string): Promise<{
    entries: number
    head: string
    firstBad: { seq: number; reason: string } | null
    holdsKnownHead: boolean | null
  }>
}
