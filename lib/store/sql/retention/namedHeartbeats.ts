import { peopleFilter } from '@/lib/contract/history/heartbeats'
import { codeOf, FIRST_INSIGNIFICANT, NAMED_HEARTBEAT, significanceCodes } from '../../codes'
import { namesInWord } from '../audit/authorWords'
import { createPageReader } from '../audit/pages'
import { int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { LinkRun } from './linkRuns'

const configurationCodes = (['spec', 'metadata'] as const).map((name) => codeOf(significanceCodes, name)).join()

/**
 * Returns the revisions in a run whose writes matched the `heartbeats` setting and may expire as heartbeats. A client
 * chooses its field manager, so the audit log has the last word. It can do so only now, because authors arrive late.
 */
export function confirmedHeartbeats(statements: Statements, run: LinkRun, automation: readonly string[]): Set<bigint> {
  const { keepsUser } = peopleFilter(automation)
  const pageOf = createPageReader(statements)
  const rows = statements
    .select({
      revision: int64('c.revision'),
      significance: int('c.significance'),
      wordId: int.orNull('w.id'),
      word: text.orNull('w.text'),
      precedesEdit:
        int.orNull(`(SELECT CASE WHEN n.kind < ${NAMED_HEARTBEAT} AND n.significance IN (${configurationCodes})
        THEN 1 ELSE 0 END FROM change AS n ${statements.dialect.indexedBy('change_key')}
        WHERE n.key_id = c.key_id AND n.epoch_id = c.epoch_id AND n.revision > c.revision ORDER BY n.revision LIMIT 1)`),
    })
    .from(`change AS c LEFT JOIN audit_match AS m ON m.epoch_id = c.epoch_id AND m.revision = c.revision
      LEFT JOIN audit_word AS w ON w.id = m.who_id
      WHERE c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? AND c.kind >= ${NAMED_HEARTBEAT}`)
    .all(run.epochId, run.after.revision, run.through.revision)
  const confirmed = rows.filter(({ significance, wordId, word, precedesEdit }) => {
    // The diff and the rollback of an edit need the version before it.
    if (precedesEdit === 1) return false
    // The write has the type `heartbeat` only if no audit log was connected. Otherwise, it can be a person's.
    if (wordId === null || word === null) return significance >= FIRST_INSIGNIFICANT
    const names = namesInWord(statements, pageOf, wordId, word)
    return names.length > 0 && !names.some(({ user, actingAs }) => keepsUser({ user, actingAs: actingAs || null }))
  })
  return new Set(confirmed.map(({ revision }) => revision))
}
