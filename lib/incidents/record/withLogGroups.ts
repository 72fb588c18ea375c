import type { ClusterRef, IncidentRecord } from '../../store'
import type { AnalysisScope } from '../analyzer'
import { newLogGroups } from '../evidence/logGroups'
import { logLeadMs } from '../groupIncidents'

/** The log can report the end of a fault after the last scrape that shows it. */
const marginMs = 15_000
/** Only the beginning of a long incident is compared with the time before it. */
const maxComparedMs = 30 * 60_000

/** Adds what is new in etcd's log. It depends only on the incident's times, and not on any detector. */
export async function withLogGroups(
  { reader, nowMs }: AnalysisScope,
  cluster: ClusterRef,
  record: IncidentRecord,
  before: IncidentRecord | undefined,
): Promise<IncidentRecord> {
  const { fromMs, toMs, isOpen } = record
  const known = before?.diagnosis.logGroups ?? []
  const span = { fromMs: fromMs - logLeadMs, toMs: Math.min(nowMs, toMs + marginMs, fromMs + maxComparedMs) }
  const isSettled = isOpen && before?.fromMs === fromMs && nowMs > fromMs + maxComparedMs + marginMs
  const found = isSettled ? known : await newLogGroups(reader, cluster, span)
  // Retention thins out the log of an ended incident, so a later reading counts only if it shows as much.
  const isWeaker = before?.isOpen === false && !isOpen && (found[0]?.score ?? 0) < (known[0]?.score ?? 0)
  const logGroups = isWeaker ? known : found
  const { logGroups: _, ...diagnosis } = record.diagnosis
  return { ...record, diagnosis: { ...diagnosis, ...(logGroups.length > 0 && { logGroups }) } }
}
