import type { AlertRuleInput, Cluster } from '../../../contract'
import { incidentOf } from '../../../incidents/findIncidents'
import { clusterOf, type Scope } from '../../../query/common/scope'
import type { EndReason } from '../../rules/endReasons'
import { isSeenOver, presentStatus } from '../incidents/presentStatus'
import type { NotifiedAlert } from '../notification'
import { lostKeysOf } from './lostKeys'

/** An alert also ends if there is nothing left to measure. Returns the reason in that case, and otherwise null. */
export async function unseenEndOf(
  scope: Scope,
  cluster: Cluster,
  alert: NotifiedAlert,
  rule: AlertRuleInput | undefined,
): Promise<EndReason | null> {
  const { incident, member } = alert.labels
  if (incident !== undefined) return (await hasLastingFault(scope, cluster, incident)) ? 'end-unseen' : null
  if (member !== undefined && (await isMemberGone(scope, cluster, alert))) return 'subject-gone'
  return lostKeysOf(scope, cluster, alert, rule)
}

async function hasLastingFault(scope: Scope, cluster: Cluster, id: string): Promise<boolean> {
  const found = await scope.reader.incident(await clusterOf(scope, cluster.name), id)
  // The critical alert of an open incident ends with the critical part.
  if (found === null || found.record.isOpen) return false
  const status = await presentStatus(scope.reader, cluster.name, scope.nowMs)
  const { faults = [] } = incidentOf(found.record)
  // A diagnosis that was withdrawn leaves nothing that could last.
  const mayLast = faults.filter(({ isEndUnseen, kind }) => isEndUnseen && (kind !== 'other' || found.record.mergedInto))
  return mayLast.some((fault) => !isSeenOver(fault, status))
}

async function isMemberGone(scope: Scope, cluster: Cluster, { labels }: NotifiedAlert): Promise<boolean> {
  const { members } = await presentStatus(scope.reader, cluster.name, scope.nowMs)
  // A rule can use the label `member` for something else, but only the series of etcd's members have their ID.
  const isComplete = members.length > 0 && !cluster.quorum.isPartial && labels.member_id !== undefined
  return isComplete && !members.some(({ id, name }) => id === labels.member_id || name === labels.member)
}
