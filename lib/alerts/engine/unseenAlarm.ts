import { snapshotOf } from '../../query/common/recordedSnapshot'
import type { Scope } from '../../query/common/scope'
import type { ClusterRow, IncidentRecord } from '../../store'

/** A write from just before the alarm can be recorded after it. */
const marginMs = 5_000

/**
 * Whether an alarm may have outlasted its incident. If alarms cannot be read, the incident ends once the file is below
 * its quota or the log is silent. Only a later put shows that the alarm was disarmed too.
 */
export async function mayHaveUnseenAlarm(
  { reader, nowMs }: Scope,
  row: ClusterRow,
  { diagnosis, toMs, isOpen }: IncidentRecord,
): Promise<boolean> {
  if (!diagnosis.causes.some(({ kind }) => kind === 'quota-exceeded' || kind === 'corruption')) return false
  if (snapshotOf(row, nowMs)?.document.alarmsKnown) return false
  // An open incident can have a milder part that lasts until now.
  const endedAt = isOpen ? diagnosis.faults?.find(({ id }) => id === 'quota-exceeded' || id === 'corruption')?.to : null
  const fromMs = (endedAt ? Date.parse(endedAt) : toMs) + marginMs
  const puts = await reader.samples(row, { metrics: ['etcd_mvcc_put_total'], afterMs: fromMs, toMs: nowMs })
  const laterPuts = puts
    .map(({ samples }) => samples.filter(({ atMs, spanMs }) => atMs - spanMs >= fromMs))
    .filter((samples) => samples.length > 0)
  // A member that catches up replays old puts, so all must have some.
  if (laterPuts.length > 0 && laterPuts.every((samples) => samples.some(({ value }) => value > 0))) return false
  const page = { order: 'desc', limit: 1, after: null } as const
  const [newest] = await reader.changes(row, { fromMs, ops: ['create', 'update'] }, page)
  return newest === undefined || newest.atSource === 'bound'
}
