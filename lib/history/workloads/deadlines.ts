import { groupBy } from '../../core/groupBy'
import {
  type DeadlineStep,
  type StatusLane,
  type StoredInsight,
  stepAt,
  type TrackedRow,
} from '../../store/interfaces/workloads'
import type { ClusterRow, StoreReader } from '../../store/store'
import { derivedUntil } from '../../workloads/derivedUntil'
import { stateCoverage } from '../common/coverage'
import { snapshotOf } from '../common/recordedSnapshot'
import type { EpochSpan } from './span'

/** Applies the stored deadlines to a read, because no transition is stored at the time of a deadline (ADR 0095). */

interface Point {
  readonly epoch: number
  readonly revision: bigint
  readonly atMs: number
}

interface OverdueRow extends TrackedRow {
  readonly storedHealth: TrackedRow['step']['health']
}

/** Returns the time up to which the absence of a run is evidence. Later writes may not be recorded or derived yet. */
export async function knownUntil(reader: StoreReader, cluster: ClusterRow, { epoch, revision, atMs }: Point) {
  const covered = stateCoverage(cluster, snapshotOf(cluster, atMs)).findLast(
    (range) => range.epoch === epoch && range.fromRevision <= revision,
  )
  return Math.min(covered?.toMs ?? 0, await derivedUntil(reader, cluster, { epoch, revision, atMs }))
}

/** Returns the workloads whose health at the point differs from that of their stored transition. */
export async function overdueWorkloads(reader: StoreReader, cluster: ClusterRow, point: Point): Promise<OverdueRow[]> {
  const rows = await reader.trackedAt(cluster, point.epoch, point.revision, 'workload', { that: 'haveDeadline' })
  if (rows.length === 0) return []
  const untilMs = await knownUntil(reader, cluster, point)
  return rows.flatMap((row) => {
    const step = stepAt(row.step, untilMs)
    const atMs = Math.max(step.atMs, step.healthSinceMs)
    return step.health === row.step.health ? [] : { ...row, step: { ...step, atMs }, storedHealth: row.step.health }
  })
}

/** Ends the lane of each overdue workload with that state. */
export function withOverdue(lanes: readonly StatusLane[], overdue: readonly TrackedRow[]): readonly StatusLane[] {
  if (overdue.length === 0) return lanes
  const added = overdue.map(({ keyId, kind, namespace, name, step }) => ({
    keyId,
    kind,
    namespace,
    name: name ?? '',
    steps: [step],
  }))
  return [...groupBy<StatusLane, number>([...lanes, ...added], ({ keyId }) => keyId).values()].flatMap((parts) =>
    parts[0] === undefined ? [] : { ...parts[0], steps: parts.flatMap(({ steps }) => steps) },
  )
}

/**
 * Adds a step for each deadline that passed between two stored steps, or after the last one. The steps must have been
 * read `withEarlierInsights`. `end` has the last insights, and the result of `knownUntil`.
 */
export function withDeadlineSteps<Step extends DeadlineStep>(
  cluster: ClusterRow,
  steps: readonly Step[],
  end: { readonly epoch: number; readonly atMs: number; readonly insights: readonly StoredInsight[] },
): Step[] {
  return steps.flatMap((step, index) => {
    if (step.status === 'gone' || step.status === 'unrecorded') return step
    const next = steps[index + 1]
    const { insights, atMs } = next ?? end
    // A step that starts a gap can be dated at its end, and the awaited write may have been lost in it.
    const gap =
      next?.status === 'unrecorded'
        ? cluster.gaps.find(
            ({ epoch, fromRevision, toRevision }) =>
              epoch === end.epoch && fromRevision <= next.revision && next.revision <= toRevision,
          )
        : undefined
    const untilMs = Math.min(atMs, gap?.beforeMs ?? atMs)
    const timesMs = insights.flatMap(({ fromMs }) => (fromMs !== null && fromMs < untilMs ? fromMs : []))
    const shown = [step]
    for (const dueMs of timesMs.sort((a, b) => a - b)) {
      const later = stepAt({ ...step, insights }, dueMs)
      if (later.health !== shown.at(-1)?.health) shown.push({ ...later, atMs: Math.max(step.atMs, dueMs) })
    }
    return shown
  })
}

/**
 * Returns the workloads that passed a deadline before one of their transitions in the range. `steps` includes those
 * deadlines, and `stored` does not. {@link overdueWorkloads} has the deadlines after the last transition.
 */
export async function lanesWithDeadlines(reader: StoreReader, cluster: ClusterRow, { epoch, from, to }: EpochSpan) {
  const lanes = await reader.deadlineLanes(cluster, epoch, { from, to })
  return lanes.map((lane) => ({
    ...lane,
    stored: lane.steps,
    steps: withDeadlineSteps(cluster, lane.steps, { epoch, atMs: 0, insights: [] }),
  }))
}
