import { type HashedLogEntry, nextLogEntry } from '../../chain/operatorLogChain'
import { blob, int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Writes a purge's log entry, which must commit with the rewritten history. All other entries go through Prisma. */
export function appendToOperatorLog(statements: Statements, entry: HashedLogEntry): void {
  statements.lock('metadata')
  const newest = statements.select({ seq: int, hash: blob }).from('operator_log ORDER BY seq DESC LIMIT 1').get()
  const insert = statements.insert('operator_log', 'seq, at_ms, by, kind, name, note, before, after, hash')
  insert.save(nextLogEntry(newest ?? null, entry))
}
