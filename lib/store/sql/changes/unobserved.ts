import type { TimeSpan } from '../../../core/time/timeSpan'
import type { ChangeInput, ChangeRow, UnobservedRow } from '../../store'
import type { EpochState } from '../clusters/epochs'
import { flag, int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** The runs of revisions whose writes nobody observed, each with the interval in which they happened (ADR 0012). */

type Run = Omit<UnobservedRow, 'epoch'>

const columns = { fromRevision: int64, toRevision: int64, fromMs: int, toMs: int, isReceipt: flag('is_receipt = 1') }
/** A timestamp of Kubernetes is this exact. Runs that begin closer together are joined, which limits their number. */
const resolutionMs = 1_000

function saveRun(statements: Statements, epochId: number, run: Run): void {
  statements
    .run(
      `INSERT INTO unobserved (epoch_id, from_revision, to_revision, from_ms, to_ms, is_receipt) VALUES (?, ?, ?, ?, ?, ?)
       ON CONFLICT (epoch_id, from_revision)
       DO UPDATE SET to_revision = excluded.to_revision, to_ms = excluded.to_ms, is_receipt = excluded.is_receipt`,
    )
    .run(epochId, run.fromRevision, run.toRevision, Math.floor(run.fromMs), Math.ceil(run.toMs), Number(run.isReceipt))
}

/** A late change within a run has that run's interval. */
export function saveLateRun(statements: Statements, epochId: number, run: Run): void {
  const before = statements
    .select(int64('to_revision'))
    .from('unobserved WHERE epoch_id = ? AND from_revision <= ? ORDER BY from_revision DESC LIMIT 1')
    .get(epochId, run.fromRevision)
  if (before === undefined || before < run.fromRevision) saveRun(statements, epochId, run)
}

type Timed = Pick<ChangeInput, 'revision' | 'atMs' | 'atSource' | 'writtenBetween'>

/** Call it in the transaction that appends the changes, with the epoch's state before them. */
export function recordUnobserved(statements: Statements, epoch: EpochState, changes: readonly Timed[]): void {
  if (changes.every(({ atSource }) => atSource === 'observed')) return
  const newest = statements
    .select(columns)
    .from('unobserved WHERE epoch_id = ? ORDER BY from_revision DESC LIMIT 1')
    .get(epoch.id)
  // The newest stored time is no evidence if it is an estimate itself.
  let open = newest !== undefined && newest.toMs >= (epoch.lastMs ?? 0) ? newest : undefined
  const knownMs = open?.fromMs ?? epoch.lastMs ?? changes[0]?.atMs ?? 0
  const changed = new Map<bigint, Run>()
  for (const { revision, atMs, writtenBetween } of changes) {
    if (writtenBetween !== undefined) {
      const { toMs } = writtenBetween
      const fromMs = Math.min(toMs, Math.max(writtenBetween.fromMs, writtenBetween.isPolled ? 0 : knownMs))
      const end = { toRevision: revision, toMs, isReceipt: atMs >= toMs }
      open =
        open !== undefined && fromMs - open.fromMs < resolutionMs
          ? { ...open, ...end }
          : { fromRevision: revision, fromMs, ...end }
    } else if (
      open !== undefined &&
      atMs > (epoch.lastMs ?? 0) &&
      open.toMs > atMs + resolutionMs &&
      atMs > open.fromMs
    ) {
      // The end of the run was not known yet when it was stored.
      open = { ...open, toMs: atMs + resolutionMs }
    } else continue
    changed.set(open.fromRevision, open)
  }
  for (const run of changed.values()) saveRun(statements, epoch.id, run)
}

/** The runs whose interval overlaps a span, in the order of their ends. */
export const runsWithin = (statements: Statements, epochId: number, span: TimeSpan, limit: number): Run[] =>
  statements
    .select(columns)
    .from('unobserved WHERE epoch_id = ? AND to_ms >= ? AND from_ms <= ? AND to_ms > from_ms ORDER BY to_ms LIMIT ?')
    .all(epochId, Math.ceil(span.fromMs), Math.floor(span.toMs), limit)

/** The revisions that were not observed, and can have been written within a span. Null if there are none. */
export function revisionsPossiblyWithin(statements: Statements, epochId: number, { fromMs, toMs }: TimeSpan) {
  const found = statements
    .select({ from: int64.orNull('min(from_revision)'), to: int64.orNull('max(to_revision)') })
    .from('unobserved WHERE epoch_id = ? AND to_ms >= ? AND from_ms < ?')
    .get(epochId, Math.ceil(fromMs), Math.ceil(toMs))
  return found?.from == null || found.to === null ? null : { from: found.from, to: found.to }
}

/** Adds its interval to each change of one epoch that has one. */
export function withIntervals(statements: Statements, epochId: number, changes: readonly ChangeRow[]): ChangeRow[] {
  const revisions = changes.flatMap(({ atSource, revision }) => (atSource === 'bound' ? [revision] : []))
  if (revisions.length === 0) return [...changes]
  const select = statements
    .select({ revision: int64('CAST(wanted.value AS BIGINT)'), fromMs: int('u.from_ms'), toMs: int('u.to_ms') })
    .from(`${statements.dialect.jsonItems} AS wanted JOIN unobserved AS u ON u.epoch_id = ? AND u.from_revision =
      (SELECT max(from_revision) FROM unobserved WHERE epoch_id = ? AND from_revision <= CAST(wanted.value AS BIGINT))
      WHERE u.to_revision >= CAST(wanted.value AS BIGINT) AND u.to_ms > u.from_ms`)
  const found = select.all(`[${[...new Set(revisions)].join()}]`, epochId, epochId)
  const intervals = new Map(found.map(({ revision, ...interval }) => [revision, interval]))
  return changes.map((change) => {
    const writtenBetween = change.atSource === 'bound' ? intervals.get(change.revision) : undefined
    return writtenBetween === undefined ? change : { ...change, writtenBetween }
  })
}
