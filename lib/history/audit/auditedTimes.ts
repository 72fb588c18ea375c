import { isInPeriods } from '../../contract'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { hourMs } from '../../core/time/lengths'
import { hullOf, type TimeSpan } from '../../core/time/timeSpan'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store'
import { type AuditPeriod, auditAbandonedAfterMs } from '../../store/interfaces/audit'

/**
 * Returns the times in which an audit log should name the authors, sorted and disjoint. A connected log also answers
 * for its silences, because a client could otherwise hide behind its field manager while the log is down.
 */
export function auditedTimes(periods: readonly AuditPeriod[]): TimeSpan[] {
  const times: TimeSpan[] = []
  for (const { connected, fromMs, toMs } of periods) {
    // The end is rounded, so that the SQL of a filter does not change with every event.
    const next = { fromMs, toMs: connected ? Math.ceil(toMs / hourMs) * hourMs + auditAbandonedAfterMs : toMs }
    const last = times.at(-1)
    if (last !== undefined && fromMs <= last.toMs) times[times.length - 1] = hullOf([last, next])
    else times.push(next)
  }
  return times
}

/** Returns a test of whether a connected audit log should name the author of a change, even if it has not yet. */
export async function authorExpectation(reader: Pick<StoreReader, 'auditPeriods'>, cluster: ClusterRef) {
  const times = auditedTimes((await reader.auditPeriods(cluster)).filter(({ connected }) => connected))
  return (change: ChangeRow) => isKubernetesObject(change) && isInPeriods(times, change.atMs)
}
