import { OP_DELETE } from '../../codes'
import { beforeAll, type ChainPosition } from '../chain/chainRows'
import { bigOf, numberOf, numberOrNull, type Row, type Statements } from '../engine/statements'
import { classCodeOf, eventsLabel } from './horizons'
import type { LinkRun } from './linkRuns'
import { positionAt } from './linkRuns'

/** Which changes of a run may go. Reads only; the transaction that removes them looks again where it matters. */
export interface ToRemove {
  readonly revision: bigint
  readonly ordinal: number
  readonly keyId: number
}

const columns = `c.revision, c.ordinal, c.key_id, c.op, c.significance, k.resource_id`

/**
 * A change may go when it and the key's next change lie at or below its class's horizon: at the horizon and after it,
 * everything that was in force is still there. Of a deleted key the last change goes when nothing else is left of it.
 * `horizons`: by class code; null where the class is kept.
 */
export function chooseRemoved(statements: Statements, run: LinkRun, horizons: readonly (bigint | null)[]): ToRemove[] {
  const events = eventsLabel(statements)
  const rows = rowsOf(statements, run)
  const byKey = new Map<number, Row[]>()
  for (const row of rows) {
    const keyId = numberOf(row[2])
    const known = byKey.get(keyId)
    if (known === undefined) byKey.set(keyId, [row])
    else known.push(row)
  }
  /** Null where the row is kept, whatever follows it. */
  const horizonOf = (row: Row) => {
    const horizon = horizons[classCodeOf(numberOf(row[4]), numberOrNull(row[5] ?? null) === events)] ?? null
    return horizon !== null && bigOf(row[0]) <= horizon ? horizon : null
  }
  const keys = [...byKey].filter(([, own]) => own.some((row) => horizonOf(row) !== null))
  const select = statements.big(aroundSql)
  const around = statements.each(keys, ([keyId, own]) => {
    const [first, last] = [own[0]?.[0], own.at(-1)?.[0]]
    return [select, ...[last, first, first].flatMap((revision) => [keyId, run.epochId, revision])]
  })
  return keys.flatMap(([keyId, own], at) => removable(keyId, own, around[at] ?? [], horizonOf))
}

const neighbour = 'SELECT revision FROM change INDEXED BY change_key WHERE key_id = ? AND epoch_id = ?'
/** Of a key: its kept changes behind and before those of the run, beside each stretch that was removed since the first. */
const aroundSql = `SELECT (${neighbour} AND revision > ? ORDER BY revision LIMIT 1),
    (${neighbour} AND revision < ? ORDER BY revision DESC LIMIT 1), r.before_revision, r.first_revision
  FROM (SELECT 1) AS one LEFT JOIN removed AS r ON r.key_id = ? AND r.epoch_id = ? AND r.before_revision > ?`

function removable(
  keyId: number,
  rows: readonly Row[],
  around: readonly Row[],
  horizonOf: (row: Row) => bigint | null,
): ToRemove[] {
  const [behind = null, before] = around[0] ?? []
  const firstRemoved = new Map(around.map((row) => [row[2], row[3]]))
  const chosen: ToRemove[] = []
  for (const [at, row] of rows.entries()) {
    const horizon = horizonOf(row)
    if (horizon === null) continue
    const kept = rows[at + 1]?.[0] ?? behind
    // The change that followed it may have been removed since.
    const goes =
      kept !== null
        ? bigOf(firstRemoved.get(kept) ?? kept) <= horizon
        : numberOf(row[3]) === OP_DELETE && chosen.length === at && before === null
    if (goes) chosen.push({ revision: bigOf(row[0]), ordinal: numberOf(row[1]), keyId })
  }
  return chosen
}

function rowsOf(statements: Statements, run: LinkRun): Row[] {
  const from: ChainPosition = run.after === beforeAll ? beforeAll : run.after
  const to = positionAt(run.through.revision, run.through.ordinal)
  return statements
    .big(
      `SELECT ${columns} FROM change AS c CROSS JOIN key AS k ON k.id = c.key_id
       WHERE c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?) AND (c.revision, c.ordinal) <= (?, ?)
         AND NOT EXISTS (SELECT 1 FROM late_change AS l
                         WHERE l.epoch_id = c.epoch_id AND l.revision = c.revision AND l.ordinal = c.ordinal)
       ORDER BY c.revision, c.ordinal`,
    )
    .all(run.epochId, from.revision, from.ordinal, to.revision, to.ordinal)
}
