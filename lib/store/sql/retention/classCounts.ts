import { minBigInt } from '@/lib/core/int64'
import {
  CLASS_EVENTS,
  classCodes,
  classOfSignificance,
  codeOf,
  FIRST_INSIGNIFICANT,
  NAMED_HEARTBEAT,
} from '../../codes'
import { int, int64, type RowOf } from '../engine/columns'
import type { Statements } from '../engine/statements'

/**
 * Counts the changes of each retention class. The table `census` has the counts up to the revision `through`, without
 * the late changes that were stored after the hash chain link `lateSeq`.
 */

const changesPerStep = 5_000

/** The class of the change `c`, without regard to its author. Binds the label of Events. */
const classSql = `CASE WHEN c.significance >= ${FIRST_INSIGNIFICANT}
    AND (SELECT resource_id FROM key WHERE id = c.key_id) = ? THEN ${CLASS_EVENTS}
  WHEN c.kind >= ${NAMED_HEARTBEAT} THEN ${codeOf(classCodes, 'heartbeats')}
  ${classOfSignificance.map((code, at) => `WHEN c.significance = ${at} THEN ${code}`).join(' ')} END`

/** No change of the class precedes `firstRevision`. */
const countColumns = { class: int, changes: int, firstRevision: int64.orNull }
export type ClassCount = RowOf<typeof countColumns>
export const noCounts = classCodes.map((_, code): ClassCount => ({ class: code, changes: 0, firstRevision: null }))

/** A FROM clause of changes `c` that ends in a condition, and the values that it binds. */
export type SomeChanges = readonly [sql: string, ...values: unknown[]]

export function createClassCounts(statements: Statements, epochId: number, events: number) {
  const { lookupJoin, inIntegers } = statements.dialect
  const ofEpoch = 'change AS c WHERE c.epoch_id = ?'
  const countsOf = ([sql, ...values]: SomeChanges) =>
    statements
      .select({ class: int(`${classSql} AS class`), changes: int('count(*)'), firstRevision: int64('min(c.revision)') })
      .from(`${sql} GROUP BY class`)
      .all(events, ...values)

  function stored() {
    const rows = statements
      .select({ count: countColumns, through: int64, lateSeq: int })
      .from('census WHERE epoch_id = ? ORDER BY class')
      .all(epochId)
    const { through = -1n, lateSeq = Number.MAX_SAFE_INTEGER } = rows[0] ?? {}
    const change = lookupJoin(
      'change',
      'c',
      'c.epoch_id = l.epoch_id AND c.revision = l.revision AND c.ordinal = l.ordinal',
    )
    const sql = `late_change AS l ${change} WHERE l.epoch_id = ? AND l.seq > ? AND l.revision + 0 <= ?`
    const late: SomeChanges = [sql, epochId, lateSeq, through]
    return { counts: rows.length === 0 ? noCounts : rows.map(({ count }) => count), through, late }
  }

  return {
    stored,
    /** The next few thousand changes in (after, limit], as whole revisions. */
    step(after: bigint, limit: bigint): { changes: SomeChanges; through: bigint } {
      const sql = `${ofEpoch} AND c.revision > ? AND c.revision <= ?`
      const end = statements
        .select(int64('c.revision'))
        .from(`${sql} ORDER BY c.revision LIMIT 1 OFFSET ${changesPerStep}`)
      const through = end.get(epochId, after, limit) ?? limit
      return { changes: [sql, epochId, after, through], through }
    },
    add(counts: readonly ClassCount[], changes: SomeChanges): ClassCount[] {
      const found = countsOf(changes)
      return counts.map((count) => {
        const more = found.find((one) => one.class === count.class)
        if (more === undefined) return count
        const firstRevision = minBigInt(count.firstRevision ?? more.firstRevision, more.firstRevision)
        return {
          ...count,
          changes: count.changes + more.changes,
          firstRevision: count.changes > 0 ? firstRevision : more.firstRevision,
        }
      })
    },
    oldest: (count: ClassCount) =>
      count.changes <= 0
        ? undefined
        : statements
            .select({ revision: int64, atMs: int })
            .from(`${ofEpoch} AND c.revision >= ? AND ${classSql} = ? ORDER BY c.revision LIMIT 1`)
            .get(epochId, count.firstRevision, events, count.class),
    /** Keeps the stored counts exact while `remove` deletes changes of these revisions, which are a JSON array. */
    removing<T>(revisions: string, remove: () => T): T {
      const adjust = statements.run(`UPDATE census SET changes = changes + ? * (SELECT count(*) FROM ${ofEpoch}
          AND c.revision ${inIntegers} AND c.revision + 0 <= census.through AND ${classSql} = census.class)
        WHERE epoch_id = ?`)
      adjust.run(-1, epochId, revisions, events, epochId)
      const result = remove()
      adjust.run(1, epochId, revisions, events, epochId)
      return result
    },
  }
}
