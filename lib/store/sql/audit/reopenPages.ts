import { dayMs, minuteMs } from '@/lib/core/time/lengths'
import type { Statements } from '../engine/statements'

/** The time of a late change is only an estimate. */
const marginMs = minuteMs

/**
 * Has the requests around late changes matched again, because their pages can have been closed without them. It goes
 * back one day at most, because the first list of a resource can span the whole audit log. Returns whether a
 * page was reopened.
 */
export function reopenPages(
  statements: Statements,
  clusterId: number,
  times: readonly number[],
  newestMs: number,
): boolean {
  const recent = times.filter((atMs) => atMs > newestMs - dayMs).sort((a, b) => a - b)
  const [firstMs, lastMs] = [recent[0], recent.at(-1)]
  if (firstMs === undefined || lastMs === undefined) return false
  const { changes } = statements
    .run(`UPDATE audit_page SET joined = false
      WHERE cluster_id = ? AND last_ms >= ? AND first_ms <= ? AND joined AND packed IS NOT NULL`)
    .run(clusterId, Math.floor(firstMs - marginMs), Math.ceil(lastMs + marginMs))
  return changes > 0
}
