import { AppError, badRequest } from '../../core/errors'
import { minBigInt } from '../../core/int64'
import type { KeyBounds } from '../../core/text/keyBytes'
import { parseInstant, timeOrNull } from '../../core/time/instant'
import { formatUtc } from '../../format/units'
import type { ClusterRow, EpochRow } from '../../store/store'
import { type CoveredStateRange, stateCoverage, withGapsOf } from './coverage'
import { outOfScope } from './recordedScope'
import { snapshotOf } from './recordedSnapshot'
import type { Scope } from './scope'
import { type Uncertainty, uncertaintyAt } from './uncertainty'

/** A resolved point in history: the state after this revision of this epoch. */
export interface ResolvedPoint {
  readonly epoch: number
  readonly revision: bigint
  /** The error to throw if the caller needs all keys but this point is not fully recorded. Otherwise null. */
  readonly uncovered: AppError | null
  /** For a time, the revisions that can lie on either side of it. `revision` is then right only for the other keys. */
  readonly uncertain?: Uncertainty | undefined
}

export interface PointOptions {
  readonly parameter?: string
  readonly epoch?: number | undefined
  /** The requested keys. Gaps that affect only other keys are ignored. Defaults to all keys. */
  readonly range?: KeyBounds | undefined
  /** The states of workloads have exact times, also where their changes have expired. */
  readonly of?: 'workloads'
}

const isRevision = (at: string) => /^\d{1,19}$/.test(at)

/** A time up to this far in the future counts as now, because a browser's clock can be ahead. */
const clockSlackMs = 5_000

/**
 * Resolves `at`, which is a revision, `now` or a time. A revision refers to `epoch`, by default the newest. Rejects
 * with BAD_REQUEST for invalid input. For a point that is not recorded, sets `uncovered`, or rejects with NOT_COVERED
 * if there is no revision to return.
 */
export async function resolvePoint(
  scope: Scope,
  cluster: ClusterRow,
  at: string,
  options: PointOptions = {},
): Promise<ResolvedPoint> {
  const point = await locate(scope, cluster, at, options)
  const outside = options.range && outOfScope(scope, cluster, point.epoch, options.range)
  if (outside) throw outside
  return point
}

async function locate(scope: Scope, cluster: ClusterRow, at: string, options: PointOptions): Promise<ResolvedPoint> {
  const parameter = options.parameter ?? 'at'
  const row = options.range === undefined ? cluster : withGapsOf(cluster, options.range)
  const epoch = epochOf(row, options.epoch)
  if (isRevision(at)) {
    const revision = BigInt(at)
    return pointAtRevision(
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
  const atMs = parseInstant(at, scope.nowMs, parameter)
  const point = await pointAtTime(scope, row, atMs, options)
  return { ...point, uncertain: await uncertaintyAt(scope, row, point, atMs) }
}

/** Like `resolvePoint`, but rejects with NOT_COVERED unless the complete state is known. */
export async function resolveCoveredPoint(...input: Parameters<typeof resolvePoint>): Promise<ResolvedPoint> {
  const point = await resolvePoint(...input)
  if (point.uncovered) throw point.uncovered
  return point
}

function epochOf(row: ClusterRow, wanted: number | undefined): EpochRow {
  const found = wanted === undefined ? row.epochs.at(-1) : row.epochs.find((e) => e.epoch === wanted)
  if (!found) throw badRequest('epoch', `This cluster has no epoch ${wanted}.`)
  return found
}

/**
 * Finds the epoch that contains a revision. A change of scope or a return to a cluster starts a new epoch, but revision
 * numbers continue. A revision from before that therefore belongs to an earlier epoch than `epoch`.
 */
function epochWith(row: ClusterRow, epoch: EpochRow, revision: bigint): EpochRow {
  const previous = row.epochs.find((one) => one.epoch === epoch.continues)
  if (previous === undefined || revision > previous.storedRevision) return epoch
  const isEarlier = row.gaps.some(
    (gap) => gap.epoch === epoch.epoch && gap.fromRevision <= 1n && revision < gap.toRevision,
  )
  return isEarlier ? epochWith(row, previous, revision) : epoch
}

function pointAtRevision(
  scope: Scope,
  row: ClusterRow,
  epoch: EpochRow,
  revision: bigint,
  parameter: string,
): ResolvedPoint {
  const ranges = stateCoverage(row, snapshotOf(row, scope.nowMs)).filter((s) => s.epoch === epoch.epoch)
  const covered = ranges.some((s) => s.fromRevision <= revision && revision <= s.toRevision)
  if (covered) return { epoch: epoch.epoch, revision, uncovered: null }
  const nearest = closest(ranges, (s) =>
    revision < s.fromRevision ? Number(s.fromRevision - revision) : Number(revision - s.toRevision),
  )
  const uncovered = notCovered(uncoveredReason(row, epoch, revision), parameter, nearest)
  return { epoch: epoch.epoch, revision, uncovered }
}

function uncoveredReason(row: ClusterRow, epoch: EpochRow, revision: bigint): string {
  const gap = row.gaps.find((g) => g.epoch === epoch.epoch && g.fromRevision <= revision && revision <= g.toRevision)
  if (gap)
    return `Revision ${revision} is in a gap in the recorded history (revisions ${gap.fromRevision} to ${gap.toRevision}): ${gap.reason}`
  return revision > epoch.storedRevision
    ? `Revision ${revision} is after the latest recorded revision, ${epoch.storedRevision}.`
    : `Revision ${revision} is before the start of the recorded history.`
}

async function pointAtTime(scope: Scope, row: ClusterRow, atMs: number, options: PointOptions): Promise<ResolvedPoint> {
  const { parameter = 'at', of } = options
  const ranges = stateCoverage(row, snapshotOf(row, scope.nowMs))
  const newest = ranges.at(-1)
  const within = ranges.findLast(
    (s) =>
      s.fromMs !== null && s.toMs !== null && s.fromMs <= atMs && atMs <= s.toMs + (s === newest ? clockSlackMs : 0),
  )
  if (within) {
    const found = await scope.reader.revisionAt(row, within.epoch, atMs, of)
    // Clamp to the covered range. An earlier revision would lie in the gap before it, where the state is unknown.
    const revision = found === null || found < within.fromRevision ? within.fromRevision : found
    return { epoch: within.epoch, revision: minBigInt(revision, within.toRevision), uncovered: null }
  }
  const nearest = closest(ranges, (s) =>
    s.fromMs !== null && atMs < s.fromMs ? s.fromMs - atMs : atMs - (s.toMs ?? s.fromMs ?? 0),
  )
  const cause =
    atMs > scope.nowMs ? 'That time is in the future.' : 'The cluster was empty or not being recorded at that time.'
  const uncovered = notCovered(
    `The recorded history does not cover ${formatUtc(Math.min(atMs, 8.64e15))}. ${cause}`,
    parameter,
    nearest,
  )
  const epoch = row.epochs.findLast((e) => e.startedMs <= atMs) ?? row.epochs[0]
  const revision = epoch ? await scope.reader.revisionAt(row, epoch.epoch, atMs, of) : null
  if (!epoch || revision === null) throw uncovered
  return { epoch: epoch.epoch, revision, uncovered }
}

function closest(
  ranges: readonly CoveredStateRange[],
  distance: (s: CoveredStateRange) => number,
): CoveredStateRange | null {
  const ranked = ranges.map((s) => ({ s, away: distance(s) })).sort((a, b) => a.away - b.away)
  return ranked[0]?.s ?? null
}

function notCovered(message: string, parameter: string, nearest: CoveredStateRange | null): AppError {
  return new AppError('NOT_COVERED', message, {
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
