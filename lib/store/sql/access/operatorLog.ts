import { type LogEntry, nextLogEntry } from '../../chain/operatorLogChain'
import { bytesOf, numberOf, type Statements } from '../engine/statements'

/** For a purge, whose entry must commit with the history that it rewrites. All other entries are written through Prisma. */
export function appendToOperatorLog(statements: Statements, entry: LogEntry): void {
  const newest = statements.raw('SELECT seq, hash FROM operator_log ORDER BY seq DESC LIMIT 1').get()
  const { seq, atMs, by, kind, name, note, before, after, hash } = nextLogEntry(
    newest ? { seq: numberOf(newest[0]), hash: bytesOf(newest[1]) } : null,
    entry,
  )
  statements
    .run(
      'INSERT INTO operator_log (seq, at_ms, by, kind, name, note, before, after, hash) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)',
    )
    .run(seq, atMs, by, kind, name, note, before, after, hash)
}
