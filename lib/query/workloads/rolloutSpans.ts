import type { RolloutCause, RolloutOutcome } from '../../contract'
import { median } from '../../core/median'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { type RolloutRow, usualRollouts } from '../../store/interfaces/workloads'

/** Reconstructs rollouts as of a revision. A rollout that ended later is still in progress. */

/** Excludes Job runs, and the baseline templates that existed when recording began. */
export function rolloutsAsOf(rows: readonly RolloutRow[], revision: bigint): RolloutRow[] {
  return rows.filter((row) => isRollout(row) && row.fromRevision <= revision).map((row) => asOf(row, revision))
}

/** Edits that replace no Pod, such as a pause, are not rollouts. Older databases list them with the cause `other`. */
function isRollout({ cause, template }: RolloutRow): boolean {
  return cause !== 'baseline' && cause !== 'run' && !(cause === 'other' && template !== null)
}

/** Scaling is measured separately, because its duration is not comparable to replacing every Pod. */
export function isScaling({ cause }: RolloutRow): boolean {
  return cause === 'scale'
}

function asOf(row: RolloutRow, revision: bigint): RolloutRow {
  const failures = row.failures.filter((failure) => failure.revision <= revision)
  if (row.endedRevision === null || row.endedRevision <= revision) return { ...row, failures }
  return { ...row, failures, outcome: 'in-progress', endedRevision: null, endedMs: null, convergedMs: null }
}

/** Returns the durations of the rollouts that had converged by the revision, excluding scaling. */
export function convergedBy(rows: readonly RolloutRow[], revision: bigint): number[] {
  return timesOf(
    rows.filter((row) => !isScaling(row)),
    revision,
  )
}

/** Like `convergedBy`, but does not exclude scaling. */
export function timesOf(rows: readonly RolloutRow[], revision: bigint): number[] {
  return rows.flatMap((row) =>
    row.convergedMs !== null && row.endedRevision !== null && row.endedRevision <= revision ? [row.convergedMs] : [],
  )
}

export interface RolloutSpan {
  readonly generation: string
  readonly fromRevision: string
  readonly startedAt: string
  readonly endedRevision: string | null
  readonly endedAt: string | null
  readonly convergedMs: number | null
  readonly outcome: RolloutOutcome
  readonly cause: RolloutCause
}

export function spanOfRollout(row: RolloutRow): RolloutSpan {
  return {
    generation: String(Math.max(0, row.generation)),
    fromRevision: String(row.fromRevision),
    startedAt: timeOf(row.startedMs),
    endedRevision: row.endedRevision === null ? null : String(row.endedRevision),
    endedAt: timeOrNull(row.endedMs),
    convergedMs: row.convergedMs,
    outcome: row.outcome,
    // This only narrows the type. `isRollout` has already removed the rows with these causes.
    cause: row.cause === 'baseline' || row.cause === 'run' ? 'other' : row.cause,
  }
}

export function usualDuration(convergedMs: readonly number[]): number | null {
  return median(convergedMs.slice(-usualRollouts))
}

/** Returns the nearest-rank quantile, or null if there are no values. */
function quantileOf(values: readonly number[], q: number): number | null {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)] ?? null
}

export function percentilesOf(values: readonly number[]) {
  return {
    count: values.length,
    p50Ms: median(values),
    p90Ms: quantileOf(values, 0.9),
    p99Ms: quantileOf(values, 0.99),
  }
}
