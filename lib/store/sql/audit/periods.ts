import { hullOf } from '@/lib/core/time/timeSpan'
import { type AuditPeriod, auditAbandonedAfterMs, maxAuditSilenceMs } from '../../interfaces/audit'
import { flag, int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** The times that have an audit log. Every filter by author needs them, and the pages are too many to read for that. */

export function readPeriods(statements: Statements, clusterId: number): AuditPeriod[] {
  return statements
    .select({ connected: flag, fromMs: int, toMs: int })
    .from('audit_period WHERE cluster_id = ? ORDER BY from_ms')
    .all(clusterId)
}

/** Merges a period with the nearby ones of its kind. */
export function addPeriod(statements: Statements, clusterId: number, period: AuditPeriod): void {
  const silenceMs = period.connected ? auditAbandonedAfterMs : maxAuditSilenceMs
  const nearby = `audit_period WHERE cluster_id = ? AND connected = ${period.connected} AND from_ms <= ? AND to_ms >= ?`
  const values = [clusterId, period.toMs + silenceMs, period.fromMs - silenceMs]
  const stored = statements.select({ fromMs: int, toMs: int }).from(nearby)
  const { fromMs, toMs } = hullOf([period, ...stored.all(...values)])
  statements.run(`DELETE FROM ${nearby}`).run(...values)
  statements.run(`INSERT INTO audit_period VALUES (?, ${period.connected}, ?, ?)`).run(clusterId, fromMs, toMs)
}
