import { ScopeError } from '../../core/errors'
import { minBigInt } from '../../core/int64'
import { earlierScope } from '../../core/recordingScope'
import type { ClusterRow, EpochRow } from '../../store/store'
import { type StateStretch, stateCoverage, withGapsOf } from './coverage'
import { parseInstant, timeOrNull } from './instant'
import type { KeyRange } from './keyBytes'
import { outOfScope } from './recordedScope'
import { snapshotOf } from './recordedSnapshot'
import type { Scope } from './scope'

/** A resolved point in history: the state after this revision of this epoch. */
export interface Moment {
  readonly epoch: number
  readonly revision: bigint
  /** Set if the complete state at this point is unknown. The state of a single key may still be known. */
  readonly uncovered: ScopeError | null
}

export interface MomentOptions {
  readonly parameter?: string
  readonly epoch?: number | undefined
  /** The requested keys. Gaps that affect only other keys are ignored. Defaults to all keys. */
  readonly range?: KeyRange | undefined
}

/** A time up to this far in the future counts as now, because a browser's clock can be ahead. */
const clockSlackMs = 5_000

/**
 * Resolves `at`, which is a revision, `now` or a time. A revision refers to `epoch`, by default the newest. Rejects
 * with BAD_REQUEST for invalid input. For a point that is not recorded, sets `uncovered`, or rejects with NOT_COVERED
 * if there is no revision to return.
 */
export async function findMoment(
  scope: Scope,
  cluster: ClusterRow,
  at: string,
  options: MomentOptions = {},
): Promise<Moment> {
  const moment = await locate(scope, cluster, at, options)
  const outside = options.range && outOfScope(scope, cluster, moment.epoch, options.range)
  if (outside) throw outside
  return moment
}

async function locate(scope: Scope, cluster: ClusterRow, at: string, options: MomentOptions): Promise<Moment> {
  const parameter = options.parameter ?? 'at'
  const row = options.range === undefined ? cluster : withGapsOf(cluster, options.range)
  const epoch = epochOf(row, options.epoch)
  if (/^\d{1,19}$/.test(at)) {
    const revision = BigInt(at)
    return momentOfRevision(
      scope,
      row,
      options.epoch === undefined ? epochWith(row, epoch, revision) : epoch,
      revision,
      parameter,
    )
  }
  if (at === 'now') {
    if (epoch.storedRevision < 1n)
      throw notCovered('No history has been recorded for this cluster yet.', parameter, null)
    return { epoch: epoch.epoch, revision: epoch.storedRevision, uncovered: null }
  }
  return momentOfTime(scope, row, parseInstant(at, scope.nowMs, parameter), parameter)
}

/** Like `resolvePoint`, but rejects with NOT_COVERED unless the complete state is known. */
export async function coveredMoment(...input: Parameters<typeof findMoment>): Promise<Moment> {
  const moment = await findMoment(...input)
  if (moment.uncovered) throw moment.uncovered
  return moment
}

function epochOf(row: ClusterRow, wanted: number | undefined): EpochRow {
  const found = wanted === undefined ? row.epochs.at(-1) : row.epochs.find((e) => e.epoch === wanted)
  if (!found) throw new ScopeError('BAD_REQUEST', `This cluster has no epoch ${wanted}.`, { subject: 'epoch' })
  return found
}

/** A change of scope starts an epoch but keeps the revision numbers, so an earlier revision is not ambiguous. */
function epochWith(row: ClusterRow, epoch: EpochRow, revision: bigint): EpochRow {
  const isEarlier = row.gaps.some(
    (gap) => gap.epoch === epoch.epoch && gap.reason === earlierScope && revision < gap.toRevision,
  )
  const previous = row.epochs[row.epochs.indexOf(epoch) - 1]
  return isEarlier && previous !== undefined ? epochWith(row, previous, revision) : epoch
}

function momentOfRevision(scope: Scope, row: ClusterRow, epoch: EpochRow, revision: bigint, parameter: string): Moment {
  const stretches = stateCoverage(row, snapshotOf(row, scope.nowMs)).filter((s) => s.epoch === epoch.epoch)
  const covered = stretches.some((s) => s.fromRevision <= revision && revision <= s.toRevision)
  if (covered) return { epoch: epoch.epoch, revision, uncovered: null }
  const nearest = closest(stretches, (s) =>
    revision < s.fromRevision ? Number(s.fromRevision - revision) : Number(revision - s.toRevision),
  )
  return { epoch: epoch.epoch, revision, uncovered: notCovered(whyNot(row, epoch, revision), parameter, nearest) }
}

function whyNot(row: ClusterRow, epoch: EpochRow, revision: bigint): string {
  const gap = row.gaps.find((g) => g.epoch === epoch.epoch && g.fromRevision <= revision && revision <= g.toRevision)
  if (gap)
    return `Revision ${revision} is in a gap in the recorded history (revisions ${gap.fromRevision} to ${gap.toRevision}): ${gap.reason}`
  return revision > epoch.storedRevision
    ? `Revision ${revision} is after the latest recorded revision, ${epoch.storedRevision}.`
    : `Revision ${revision} is before the start of the recorded history.`
}

async function momentOfTime(scope: Scope, row: ClusterRow, atMs: number, parameter: string): Promise<Moment> {
  const stretches = stateCoverage(row, snapshotOf(row, scope.nowMs))
  const newest = stretches.at(-1)
  const within = stretches.findLast(
    (s) =>
      s.fromMs !== null && s.toMs !== null && s.fromMs <= atMs && atMs <= s.toMs + (s === newest ? clockSlackMs : 0),
  )
  if (within) {
    const found = await scope.reader.revisionAt(row, within.epoch, atMs)
    // The keyspace was read at the end of the gap before any later change was seen, so clamp to the range's start.
    const revision = found === null || found < within.fromRevision ? within.fromRevision : found
    return { epoch: within.epoch, revision: minBigInt(revision, within.toRevision), uncovered: null }
  }
  const nearest = closest(stretches, (s) =>
    s.fromMs !== null && atMs < s.fromMs ? s.fromMs - atMs : atMs - (s.toMs ?? s.fromMs ?? 0),
  )
  const uncovered = notCovered(
    `The recorded history does not cover ${timeOrNull(Math.min(atMs, 8.64e15))}. The cluster was empty or not being recorded at that time.`,
    parameter,
    nearest,
  )
  const epoch = row.epochs.findLast((e) => e.startedMs <= atMs) ?? row.epochs[0]
  const revision = epoch ? await scope.reader.revisionAt(row, epoch.epoch, atMs) : null
  if (!epoch || revision === null) throw uncovered
  return { epoch: epoch.epoch, revision, uncovered }
}

function closest(stretches: readonly StateStretch[], distance: (s: StateStretch) => number): StateStretch | null {
  const ranked = stretches.map((s) => ({ s, away: distance(s) })).sort((a, b) => a.away - b.away)
  return ranked[0]?.s ?? null
}

function notCovered(message: string, parameter: string, nearest: StateStretch | null): ScopeError {
  return new ScopeError('NOT_COVERED', message, {
    subject: parameter,
    detail: {
      nearest: nearest && {
        epoch: nearest.epoch,
        fromRevision: String(nearest.fromRevision),
        toRevision: String(nearest.toRevision),
        from: timeOrNull(nearest.fromMs),
        to: timeOrNull(nearest.toMs),
      },
    },
  })
}
