import { maxBigInt, minBigInt } from '@/lib/core/int64'
import { minuteMs } from '@/lib/core/time/lengths'
import { opCodes, significanceCodes } from '../../../codes'
import type { ChangeCount, ChangeFilter, ClusterRef, CountSteps } from '../../../store'
import type { EpochBounds } from '../../clusters/epochReader'
import { code, int, int64, type RowOf } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { createYielder } from '../../engine/yielder'
import type { ReadParts } from '../changeColumns'
import { countedThrough } from '../sums/changeCounts'
import { authorFilterSql } from './authorFilterSql'
import type { Revisions } from './candidateRanges'
import {
  type FilterSql,
  filterSql,
  indexedParts,
  withCondition,
  withMark,
  withSignificances,
  withUser,
} from './changeFilters'
import type { RevisionRange } from './commitOrder'
import { matchesInWindow, scanWindows } from './scanWindows'
import { fewKeys, indexedKeys, withKindsOfKeys } from './selectedKeys'

/** One statement adds the stored counts of this many revisions, so that other reads get their turns. */
const revisionsPerSum = 250_000n
/** The kinds of even this many keys cost less than a scan of their changes. */
const maxKeysForKinds = 1_000_000

/** Implements `StoreReader.countChanges`. It adds the stored counts where they can answer, and scans the rest. */
export async function countChanges(
  parts: ReadParts,
  cluster: ClusterRef,
  filter: ChangeFilter,
  spans: readonly (RevisionRange & { readonly epoch: EpochBounds })[],
  steps: CountSteps,
): Promise<ChangeCount[]> {
  const { statements, labels } = parts
  const asked = filterSql(statements, cluster.id, filter, labels)
  const keyIds = asked.impossible ? [] : await fewKeys(statements, cluster, filter, asked)
  if (keyIds?.length === 0) return []
  const sql = withKindsOfKeys(statements, cluster, filter, asked, { keyIds, maxKeys: maxKeysForKinds })
  const disjoint = () => disjointParts(parts, cluster, filter, sql).map((part) => ({ part, sign: 1 }))
  const counts = new Map<string, Group>()
  const yielder = createYielder()
  for (const { part, sign } of termsOfAuthors(parts, cluster, filter, sql) ?? disjoint()) {
    for (const span of spans) {
      for (const groups of groupsOf(
        statements,
        span.epoch.id,
        span,
        withCondition(part, span.only),
        indexedKeys(statements, part, keyIds),
        steps,
      )) {
        for (const group of groups) {
          const id = `${group.atMs} ${group.op} ${group.significance} ${group.resource} ${group.namespace} ${group.manager}`
          const known = counts.get(id)
          counts.set(id, { ...group, changes: (known?.changes ?? 0) + sign * group.changes })
        }
        await yielder.next()
      }
    }
  }
  return [...counts.values()]
    .filter(({ changes }) => changes > 0)
    .map((group) => {
      const { atMs, op, significance, changes } = group
      const named = steps.by?.map((field) => [field, labels.textOf(group[field] || null)]) ?? []
      return { atMs, op, significance, changes, ...Object.fromEntries(named) }
    })
}

/**
 * A change without a user is selected by its field manager, whose changes have stored counts. Only those with a user
 * must then be read, to count them by their user instead. Returns null if the stored counts cannot answer.
 */
function termsOfAuthors({ statements, labels }: ReadParts, cluster: ClusterRef, filter: ChangeFilter, sql: FilterSql) {
  const { by, ...others } = filter
  const hasRoutine = filter.routine !== undefined && Boolean(filter.significances?.length)
  if (by === undefined || by.people || filter.hasUser || filter.committed || hasRoutine || !sql.isKinds.key) return null
  const stored = (one: FilterSql) => withSignificances(one, statements.dialect, filter, 'stored')
  const { change, isKinds } = filterSql(statements, cluster.id, others, labels)
  if (!isKinds.change) return null
  const { user, managers } = authorFilterSql(statements, by)
  const ofManagers = stored({
    ...sql,
    change: { ...change, sql: `${change.sql} AND ${managers('coalesce(c.manager_id, 0)')}` },
    kinds: `${sql.kinds} AND ${managers('s.manager_id')}`,
    isKinds: { key: true, change: true },
  })
  return [
    { part: ofManagers, sign: 1 },
    { part: withUser(ofManagers, 'true'), sign: -1 },
    ...(user === 'false' ? [] : [{ part: withUser(stored(sql), user), sign: 1 }]),
  ]
}

