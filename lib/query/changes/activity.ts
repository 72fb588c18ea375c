import type { AnswerOf, InputOf } from '../../contract'
import { prefixOf } from '../../core/text/keyBytes'
import { parseRange } from '../../core/time/instant'
import { hullOf, intersect, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import {
  activityGrainMs,
  checkPrefix,
  coarseGrainMs,
  countedItem,
  countedRange,
  createRecordedMs,
  isCoarseAt,
} from '../../history/changes/countedRange'
import { derivedFromMs, prunedSince } from '../../history/common/pruned'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import { clusterOf, type Scope } from '../../history/common/scope'
import type { ClusterRow } from '../../store/store'
import { keysUnder } from '../caveats/askedKeys'
import { readsCounts } from '../caveats/readsCounts'
import { readsChart } from '../caveats/unobservedCaveats'
import { bucketsOf, type TimeGrid, timeGrid } from '../common/timeGrid'
import { withPrunedKeys } from './withPrunedKeys'

const defaultBucketCount = 120
/** Buckets below ten seconds require reading every change, which is affordable for at most one minute of a busy cluster. */
const maxFineSpanMs = 60_000

/** A grid whose step the stored totals can fill. Keys are counted from their changes instead. */
function activityGrid(
  cluster: ClusterRow,
  range: TimeSpan,
  wanted: { step?: string | undefined; points: number; grainMs: number; ofKeys: boolean; isPruned: boolean },
): TimeGrid {
  const gridOf = (grainMs: number) =>
    timeGrid(range, wanted.step, { points: wanted.points, minStepMs: grainMs, grainMs })
  const fine = gridOf(wanted.grainMs)
  const isCoarse = !wanted.ofKeys && isCoarseAt(cluster, fine.fromMs)
  return isCoarse ? gridOf(coarseGrainMs) : wanted.isPruned ? gridOf(activityGrainMs) : fine
}

/**
 * Returns changes or value bytes per bucket for the busiest labels, and sums the remainder as `other`. A bucket without
 * changes is 0 if it was recorded and null if it was not.
 */
export async function activity(scope: Scope, input: InputOf<'activity'>): Promise<AnswerOf<'activity'>> {
  return activityOf(scope, await clusterOf(scope, input.cluster), input)
}

export async function activityOf(
  scope: Scope,
  cluster: ClusterRow,
  input: Omit<InputOf<'activity'>, 'cluster'>,
): Promise<AnswerOf<'activity'>> {
  checkPrefix(input)
  const range = parseRange(input, scope.nowMs)
  const grainMs = range.toMs - range.fromMs > maxFineSpanMs ? activityGrainMs : 1_000
  const { metric, by, top, step } = input
  const ofKeys = by === 'key' || by === 'prefix'
  // Keys and the finest steps are counted from the changes, which retention removes.
  const thinned = ofKeys || grainMs < activityGrainMs ? await prunedSince(scope, cluster, range) : []
  const isPruned = thinned.length > 0
  const grid = activityGrid(cluster, range, {
    step,
    ofKeys,
    points: defaultBucketCount,
    grainMs,
    isPruned,
  })
  const { stepMs } = grid
  const lacksChanges = isPruned && ofKeys
  const hasTotals = stepMs % coarseGrainMs === 0 || !isCoarseAt(cluster, grid.fromMs)
  const needsTotals = lacksChanges && hasTotals && by === 'key'
  const counted = await countedRange(scope, cluster, range, { fromChanges: ofKeys && !needsTotals, stepMs })
  await readsCounts(scope, cluster, keysUnder(input), counted, ofKeys)
  await readsChart(scope, cluster, keysUnder(input), { ...counted, stepMs })
  // Nothing follows the present, so the last bucket can be read from whole totals.
  const query = { metric, stepMs, ...counted, ...(range.toMs >= scope.nowMs && { toMs: grid.toMs }) }
  const { series: stored, labels } = await scope.reader.activity(cluster, {
    ...query,
    by,
    prefix: prefixOf(input),
    top,
  })
  const totals = needsTotals ? (await scope.reader.activity(cluster, { ...query, by: 'op', top: 3 })).series : null
  const series = lacksChanges && by === 'key' ? withPrunedKeys(stored, totals, grid, thinned) : stored
  const possible = hullOf([counted, ...counted.spread.filter(({ isLeftOut }) => !isLeftOut)])
  const whole = { ...query, ...possible, stepMs: coarseGrainMs, by, prefix: prefixOf(input), top }
  const widest = lengthOf(possible) > lengthOf(counted) ? await scope.reader.activity(cluster, whole) : null
  const maxTotal = widest?.series.flatMap(({ points }) => points).reduce((sum, [, count]) => sum + (count ?? 0), 0)
  const recordedMs = createRecordedMs(scope, cluster)
  const partialBuckets = [...bucketsOf(grid)]
    .map((ms): [number, number] => [ms, recordedMs(intersect({ fromMs: ms, toMs: ms + stepMs }, counted))])
    .filter(([, ms]) => ms < stepMs)
  const busy = new Set(series.flatMap((line) => line.points.flatMap(([t, value]) => (value ? [t] : []))))
  const unknown = uncoveredBuckets(cluster, grid, scope.nowMs)
  const countedFromMs = derivedFromMs(cluster)
  return {
    metric,
    unit: metric === 'bytes' ? 'bytes' : 'count',
    stepMs,
    total: labels,
    counted: countedItem(counted),
    ...(maxTotal && { maxTotal }),
    recordedMs: recordedMs(counted),
    // A bucket without recorded time is null anyway, unless a change has an estimated time in it.
    partialBuckets: partialBuckets.filter(([ms, partMs]) => partMs > 0 || busy.has(ms) || !unknown.has(ms)),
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
