import { minuteMs } from '@/lib/core/time/lengths'
import type { ExcludedCount } from '../../../interfaces/audit'
import type { ChangeFilter, ClusterRef } from '../../../store'
import { namesInWord } from '../../audit/authorWords'
import { int, text } from '../../engine/columns'
import { createYielder } from '../../engine/yielder'
import type { ReadParts } from '../changeColumns'
import { authorFilterSql } from './authorFilterSql'
import { filterSql, withSignificances, withUser } from './changeFilters'
import { countChanges } from './countChanges'
import { matchesInWindow, scanWindows } from './scanWindows'

/** One step for all times. Only whole minutes can use the stored counts. */
const wholeStepMs = 1e8 * minuteMs

/**
 * Implements `StoreReader.excludedCounts`. Only the changes with a user are read one by one. Those without one are
 * what remains of each field manager's total.
 */
export async function countExcluded(
  parts: ReadParts,
  cluster: ClusterRef,
  { by, routine: _, ...filter }: ChangeFilter,
  spans: Parameters<typeof countChanges>[3],
): Promise<ExcludedCount[]> {
  const { statements, labels } = parts
  const { dialect } = statements
  const sql = withSignificances(filterSql(statements, cluster.id, filter, labels), dialect, filter, 'stored')
  if (by === undefined || sql.impossible) return []
  const withoutUser = new Map<string | null, number>()
  const add = (manager: string | null, changes: number) =>
    withoutUser.set(manager, (withoutUser.get(manager) ?? 0) + changes)
  const countsOf = (one: ChangeFilter) =>
    countChanges(parts, cluster, one, spans, { stepMs: wholeStepMs, by: ['manager'] })
  // The authors of the newest changes can still arrive, so the count that depends on them comes first.
  for (const { manager = null, changes } of await countsOf({ ...filter, by })) add(manager, -changes)

  const audited = withUser(sql, 'true')
  const isExcluded = `AND NOT ${authorFilterSql(statements, by).sql}`
  const ofUsers = new Map<string, { whoId: number; manager: string | null; changes: number }>()
  const yielder = createYielder()
  for (const { epoch, only = { sql: '', values: [] }, ...range } of spans) {
    const groups = statements
      .select({ whoId: int, manager: labels.column('manager_id'), changes: int('count(*)') })
      .from(`(SELECT c.manager_id,
         (SELECT who_id FROM audit_match AS a WHERE a.epoch_id = c.epoch_id AND a.revision = c.revision) AS who_id
       FROM ${matchesInWindow(dialect, audited, null)} ${only.sql} ${isExcluded}) AS found
       GROUP BY who_id, manager_id`)
    const values = [...sql.change.values, ...sql.key.values, ...only.values]
    const read = ({ from, to }: typeof range) => groups.all(epoch.id, from, to, ...values)
    for (const found of scanWindows(statements, epoch.id, range, { ...audited, order: 'desc', keyIds: null }, read)) {
      for (const group of found) {
        const id = `${group.whoId} ${group.manager}`
        ofUsers.set(id, { ...group, changes: group.changes + (ofUsers.get(id)?.changes ?? 0) })
        add(group.manager, -group.changes)
      }
      await yielder.next()
    }
  }
  for (const { manager = null, changes } of await countsOf(filter)) add(manager, changes)

  const word = statements.select(text('text')).from('audit_word WHERE id = ?')
  const words = statements.each([...ofUsers.values()], ({ whoId }) => [word, whoId])
  return [
    ...[...ofUsers.values()].map(({ manager, changes }, at) => ({
      candidates: namesInWord(words[at]?.[0] ?? ''),
      manager,
      changes,
    })),
    ...[...withoutUser].flatMap(([manager, changes]) => (changes > 0 ? { candidates: [], manager, changes } : [])),
  ]
}