/** Edits, routine work and the changes of users are found through different indexes. */
function disjointParts({ statements, labels }: ReadParts, cluster: ClusterRef, filter: ChangeFilter, sql: FilterSql) {
  const { routine, significances = [] } = filter
  const ofAuthors = (by: ChangeFilter['by'] & object) => [
    filterSql(statements, cluster.id, { ...filter, by, hasUser: true }, labels),
    withMark(sql, 'by-other-account'),
  ]
  const routineWork = !routine || significances.length === 0 ? [] : routine === 'all' ? [sql] : ofAuthors(routine)
  const overlapping = [
    withSignificances(sql, statements.dialect, filter, 'stored'),
    ...routineWork.map((one) => withSignificances(one, statements.dialect, filter, 'routine')),
  ].filter(({ impossible }) => !impossible)
  return overlapping.flatMap((part, at) => {
    const earlier = overlapping.slice(0, at).map(({ change }) => change)
    const change = {
      sql: [part.change.sql, ...earlier.map((one) => `AND NOT coalesce(true ${one.sql}, false)`)].join(' '),
      values: [part.change, ...earlier].flatMap(({ values }) => values),
    }
    return indexedParts({ ...part, change })
  })
}

function columnsOf({ stepMs, includesEnd, by = [] }: CountSteps, change: string, key: string, changes: string) {
  const label = (field: (typeof by)[number], table: string) =>
    int(by.includes(field) ? `coalesce(${table}.${field}_id, 0)` : '0')
  return {
    atMs: int(`(${change}.at_ms + ${includesEnd ? stepMs - 1 : 0}) / ${stepMs} * ${stepMs}`),
    op: code(opCodes)(`${change}.op`),
    significance: code(significanceCodes)(`${change}.significance`),
    resource: label('resource', key),
    namespace: label('namespace', key),
    manager: label('manager', change),
    changes: int(changes),
  }
}
type Group = RowOf<ReturnType<typeof columnsOf>>
const grouped = 'GROUP BY 1, 2, 3, 4, 5, 6'

function* groupsOf(
  statements: Statements,
  epochId: number,
  range: Revisions,
  sql: FilterSql,
  keyIds: readonly number[] | null,
  steps: CountSteps,
): Generator<Group[]> {
  const scanned = statements
    .select(columnsOf(steps, 'c', 'k', 'count(*)'))
    .from(`${matchesInWindow(statements.dialect, sql, keyIds)} ${grouped}`)
  const scan = (part: Revisions) =>
    scanWindows(statements, epochId, part, { ...sql, order: 'asc', keyIds }, ({ from, to }) =>
      scanned.all(epochId, from, to, ...sql.change.values, ...sql.key.values),
    )
  if (!sql.isKinds.key || !sql.isKinds.change || steps.stepMs % minuteMs !== 0) return yield* scan(range)
  const summed = statements
    .select(columnsOf(steps, 's', 's', 'CAST(sum(changes) AS BIGINT)'))
    .from(`change_count AS s WHERE epoch_id = ? AND through >= ? AND through <= ? ${sql.kinds} ${grouped}`)
  const nextBlock = statements.select({ through: int64, first: int64('min(first_revision)') }).from(`change_count
    WHERE epoch_id = ? AND through = (SELECT min(through) FROM change_count WHERE epoch_id = ? AND through >= ?) GROUP BY through`)
  for (let { from, to } = range; from <= to;) {
    const block = nextBlock.get(epochId, epochId, from)
    // A block that reaches beyond the range is scanned.
    const isInside = block !== undefined && block.first >= from && block.through <= to
    const through = isInside
      ? maxBigInt(block.through, countedThrough(statements, epochId, minBigInt(to, from + revisionsPerSum)))
      : minBigInt(block?.through ?? to, to)
    const sums = isInside ? summed.all(epochId, from, through) : null
    // A late change can have removed the blocks meanwhile.
    yield* sums && countedThrough(statements, epochId, through) === through ? [sums] : scan({ from, to: through })
    from = through + 1n
  }
}
