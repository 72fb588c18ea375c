import { peopleFilter } from '@/lib/contract/history/heartbeats'
import { codeOf, significanceCodes } from '../../codes'
import { allAuthorWords, namesInWord, unnamedPerson } from '../audit/authorWords'
import { forgetBlocksAround } from '../changes/blocks/forgetBlocks'
import { bitsOf } from '../changes/markColumns'
import { int, int64, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** A person's write is kept as long as configuration. Only retention can decide that, because authors arrive late. */

export const STATUS = codeOf(significanceCodes, 'status')
export const BY_PERSON = bitsOf(['by-person'])
export const BY_OTHER_ACCOUNT = bitsOf(['by-other-account'])

const matchColumns = { revision: int64('m.revision'), wordId: int('w.id'), word: text('w.text') }

/** Returns a test for whether an author is a person. It returns null if the author has no name. */
function personTest(automation: readonly string[]) {
  const { keepsUser } = peopleFilter({ automation })
  const known = new Map<number, boolean | null>()
  return ({ wordId, word }: { wordId: number; word: string }): boolean | null => {
    if (!known.has(wordId)) {
      const names = namesInWord(word)
      const isPerson = names.some(({ user, actingAs }) => keepsUser({ user, actingAs: actingAs || null }))
      known.set(wordId, names.length === 0 ? null : isPerson)
    }
    return known.get(wordId) ?? null
  }
}

/** Says whether the audit log names a person for each revision. A revision without a known author is left out. */
export function arePeopleAt(
  statements: Statements,
  epochId: number,
  revisions: readonly bigint[],
  automation: readonly string[],
): [revision: bigint, isPerson: boolean][] {
  if (revisions.length === 0) return []
  const isPerson = personTest(automation)
  return statements
    .select(matchColumns)
    .from(`audit_match AS m JOIN audit_word AS w ON w.id = m.who_id
      WHERE m.epoch_id = ? AND m.revision ${statements.dialect.inIntegers}`)
    .all(epochId, JSON.stringify(revisions.map(String)))
    .flatMap((row) => {
      const found = isPerson(row)
      return found === null ? [] : [[row.revision, found]]
    })
}

/**
 * Replaces the authors of people's status writes with one that has no name, so that those writes are still listed and
 * kept. Returns the ID of that author, or null if no person is known.
 */
export function anonymizePeople(
  statements: Statements,
  wordIdOf: (word: string) => number,
  { clusterId, beforeMs, automation }: { clusterId: number; beforeMs: number; automation: readonly string[] },
): number | null {
  const isPerson = personTest(automation)
  const people = allAuthorWords(statements).filter(({ id, text }) => isPerson({ wordId: id, word: text }))
  if (people.length === 0) return null
  const unnamedId = wordIdOf(unnamedPerson)
  const expired = `epoch_id IN (SELECT id FROM epoch WHERE cluster_id = ?) AND who_id ${statements.dialect.inIntegers}
    AND (SELECT last_ms FROM audit_page AS p WHERE p.id = page_id) < ?
    AND EXISTS (SELECT 1 FROM change AS c
      WHERE c.epoch_id = audit_match.epoch_id AND c.revision = audit_match.revision AND c.significance = ${STATUS})`
  const values = [clusterId, JSON.stringify(people.flatMap(({ id }) => (id === unnamedId ? [] : id))), beforeMs]
  forgetBlocksAround(statements, `audit_match WHERE ${expired}`, ...values)
  statements.run(`UPDATE audit_match SET who_id = ?, alternatives = NULL WHERE ${expired}`).run(unnamedId, ...values)
  return unnamedId
}
