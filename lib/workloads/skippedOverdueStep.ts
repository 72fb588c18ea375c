import { stepAt, type WorkloadStepRow } from '../store/interfaces/workloads'

/**
 * A passed deadline gets its step from the next write of any workload. If that write is the repair, the step takes the
 * revision before it, which a renewed Lease leaves free. The charts of all workloads read only stored steps.
 */
export function skippedOverdueStep(last: WorkloadStepRow, next: WorkloadStepRow): WorkloadStepRow[] {
  const revision = next.revision - 1n
  if (last.revision >= revision) return []
  const overdue = stepAt(last, next.atMs)
  const isSkipped = overdue.health !== last.health && overdue.health !== next.health
  return isSkipped ? [{ ...overdue, revision, atMs: next.atMs }] : []
}
