import { stepAt, type WorkloadStepRow } from '../store/interfaces/workloads'

/**
 * A passed deadline gets its step from the next write of any workload. If a repair, a deletion or a gap comes first, the
 * step takes the revision before it, which a renewed Lease leaves free. The charts of all workloads read only stored steps.
 */
export function skippedOverdueStep(last: WorkloadStepRow, next: WorkloadStepRow): WorkloadStepRow[] {
  const revision = next.revision - 1n
  if (last.revision >= revision) return []
  const overdue = stepAt(last, next.atMs)
  const hasEnded = next.status === 'gone' || next.status === 'unrecorded' || overdue.health !== next.health
  const isSkipped = overdue.health !== last.health && hasEnded
  return isSkipped ? [{ ...overdue, revision, atMs: next.atMs }] : []
}
