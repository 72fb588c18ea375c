import type { AnswerOf, Incident, InputOf, TriageItem } from '../contract'
import { endpointDenialReason, healthOf, incidentHref, routes } from '../contract/plain'
import { parseRange } from '../core/time/instant'
import { hasUnseenEnd, impactLabels, incidentDuration, isStatedByFact, unexplainedText } from '../format/incident'
import { mainFacts } from '../format/incidentFacts'
import { needsRecovery } from '../format/recovery/needsRecovery'
import { bySeverity } from '../format/severity'
import { snapshotOf, stalenessMessage } from '../history/common/recordedSnapshot'
import { clusterOf } from '../history/common/scope'
import { membersOf } from '../history/members/membersOf'
import { checkedIncidents } from '../history/members/unseenAlarm'
import { listedEpisodes } from '../history/problems/read/problemWords'
import { openIncidents } from '../incidents/findIncidents'
import type { WriteScope } from '../query/common/writeScope'
import { presentProblems } from '../query/problems/problems'
import { alertItems, etcdAlertItems, firingAlerts } from './triageAlerts'
import { problemItems } from './triageProblems'

/** All open incidents are listed. If there are fewer than this, ended incidents fill the remaining rows. */
const minIncidents = 2
const maxFacts = 2

/** Ranks a cluster's incidents, Kubernetes problems and firing alerts in one list. */
export async function triage(scope: WriteScope, input: InputOf<'triage'>): Promise<AnswerOf<'triage'>> {
  const { cluster } = input
  const row = await clusterOf(scope, cluster)
  const range = parseRange(input, scope.nowMs)
  const seesIncidents = endpointDenialReason(routes.members, scope.caller) === null
  const snapshot = snapshotOf(row, scope.nowMs)
  const [open, recent, found, firing] = await Promise.all([
    seesIncidents ? openIncidents(scope, row) : [],
    seesIncidents ? checkedIncidents(scope, row, range, 50) : [],
    input.kubernetes === 'true' ? presentProblems(scope, row) : { records: [], truncated: false },
    firingAlerts(scope, cluster),
  ])
  const ended = recent.filter(({ to, severity }) => to !== null && severity !== 'info')
  const toItem = (incident: Incident) => incidentItem(cluster, incident, scope.nowMs)
  const hasLostVoter = membersOf(snapshot, stalenessMessage(row, snapshot, scope.nowMs)).some(
    (member) => !member.isLearner && healthOf(member) === 'unhealthy',
  )
  // Lost fault tolerance ranks first, even while its incident is still too young to notify.
  const first = (hasLostVoter ? open.map(toItem) : []).map((item) =>
    item.severity === 'info' ? { ...item, severity: 'warning' as const } : item,
  )
  // The sort is stable. At equal severity, etcd comes first, because everything else depends on it.
  const items = [
    ...(hasLostVoter ? [] : open.map(toItem)),
    ...(await etcdAlertItems(scope, cluster, firing, [...open, ...recent])),
    ...(await problemItems({ scope, cluster: row }, found.records)),
    ...alertItems(cluster, firing, recent),
    ...ended.slice(0, Math.max(0, minIncidents - open.length)).map(toItem),
  ].sort(bySeverity)
  const otherProblems = found.records.filter((record) => listedEpisodes(record)[0]?.type !== 'workload').length
  return { truncated: found.truncated, items: [...first, ...items], otherProblems }
}

function incidentItem(cluster: string, incident: Incident, nowMs: number): TriageItem {
  const { id, title, severity, impact, from, to, facts: all, omittedFacts = 0, faults = [] } = incident
  const [cause] = incident.causes
  const href = incidentHref(cluster, id)
  const advice = to === null && { nextStep: cause?.nextStep }
  const facts = all && mainFacts(all, maxFacts)
  const omitted = omittedFacts + Math.max(0, (all?.length ?? 0) - maxFacts)
  const unexplained = cause && unexplainedText(cause, 1)
  return {
    id,
    type: 'incident',
    severity: to === null ? severity : 'info',
    since: from,
    ...(to !== null && { ended: to }),
    ...(to === null && needsRecovery(incident) && { needsRecovery: true }),
    subject: { text: title, href },
    symptom: `${to === null ? 'Open' : hasUnseenEnd(incident) ? 'Earlier' : 'Ended'} incident: ${impactLabels[impact.level]}, ${incidentDuration(incident, nowMs)}`,
    ...(facts && { facts }),
    ...(faults.length > 1 && { faults }),
    ...(omitted > 0 && { omittedFacts: omitted }),
    cause:
      cause && cause.kind !== 'unknown'
        ? {
            text: cause.summary,
            href,
            confirmed: isStatedByFact(cause),
            ...(unexplained && { unexplained }),
            ...advice,
          }
        : null,
    related: [],
  }
}
