import type { Dialect } from '../../engine/dialect'
import type { Statements } from '../../engine/statements'
import { candidateRanges, type Revisions } from './candidateRanges'
import type { FilterSql } from './changeFilters'

/** The number of revisions in a scan's first window. It doubles as long as windows stay fast. */
const firstWindow = 2_048n
const windowBudgetMs = 8

/**
 * Reads the parts of a range that can match a filter, in windows that are short enough for other reads to get their
 * turns. It yields the result for each window.
 */
export function* scanWindows<T>(
  statements: Statements,
  epochId: number,
  range: Revisions,
  { order, keyIds, ...sql }: FilterSql & { readonly order: 'asc' | 'desc'; readonly keyIds: readonly number[] | null },
  read: (window: Revisions) => T,
): Generator<T> {
  let window = firstWindow
  const hasOtherIndex = (keyIds ?? sql.requiredMatch ?? sql.markBits) !== null
  const kinds = !hasOtherIndex && sql.specOrMetadataOnly && sql.kinds === sql.kindsOfEdits ? '' : sql.kinds
  // A statement costs as much as scanning this many revisions, of which an index has only a few.
  const maxGap = statements.isRemote || hasOtherIndex || sql.specOrMetadataOnly ? 2_048n : 64n
  for (let { from, to } of candidateRanges(statements, epochId, range, { kinds, order, maxGap })) {
    while (from <= to) {
      const isFull = to - from >= window
      const low = order === 'desc' && isFull ? to - window + 1n : from
      const high = order === 'asc' && isFull ? from + window - 1n : to
      const startedMs = performance.now()
      const result = read({ from: low, to: high })
      const tookMs = performance.now() - startedMs
      yield result
      if (order === 'desc') to = low - 1n
      else from = high + 1n
      if (isFull && tookMs < windowBudgetMs / 2) window *= 2n
      else if (tookMs > windowBudgetMs && window > 64n) window /= 2n
    }
  }
}

/**
 * The FROM clause of the matches in a window, through the most selective index. It binds the epoch, the first and
 * the last revision, and then the values of the filter's `change` and `key`.
 */
export function matchesInWindow(dialect: Dialect, sql: FilterSql, keyIds: readonly number[] | null) {
  const inRange = 'c.revision >= ? AND c.revision <= ?'
  const withKey = (source: string, inWindow: string) =>
    `${source} ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')} WHERE ${inWindow} ${sql.change.sql} ${sql.key.sql}`
  const from = (inWindow: string, index?: string) =>
    withKey(`change AS c ${index ? dialect.indexedBy(index) : ''}`, `c.epoch_id = ? AND ${inWindow}`)
  // With IN, PostgreSQL can start from the changes instead, and read the window of the table again for each of them.
  const among = (table: string, condition: string) =>
    withKey(
      `(SELECT DISTINCT m.epoch_id, m.revision FROM ${table} AS m
        WHERE ${condition} AND m.epoch_id = ? AND m.revision >= ? AND m.revision <= ?) AS w
       ${dialect.lookupJoin('change', 'c', 'c.epoch_id = w.epoch_id AND c.revision = w.revision')}`,
      'true',
    )
  if (keyIds !== null) return from(`c.key_id ${dialect.inLiterals(keyIds)} AND ${inRange}`, 'change_key')
  if (sql.requiredMatch !== null) return among('audit_match', sql.requiredMatch)
  if (sql.markBits !== null) return among('marked_change', `(m.marks & ${sql.markBits}) <> 0`)
  return sql.specOrMetadataOnly ? from(`${inRange} AND c.significance IN (0, 2)`, 'change_meant') : from(inRange)
}
