import { groupBy } from '../../core/groupBy'
import {
  type DeadlineStep,
  healthChangesOf,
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

/** Applies to a read what time has changed, because no transition is stored without a write (ADR 0006). */

interface Point {
  readonly epoch: number
  readonly revision: bigint
  readonly atMs: number
}

interface OverdueRow extends TrackedRow {
  /** The stored transition, followed by a step for each change since. `step` is the last of them. */
  readonly steps: readonly TrackedRow['step'][]
}

/** Returns the time up to which the absence of a run is evidence. Later writes may not be recorded or derived yet. */
export async function knownUntil(reader: StoreReader, cluster: ClusterRow, { epoch, revision, atMs }: Point) {
  const covered = stateCoverage(cluster, snapshotOf(cluster, atMs)).findLast(
    (range) => range.epoch === epoch && range.fromRevision <= revision,
  )
  return Math.min(covered?.toMs ?? 0, await derivedUntil(reader, cluster, { epoch, revision, atMs }))
}

/** Returns the workloads whose health has changed since their stored transition, for better or worse. */
export async function overdueWorkloads(reader: StoreReader, cluster: ClusterRow, point: Point): Promise<OverdueRow[]> {
  const rows = await reader.trackedAt(cluster, point.epoch, point.revision, 'workload', { that: 'haveDeadline' })
  if (rows.length === 0) return []
  const untilMs = await knownUntil(reader, cluster, point)
  return rows.flatMap((row) => {
    const later = laterSteps(row.step, row.step.insights, untilMs)
    const atMs = later.at(-1)?.atMs
    return atMs === undefined
      ? []
      : { ...row, step: { ...stepAt(row.step, untilMs), atMs }, steps: [row.step, ...later] }
  })
}

/** Ends the lane of each overdue workload with that state. */
export function withOverdue(lanes: readonly StatusLane[], overdue: readonly OverdueRow[]): readonly StatusLane[] {
  if (overdue.length === 0) return lanes
  const added = overdue.map(({ keyId, kind, namespace, name, steps }) => ({
    keyId,
    kind,
    namespace,
    name: name ?? '',
    steps: steps.slice(1),
  }))
  return [...groupBy<StatusLane, number>([...lanes, ...added], ({ keyId }) => keyId).values()].flatMap((parts) =>
    parts[0] === undefined ? [] : { ...parts[0], steps: parts.flatMap(({ steps }) => steps) },
  )
}

/**
 * Adds a step for each change that time made between two stored steps, or after the last one. The steps must have been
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
    return [step, ...laterSteps(step, insights, Math.min(next === undefined ? atMs : atMs - 1, gap?.beforeMs ?? atMs))]
  })
}

function laterSteps<Step extends DeadlineStep>(
  step: Step,
  insights: readonly StoredInsight[],
  untilMs: number,
): Step[] {
  const timesMs = [
    ...insights.flatMap(({ fromMs }) => fromMs ?? []),
    ...healthChangesOf(insights).map(({ atMs }) => atMs),
  ]
  const shown = [step]
  for (const dueMs of timesMs.filter((ms) => ms <= untilMs).sort((a, b) => a - b)) {
    const atMs = Math.max(step.atMs, dueMs)
    const [later, last] = [stepAt({ ...step, insights }, atMs), shown.at(-1)]
    if (later.health !== last?.health || later.healthReason !== last.healthReason) shown.push({ ...later, atMs })
  }
  return shown.slice(1)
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
