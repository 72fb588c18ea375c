import type { InputOf, ResponseOf } from '../../contract'
import { parseRange, timeOf } from '../../core/time/instant'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRow } from '../../store/store'
import { recordedMsWithin, writesRecordedFromMs } from '../common/coverage'
import { derivedFromMs, prunedSince } from '../common/pruned'
import { snapshotOf } from '../common/recordedSnapshot'
import { clusterOf, type Scope } from '../common/scope'
import { bucketsOf, type TimeGrid, timeGrid } from '../common/timeGrid'
import { hasEstimatedPause } from './estimatedPause'
import { withPrunedKeys } from './withPrunedKeys'

const defaultBucketCount = 120
/**
 * The database stores totals per ten seconds. Finer buckets require reading every change, which is affordable for at
 * most one minute of a busy cluster.
 */
export const activityGrainMs = 10_000
const maxFineSpanMs = 60_000
export const coarseGrainMs = 600_000

/** Whether retention has left only the totals per ten minutes at this time. */
export const isCoarseAt = ({ epochs }: ClusterRow, atMs: number) =>
  epochs.some(({ fineFromMs }) => fineFromMs !== undefined && atMs < fineFromMs)

/** A grid whose step the stored totals can fill. Keys are counted from their changes instead. */
function activityGrid(
  cluster: ClusterRow,
  range: TimeSpan,
  wanted: { step?: string | undefined; points: number; grainMs: number; by?: string; isPruned: boolean },
): TimeGrid & { readonly isWidened: boolean } {
  const gridOf = (grainMs: number) =>
    timeGrid(range, wanted.step, { points: wanted.points, minStepMs: grainMs, grainMs })
  const fine = gridOf(wanted.grainMs)
  const isCoarse = wanted.by !== 'key' && isCoarseAt(cluster, fine.fromMs)
  const grid = isCoarse ? gridOf(coarseGrainMs) : wanted.isPruned ? gridOf(activityGrainMs) : fine
  return { ...grid, isWidened: grid.stepMs > fine.stepMs }
}

/** Widens a range that has only coarse totals to whole buckets, so that a rate divides them by the right duration. */
export function countedRange(cluster: ClusterRow, { fromMs, toMs }: TimeSpan): TimeSpan {
  if (!isCoarseAt(cluster, fromMs)) return { fromMs, toMs }
  return {
    fromMs: Math.floor(fromMs / coarseGrainMs) * coarseGrainMs,
    toMs: Math.ceil(toMs / coarseGrainMs) * coarseGrainMs,
  }
}

/**
 * Returns changes or value bytes per bucket for the busiest labels, and sums the remainder as `other`. A bucket without
 * changes is 0 if it was recorded and null if it was not.
 */
export async function activity(scope: Scope, input: InputOf<'activity'>): Promise<ResponseOf<'activity'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const counts = await activityOf(scope, cluster, input)
  const isEstimated = await hasEstimatedPause(scope.reader, cluster, counts, parseRange(input, scope.nowMs).fromMs)
  return { ...counts, ...(isEstimated && { hasEstimatedPause: true }) }
}

