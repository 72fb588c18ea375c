import { type CauseKind, type Cluster, type Incident, isChangeEvent } from '../../../contract'
import { clusterHealth, memberCountBeside } from '../../../format/clusterHealth'
import { faultText, lastingFaults } from '../../../format/incidentFaults'
import { bySeverity } from '../../../format/severity'
import { clusterOf, type Scope } from '../../../history/common/scope'
import { hasSubject } from '../../../incidents/faultEnds'
import { findIncidents } from '../../../incidents/findIncidents'
import type { AcknowledgeableAlert, ClusterRef } from '../../../store'
import { builtInRules } from '../../builtin'
import { labelsAsShown } from '../../evaluation/shownNames'
import { effectiveRules } from '../../rules/effectiveRules'
import { topicOf } from '../../rules/topicOf'
import { aftermathMsOf } from '../incidents/aftermath'
import { explains } from '../incidents/explains'
import { recentIncidents } from '../incidents/incidentAlerts'
import type { NotifiedAlert } from '../notification'
import { minuteIn } from './zonedTime'

/** Says what is true of a cluster's etcd now. */

const maxNamed = 3
const alertsLimit = 1_000
const maxIncidents = 50
/** The health label would only repeat the title of these causes. */
const labelledKinds: readonly CauseKind[] = ['quota-exceeded', 'quorum-lost', 'corruption']

/** The state has its time, because a message can be read much later. No other problem replaces the member count. */
export function shortHealthOf(
  cluster: Cluster,
  nowMs: number,
  timeZone: string | undefined,
  cause?: CauseKind,
): string {
  const { label } = clusterHealth(cluster, nowMs)
  const count = memberCountBeside(label, cluster)
  const parts = count === null ? [label] : cause && labelledKinds.includes(cause) ? [count] : [count, label]
  return `At ${minuteIn(timeZone)(nowMs)}: ${parts.join('. ')}.`
}

export const needsSpace = ({ firing, isOver, labels }: NotifiedAlert, { alarms }: Cluster) =>
  firing &&
  !isOver &&
  (labels.incident !== undefined || labels.type === 'NOSPACE') &&
  alarms.some(({ type }) => type === 'NOSPACE')

/** Lists the faults of the open incidents, and the other alerts about etcd that fire. Null if there are none. */
export async function stillFiring(scope: Scope, cluster: Cluster) {
  if (cluster.state === 'archived') return null
  const row = await clusterOf(scope, cluster.name)
  const all = (await recentIncidents(scope.reader, row, scope.nowMs)).filter(({ to }) => to === null).sort(bySeverity)
  const open = all.filter(({ severity }) => severity !== 'info')
  const active = all.filter(({ quietSince }) => quietSince === undefined)
  // A member that has just failed has no alert yet, but a resolution must not read as if all of them worked.
  const faultsOf = ({ faults, severity }: Incident) =>
    lastingFaults(faults).filter((fault) => severity !== 'info' || hasSubject(fault))
  const ofIncidents = active.flatMap((one) =>
    one.severity !== 'info' && (one.faults ?? []).length === 0 ? one.title : faultsOf(one).map(faultText),
  )
  const firing = await scope.reader.alerts(
    { clusterId: row.id, phases: ['firing'] },
    { limit: alertsLimit, after: null },
  )
  const alerts = await unexplainedEtcdAlerts(scope, row, firing, open)
  const ofAlerts = alerts.map(({ summary }) => summary.replace(`${cluster.name}: `, ''))
  const texts = [...new Set([...ofIncidents, ...ofAlerts])]
  if (texts.length === 0) return null
  const more = texts.length > maxNamed ? [`and ${texts.length - maxNamed} more`] : []
  return {
    text: `${[...texts.slice(0, maxNamed), ...more].join('; ')}.`,
    otherFaults: active.flatMap(faultsOf),
    otherAlerts: alerts.map(({ rule, severity, labels: { member } }) => ({
      alertname: rule,
      severity,
      ...(member && { member }),
    })),
  }
}

async function unexplainedEtcdAlerts(
  scope: Scope,
  cluster: ClusterRef,
  alerts: readonly AcknowledgeableAlert[],
  open: readonly Incident[],
) {
  const rules = effectiveRules(builtInRules, await scope.reader.alertRules())
  const unexplained = []
  for (const alert of alerts) {
    const measure = rules.find(({ id }) => id === alert.ruleId)?.rule.measure
    if (measure === undefined || ['keys', 'recording'].includes(topicOf(measure))) continue
    if (alert.supersededBy !== null || alert.labels.incident !== undefined || isChangeEvent(alert)) continue
    const incidents = [...open, ...(await endedWithin(scope, cluster, aftermathMsOf(measure), alert))]
    if (!incidents.some((incident) => explains(incident, measure, labelsAsShown(alert)))) unexplained.push(alert)
  }
  return unexplained.sort(bySeverity)
}

/** A rate keeps showing an incident until that has left its window. Trouble that goes on keeps its incident open. */
async function endedWithin(scope: Scope, cluster: ClusterRef, windowMs: number, { activeMs }: AcknowledgeableAlert) {
  if (windowMs === 0) return []
  const found = await findIncidents(scope, cluster, { fromMs: scope.nowMs - windowMs, toMs: scope.nowMs }, maxIncidents)
  return found.filter(({ from, to, severity }) => to !== null && severity !== 'info' && Date.parse(from) <= activeMs)
}
