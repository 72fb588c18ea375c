import type { Incident, IncidentFault } from '../../contract'
import { hourMs } from '../../core/time/lengths'
import type { TimeSpan } from '../../core/time/timeSpan'
import { faultIdsOf } from '../../format/incidentFaults'
import { incidentOf } from '../../incidents/findIncidents'
import type { ClusterRow, IncidentRecord } from '../../store'
import { snapshotOf } from '../common/recordedSnapshot'
import type { Scope } from '../common/scope'

/** A write from just before the alarm can be recorded after it. */
const marginMs = 5_000

/** The IDs of the faults whose cause raises an alarm. */
const alarmFaultIds = ({ causes }: IncidentRecord['diagnosis']): string[] =>
  causes
    .filter(({ kind }) => kind === 'quota-exceeded' || kind === 'corruption')
    .map((cause) => faultIdsOf(cause).join())

/**
 * Whether an alarm may have outlasted its incident. If alarms cannot be read, the incident ends once the file is below
 * its quota or the log is silent. Only a later put or reading shows that the alarm was disarmed too.
 */
export async function mayHaveUnseenAlarm(
  { reader, nowMs }: Scope,
  row: ClusterRow,
  { diagnosis, toMs, isOpen, ...record }: IncidentRecord,
): Promise<boolean> {
  const faultIds = alarmFaultIds(diagnosis)
  if (faultIds.length === 0) return false
  if (snapshotOf(row, nowMs)?.document.alarmsKnown) return false
  // An open incident can have a milder part that lasts until now.
  const endedAt = isOpen ? diagnosis.faults?.find(({ id }) => faultIds.includes(id))?.to : null
  const fromMs = (endedAt ? Date.parse(endedAt) : toMs) + marginMs
  const page = { order: 'desc', limit: 1, after: null } as const
  const [newest] = await reader.changes(row, { fromMs, ops: ['create', 'update'] }, page)
  if (newest !== undefined && newest.atSource !== 'bound') return false
  if (await wasCleared(reader, row, { fromMs: record.fromMs, toMs: Math.min(nowMs, fromMs + hourMs) })) return false
  // The first hour usually has a put, which saves reading all samples since an old incident.
  for (const untilMs of new Set([Math.min(nowMs, fromMs + hourMs), nowMs]))
    if (await hasPuts(reader, row, { fromMs, toMs: untilMs })) return false
  return true
}

/** Whether the stored readings show the end of each alarm that they show. The members may have gone down since. */
async function wasCleared(reader: Scope['reader'], row: ClusterRow, { fromMs, toMs }: TimeSpan): Promise<boolean> {
  const series = await reader.samples(row, { metrics: ['etcdscope_alarm'], afterMs: fromMs, toMs })
  const raised = series.map(({ samples }) => samples).filter((samples) => samples.some(({ value }) => value > 0))
  return raised.length > 0 && raised.every((samples) => samples.at(-1)?.value === 0)
}

async function hasPuts(reader: Scope['reader'], row: ClusterRow, { fromMs, toMs }: TimeSpan): Promise<boolean> {
  const puts = await reader.samples(row, { metrics: ['etcd_mvcc_put_total'], afterMs: fromMs, toMs })
  const laterPuts = puts
    .map(({ samples }) => samples.filter(({ atMs, spanMs }) => atMs - spanMs >= fromMs))
    .filter((samples) => samples.length > 0)
  // A member that catches up replays old puts, so all must have some.
  return laterPuts.length > 0 && laterPuts.every((samples) => samples.some(({ value }) => value > 0))
}

/** Returns an incident, and marks each of its alarms whose end was not seen. */
export async function checkedIncident(scope: Scope, row: ClusterRow, record: IncidentRecord): Promise<Incident> {
  const incident = incidentOf(record)
  const { faults = [] } = incident
  const isEndedAlarm = (fault: IncidentFault) => fault.to !== null && alarmFaultIds(record.diagnosis).includes(fault.id)
  if (!faults.some(isEndedAlarm) || !(await mayHaveUnseenAlarm(scope, row, record))) return incident
  return { ...incident, faults: faults.map((fault) => (isEndedAlarm(fault) ? { ...fault, isEndUnseen: true } : fault)) }
}

/** Like `findIncidents`, for lists that show how each incident ended. */
export async function checkedIncidents(
  scope: Scope,
  row: ClusterRow,
  range: TimeSpan,
  limit: number,
): Promise<Incident[]> {
  const records = await scope.reader.incidents(row, range, limit)
  return Promise.all(records.map((record) => checkedIncident(scope, row, record)))
}
