import { minBigInt } from '@/lib/core/int64'
import { opCodes, significanceCodes } from '../../../codes'
import type { ChangeCount, ChangeFilter } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import { code, int } from '../../engine/columns'
import { nextTurn } from '../../engine/readTurns'
import type { ReadParts } from '../changeColumns'
import { filterSql, withMark, withSignificances } from './changeFilters'
import type { RevisionRange } from './commitOrder'

/** One statement examines this many revisions, so that other reads get their turns. */
const revisionsPerStatement = 20_000n

/** Implements `StoreReader.countChanges`. */
export async function countChanges(
  { statements, labels, epochs }: ReadParts,
  clusterId: number,
  filter: ChangeFilter,
  spans: readonly (RevisionRange & { readonly epoch: EpochBounds })[],
  stepMs: number,
): Promise<ChangeCount[]> {
  const { dialect } = statements
  const sql = filterSql(statements, clusterId, filter, labels)
  if (sql.impossible) return []
  const { routine } = filter
  const ofAuthors = (by: ChangeFilter['by'] & object) => [
    filterSql(statements, clusterId, { ...filter, by, hasUser: true }, labels),
    withMark(sql, 'by-other-account'),
  ]
  const routineWork = routine === undefined ? [] : routine === 'all' ? [sql] : ofAuthors(routine)
  const alternatives = [
    withSignificances(sql, dialect, filter, 'stored'),
    ...routineWork.map((one) => withSignificances(one, dialect, filter, 'routine')),
  ].map(({ change }) => change)
  const groups = statements
    .select({
      atMs: int(`c.at_ms / ${stepMs} * ${stepMs} AS start_ms`),
      op: code(opCodes)('c.op'),
      significance: code(significanceCodes)('c.significance'),
      changes: int('count(*)'),
    })
    .from(`change AS c ${dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
      WHERE c.epoch_id = ? AND c.revision >= ? AND c.revision <= ? ${sql.key.sql}
        AND (${alternatives.map((one) => `(true ${one.sql})`).join(' OR ')}) GROUP BY start_ms, c.op, c.significance`)
  const values = [...sql.key.values, ...alternatives.flatMap((one) => one.values)]
  const counts = new Map<string, ChangeCount>()
  for (const { epoch, from, to } of spans) {
    for (let low = epochs.nextRevision(epoch, from - 1n, to); low !== undefined; ) {
      const high = minBigInt(to, low + revisionsPerStatement - 1n)
      for (const group of groups.all(epoch.id, low, high, ...values)) {
        const id = `${group.atMs} ${group.op} ${group.significance}`
        counts.set(id, { ...group, changes: group.changes + (counts.get(id)?.changes ?? 0) })
      }
      await nextTurn()
      low = epochs.nextRevision(epoch, high, to)
    }
  }
  return [...counts.values()]
}