export async function activityOf(
  scope: Scope,
  cluster: ClusterRow,
  input: Omit<InputOf<'activity'>, 'cluster'>,
): Promise<ResponseOf<'activity'>> {
  const range = parseRange(input, scope.nowMs)
  const grainMs = range.toMs - range.fromMs > maxFineSpanMs ? activityGrainMs : 1_000
  const { metric, by, top, step } = input
  // Keys and the finest steps are counted from the changes, which retention removes.
  const thinned = by === 'key' || grainMs < activityGrainMs ? await prunedSince(scope, cluster, range) : []
  const isPruned = thinned.length > 0
  const { isWidened, ...grid } = activityGrid(cluster, range, {
    step,
    by,
    points: defaultBucketCount,
    grainMs,
    isPruned,
  })
  const { series: stored, labels } = await scope.reader.activity(cluster, { metric, by, top, ...grid })
  const lacksChanges = isPruned && by === 'key'
  const hasTotals = grid.stepMs % coarseGrainMs === 0 || !isCoarseAt(cluster, grid.fromMs)
  const totals =
    lacksChanges && hasTotals
      ? (await scope.reader.activity(cluster, { metric, by: 'op', top: 3, ...grid })).series
      : null
  const series = lacksChanges ? withPrunedKeys(stored, totals, grid, thinned) : stored
  const busy = new Set(series.flatMap((line) => line.points.flatMap(([t, value]) => (value ? [t] : []))))
  const unknown = uncoveredBuckets(cluster, grid, scope.nowMs)
  const countedFromMs = derivedFromMs(cluster)
  return {
    metric,
    unit: metric === 'bytes' ? 'bytes' : 'count',
    stepMs: grid.stepMs,
    total: labels,
    recordedMs: countedRecordedMs(scope, cluster, grid),
    ...(lacksChanges && { thinned }),
    ...(isWidened && { widenedToMs: countedMs(cluster, grid) }),
    ...(range.fromMs < countedFromMs && { removedBefore: timeOf(countedFromMs) }),
    series: series.map((one) => {
      const values = new Map<number, number | null>(one.points)
      return {
        labels: one.label === null ? { [by]: 'other', other: 'true' } : { [by]: one.label },
        points: [...bucketsOf(grid)].map((t): [number, number | null] => [
          t,
          t < countedFromMs || values.get(t) === null
            ? null
            : (values.get(t) ?? (unknown.has(t) && !busy.has(t) ? null : 0)),
        ]),
      }
    }),
  }
}

/** How much of a span was recorded and still has its counts. Rates divide by it, so that no gap counts as idle time. */
export function countedRecordedMs({ nowMs }: Scope, cluster: ClusterRow, { fromMs, toMs }: TimeSpan): number {
  const counted = { fromMs: Math.max(fromMs, derivedFromMs(cluster)), toMs: Math.min(toMs, nowMs) }
  return recordedMsWithin(cluster, snapshotOf(cluster, nowMs), counted)
}

/** The length of all buckets, without the time before the recording began. */
function countedMs(cluster: ClusterRow, { fromMs, toMs }: TimeGrid): number {
  const startMs = Math.max(fromMs, writesRecordedFromMs(cluster) ?? fromMs)
  return Math.max(activityGrainMs, toMs - startMs)
}

/** Returns the buckets that are in the future or overlap no recorded interval. */
function uncoveredBuckets(cluster: ClusterRow, grid: TimeGrid, nowMs: number): Set<number> {
  const covered = recordedIntervals(cluster, nowMs)
  const unknown = new Set<number>()
  for (const t of bucketsOf(grid)) {
    const endMs = Math.min(t + grid.stepMs, nowMs)
    if (t >= nowMs || !covered.some((span) => span.fromMs < endMs && t <= span.toMs)) unknown.add(t)
  }
  return unknown
}

/** Returns the intervals in which every change was recorded: each epoch from its first change on, minus its gaps. */
function recordedIntervals(cluster: ClusterRow, nowMs: number): TimeSpan[] {
  const snapshot = snapshotOf(cluster, nowMs)
  return cluster.epochs.flatMap((epoch, index) => {
    if (epoch.firstMs === null) return []
    const newest = index === cluster.epochs.length - 1
    const isLive = snapshot?.document.state === 'live' && !snapshot.document.confirmed?.keys?.isOverdue
    const seenMs = newest && isLive ? snapshot.atMs : 0
    const spans: TimeSpan[] = []
    let fromMs = epoch.firstMs
    const gaps = cluster.gaps.filter((gap) => gap.epoch === epoch.epoch).sort((a, b) => a.atMs - b.atMs)
    for (const gap of gaps) {
      if (gap.beforeMs !== null && gap.beforeMs >= fromMs) spans.push({ fromMs, toMs: gap.beforeMs })
      fromMs = Math.max(fromMs, gap.atMs)
    }
    spans.push({ fromMs, toMs: Math.max(epoch.lastMs ?? fromMs, seenMs) })
    return spans
  })
}
