import { type AuthorFilter, compileAuthorFilter } from '@/lib/contract/history/authors'
import { codeOf, opCodes, originCodes, significanceCodes } from '../../../codes'
import { allAuthorWords, namesInWord } from '../../audit/authorWords'
import { int, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'

const maxListedIds = 1_000

/**
 * `sql` is a condition on `change c` that agrees with `compileAuthorFilter`. `user` is its part about `audit_match m`.
 * `managers` is the condition on a column of field managers that each match without a user passes.
 * `interactive` is one on `change_count s` that such a match also passes, unless it is an edit.
 */
export function authorFilterSql(
  statements: Statements,
  filter: AuthorFilter,
  hasUser = false,
): { sql: string; user: string; managers: (column: string) => string; interactive?: string } {
  const { keepsUser, keepsManager, isInteractive, editsForPeople } = compileAuthorFilter(filter)

  /** Lists the accepted IDs, which can use an index. If they are many, it lists whichever are fewer. */
  function among<T extends { id: number }>(column: string, rows: readonly T[], accepts: (row: T) => boolean): string {
    const accepted: number[] = []
    const others: number[] = []
    for (const row of rows) (accepts(row) ? accepted : others).push(row.id)
    if (accepted.length === 0) return 'false'
    if (others.length === 0) return 'true'
    const { inLiterals } = statements.dialect
    return accepted.length < Math.max(others.length, maxListedIds)
      ? `${column} ${inLiterals(accepted)}`
      : `NOT ${column} ${inLiterals(others)}`
  }

  const user = among('m.who_id', allAuthorWords(statements), (word) =>
    namesInWord(word.text).some((name) => keepsUser({ user: name.user, actingAs: name.actingAs || null })),
  )
  const known = `SELECT ${user} FROM audit_match AS m WHERE m.epoch_id = c.epoch_id AND m.revision = c.revision`
  if (hasUser) return { sql: `coalesce((${known}), false)`, user, managers: () => 'false' }
  // A change without a field manager has the ID 0 here, which no label has.
  const labels = [{ id: 0, text: null }, ...statements.select({ id: int, text }).from('label').all()]
  const manager = (accepts: (name: string | null) => boolean) =>
    among('coalesce(c.manager_id, 0)', labels, (label) => accepts(label.text))
  const configuration = (['spec', 'metadata'] as const).map((name) => codeOf(significanceCodes, name))
  const firstReads = filter.firstReads.map(({ epoch, through }) => `WHEN ${epoch} THEN ${through}`).join(' ')
  const firstRead =
    firstReads && `(SELECT CASE e.epoch ${firstReads} ELSE 0 END FROM epoch AS e WHERE e.id = c.epoch_id)`
  const isAudited = withinSql(filter.audited)
  const isWrite = `(c.origin = ${codeOf(originCodes, 'watch')} OR c.op = ${codeOf(opCodes, 'delete')}
    OR c.revision > ${firstRead || 0})`
  const isLease = among(
    '(SELECT coalesce(resource_id, 0) FROM key WHERE id = c.key_id)',
    labels,
    (label) => label.text === 'leases',
  )
  const mayBePerson = `CASE WHEN c.significance IN (${configuration.join(', ')})
    THEN ${manager(editsForPeople)} OR (${isWrite} AND (c.manager_id IS NULL OR (${isAudited} AND NOT ${isLease})))
    ELSE ${manager(isInteractive)} AND NOT ${isAudited} END`
  const unknown = `${manager(keepsManager)} AND ${filter.people ? mayBePerson : 'true'}`
  const managers = (column: string) => among(column, labels, (label) => keepsManager(label.text))
  const interactive = filter.people && { interactive: among('s.manager_id', labels, ({ text }) => isInteractive(text)) }
  return { sql: `coalesce((${known}), ${unknown})`, user, managers, ...interactive }
}

/** This is a binary search, because sparse imports can leave thousands of periods. */
function withinSql(periods: AuthorFilter['audited']): string {
  const at = Math.floor(periods.length / 2)
  const middle = periods[at]
  if (middle === undefined) return 'false'
  return `CASE WHEN c.at_ms < ${middle.fromMs} THEN ${withinSql(periods.slice(0, at))}
    WHEN c.at_ms > ${middle.toMs} THEN ${withinSql(periods.slice(at + 1))} ELSE true END`
}
