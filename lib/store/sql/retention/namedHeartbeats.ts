import { peopleFilter } from '@/lib/contract/history/heartbeats'
import { FIRST_INSIGNIFICANT, NAMED_HEARTBEAT } from '../../codes'
import { namesInWord } from '../audit/authorWords'
import { createPageReader } from '../audit/pages'
import { int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/**
 * Returns those of the revisions whose writes matched the `heartbeats` setting and may expire as heartbeats. A client
 * chooses its field manager, so the audit log has the last word. It can do so only now, because authors arrive late.
 */
export function confirmedHeartbeats(
  statements: Statements,
  epochId: number,
  revisions: readonly bigint[],
  automation: readonly string[],
): Set<bigint> {
  if (revisions.length === 0) return new Set()
  const { keepsUser } = peopleFilter(automation)
  const pageOf = createPageReader(statements)
  const rows = statements
    .select({
      revision: int64('c.revision'),
      significance: int('c.significance'),
      wordId: int.orNull('w.id'),
      word: text.orNull('w.text'),
    })
    .from(`change AS c LEFT JOIN audit_match AS m ON m.epoch_id = c.epoch_id AND m.revision = c.revision
      LEFT JOIN audit_word AS w ON w.id = m.who_id
      WHERE c.epoch_id = ? AND c.revision ${statements.dialect.inIntegers} AND c.kind >= ${NAMED_HEARTBEAT}`)
    .all(epochId, JSON.stringify(revisions.map(String)))
  const confirmed = rows.filter(({ significance, wordId, word }) => {
    // The write has the type `heartbeat` only if no audit log was connected. Otherwise, it can be a person's.
    if (wordId === null || word === null) return significance >= FIRST_INSIGNIFICANT
    const names = namesInWord(statements, pageOf, wordId, word)
    return names.length > 0 && !names.some(({ user, actingAs }) => keepsUser({ user, actingAs: actingAs || null }))
  })
  return new Set(confirmed.map(({ revision }) => revision))
}
