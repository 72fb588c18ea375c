import type { AlertRuleInput } from '../../contract'
import { incidentOf } from '../../incidents/findIncidents'
import { clusterOf, type Scope } from '../../query/common/scope'
import { mayHaveUnseenAlarm } from '../../query/incidents/unseenAlarm'
import { clusterItem } from '../../query/service/clusters'
import type { ClusterRef, ClusterRow, StoreReader } from '../../store'
import { isSeenOver, presentStatus } from '../notify/incidents/presentStatus'
import type { EndReason, EndVerdict } from '../rules/endReasons'
import { lostAuditOf } from './lostAudit'
import { lostChecksOf } from './lostChecks'
import { type EndingAlert, lostKeysOf } from './lostKeys'
import { lostRunOf } from './lostRun'

/** An alert also ends if there is nothing left to measure. This check looks for that in the database. */
export type EndCheck = (rule: AlertRuleInput, alert: EndingAlert, nowMs: number) => Promise<EndVerdict>

export function endCheckOf(reader: StoreReader, cluster: ClusterRef): EndCheck {
  // Hundreds of alerts can end in one cycle.
  let known: { atMs: number; row: Promise<ClusterRow> } | undefined
  return async (rule, alert, nowMs) => {
    const scope = { reader, nowMs, version: '' }
    if (known?.atMs !== nowMs) known = { atMs: nowMs, row: clusterOf(scope, cluster.name) }
    const row = await known.row
    const lost = (await lostSubjectOf(scope, row, alert, rule)) ?? (await lostChecksOf(scope, row, alert, rule))
    return lost ?? lostAuditOf(scope, row, rule, alert.endsMs)
  }
}

async function lostSubjectOf(
  scope: Scope,
  row: ClusterRow,
  alert: EndingAlert,
  rule: AlertRuleInput,
): Promise<EndReason | null> {
  const { incident, member } = alert.labels
  if (incident !== undefined) return (await hasLastingFault(scope, row, incident)) ? 'end-unseen' : null
  if (member !== undefined && (await isMemberGone(scope, row, alert))) return 'subject-gone'
  return (await lostRunOf(scope, row, alert)) ?? lostKeysOf(scope, row, alert, rule)
}

async function hasLastingFault(scope: Scope, row: ClusterRow, id: string): Promise<boolean> {
  const found = await scope.reader.incident(row, id)
  if (found !== null && (await mayHaveUnseenAlarm(scope, row, found.record))) return true
  // The critical alert of an open incident ends with the critical part.
  if (found === null || found.record.isOpen) return false
  const status = await presentStatus(scope.reader, row.name, scope.nowMs)
  const { faults = [] } = incidentOf(found.record)
  // A diagnosis that was withdrawn leaves nothing that could last.
  const mayLast = faults.filter(({ isEndUnseen, kind }) => isEndUnseen && (kind !== 'other' || found.record.mergedInto))
  return mayLast.some((fault) => !isSeenOver(fault, status))
}

async function isMemberGone(scope: Scope, row: ClusterRow, { labels }: EndingAlert): Promise<boolean> {
  // A rule can use the label `member` for something else, but only the series of etcd's members have their ID.
  if (labels.member_id === undefined) return false
  const { members } = await presentStatus(scope.reader, row.name, scope.nowMs)
  if (members.length === 0 || members.some(({ id, name }) => id === labels.member_id || name === labels.member))
    return false
  return !(await clusterItem(scope, row)).quorum.isPartial
}
