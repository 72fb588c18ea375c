/** The log of what people changed. Appended to by every verb of an operator, in the verb's own transaction. */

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
] as const
/** What was changed. */
export type OperatorKind = (typeof operatorKinds)[number]

export interface OperatorLogRow {
  /** From 1 on, without holes. */
  readonly seq: number
  readonly atMs: number
  /** Null: nobody had to sign in. */
  readonly by: string | null
  readonly kind: OperatorKind
  readonly name: string
  /** What the two documents do not show, such as that a password was set. */
  readonly note: string | null
  /** Without secrets; null: it was not there. */
  readonly before: unknown
  readonly after: unknown
}

export interface OperatorLogReader {
  /** Newest first; `beforeSeq` is the last one of the page before. */
  operatorLog(page: { limit: number; beforeSeq: number | null }): Promise<OperatorLogRow[]>
  /**
   * Recomputes the hash of every entry. `head` is the newest one's in hex, empty while there is none; `holdsKnownHead`
   * says whether one that was written down earlier is still there, null when none was given.
   */
  verifyOperatorLog(knownHead?: string): Promise<{
    entries: number
    head: string
    firstBad: { seq: number; reason: string } | null
    holdsKnownHead: boolean | null
  }>
}
