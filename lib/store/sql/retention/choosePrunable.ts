import { classCodes, codeOf, NAMED_HEARTBEAT, OP_DELETE } from '../../codes'
import { int, int64, ofTable, type RowOf } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { classCodeOf, eventsLabel } from './horizons'
import { type LinkRun, positionAt } from './linkRuns'
import { confirmedHeartbeats } from './namedHeartbeats'

/** A change that can be pruned. It is chosen outside the deleting transaction, so `pruneRun` repeats some checks. */
export interface PrunableChange {
  readonly revision: bigint
  readonly ordinal: number
  readonly keyId: number
}

const columns = {
  ...ofTable('c', { revision: int64, ordinal: int, keyId: int, op: int, significance: int, kind: int }),
  resourceId: int.orNull('k.resource_id'),
}
type Candidate = RowOf<typeof columns>

/**
 * Chooses the changes to prune. A horizon is the revision up to which a class of changes is pruned. `horizons` has one
 * per class code, or null. A change is pruned only if the key's next change is also at or below the horizon, so the
 * state from the horizon on stays complete. A key's final delete is pruned once no other change of the key remains.
 */
export function choosePrunable(
  statements: Statements,
  run: LinkRun,
  horizons: readonly (bigint | null)[],
  automation: readonly string[] = [],
): PrunableChange[] {
  const events = eventsLabel(statements)
  const rows = rowsOf(statements, run)
  const byKey = new Map<number, Candidate[]>(rows.map(({ keyId }) => [keyId, []]))
  for (const row of rows) byKey.get(row.keyId)?.push(row)
  const isNamed = ({ kind }: Candidate) => kind >= NAMED_HEARTBEAT
  const confirmed = rows.some(isNamed) ? confirmedHeartbeats(statements, run, automation) : null
  const classOf = (row: Candidate) =>
    isNamed(row)
      ? codeOf(classCodes, confirmed?.has(row.revision) ? 'heartbeats' : 'configuration')
      : classCodeOf(row.significance, row.resourceId === events)
  /** The horizon of the row's class, or null if the row must be retained regardless of later changes. */
  const horizonOf = (row: Candidate) => {
    const horizon = horizons[classOf(row)] ?? null
    return horizon !== null && row.revision <= horizon ? horizon : null
  }
  const keys = [...byKey].filter(([, own]) => own.some((row) => horizonOf(row) !== null))
  const neighbour = `SELECT revision FROM change ${statements.dialect.indexedBy('change_key')} WHERE key_id = ? AND epoch_id = ?`
  const select = statements
    .select({
      next: int64.orNull(`(${neighbour} AND revision > ? ORDER BY revision LIMIT 1)`),
      previous: int64.orNull(`(${neighbour} AND revision < ? ORDER BY revision DESC LIMIT 1)`),
      ...ofTable('r', { beforeRevision: int64.orNull, firstRevision: int64.orNull }),
    })
    .from('(SELECT 1) AS one LEFT JOIN removed AS r ON r.key_id = ? AND r.epoch_id = ? AND r.before_revision > ?')
  const around = statements.each(keys, ([keyId, own]) => {
    const [first, last] = [own[0]?.revision, own.at(-1)?.revision]
    return [select, ...[last, first, first].flatMap((revision) => [keyId, run.epochId, revision])]
  })
  return keys.flatMap(([keyId, own], at) => removable(keyId, own, around[at] ?? [], horizonOf))
}

/**
 * `previous` and `next` are the key's stored revisions just outside the run. The other two fields describe an already
 * pruned range of the key. The query returns one row per range that ends after the key's first change in the run.
 */
type Around = Record<'next' | 'previous' | 'beforeRevision' | 'firstRevision', bigint | null>

function removable(
  keyId: number,
  rows: readonly Candidate[],
  around: readonly Around[],
  horizonOf: (row: Candidate) => bigint | null,
): PrunableChange[] {
  const { next = null, previous } = around[0] ?? {}
  const firstRemoved = new Map(around.map((row) => [row.beforeRevision, row.firstRevision]))
  const chosen: PrunableChange[] = []
  for (const [at, row] of rows.entries()) {
    const horizon = horizonOf(row)
    if (horizon === null) continue
    const kept = rows[at + 1]?.revision ?? next
    // If the key's next change was already pruned, the start of that pruned range counts as the next change.
    const isPrunable =
      kept !== null
        ? (firstRemoved.get(kept) ?? kept) <= horizon
        : row.op === OP_DELETE && chosen.length === at && previous === null
    if (isPrunable) chosen.push({ revision: row.revision, ordinal: row.ordinal, keyId })
  }
  return chosen
}

function rowsOf(statements: Statements, run: LinkRun): Candidate[] {
  const from = run.after
  const to = positionAt(run.through.revision, run.through.ordinal)
  return statements
    .select(columns)
    .from(`change AS c ${statements.dialect.lookupJoin('key', 'k', 'k.id = c.key_id')}
       WHERE c.epoch_id = ? AND (c.revision, c.ordinal) > (?, ?) AND (c.revision, c.ordinal) <= (?, ?)
         AND NOT EXISTS (SELECT 1 FROM late_change AS l
                         WHERE l.epoch_id = c.epoch_id AND l.revision = c.revision AND l.ordinal = c.ordinal)
       ORDER BY c.revision, c.ordinal`)
    .all(run.epochId, from.revision, from.ordinal, to.revision, to.ordinal)
}
