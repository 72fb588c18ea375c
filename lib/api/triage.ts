import type { AnswerOf, Incident, InputOf, KubernetesProblem, ProblemSymptom, TriageItem } from '../contract'
import {
  endpointDenialReason,
  healthOf,
  incidentHref,
  objectHref,
  routes,
  screenHref,
  workloadHref,
} from '../contract/plain'
import { parseRange } from '../core/time/instant'
import { objectName, stepAuthor, stepText } from '../format/explanation'
import { hasUnseenEnd, impactLabels, incidentDuration, isStatedByFact, unexplainedText } from '../format/incident'
import { mainFacts } from '../format/incidentFacts'
import { needsRecovery } from '../format/recovery/needsRecovery'
import { bySeverity } from '../format/severity'
import { hasCaughtUp } from '../history/common/freshness'
import { snapshotOf, stalenessMessage } from '../history/common/recordedSnapshot'
import { clusterOf } from '../history/common/scope'
import { membersOf } from '../history/members/membersOf'
import { checkedIncidents } from '../history/members/unseenAlarm'
import { type StoppedController, stoppedControllers } from '../history/problems/stoppedControllers'
import { openIncidents } from '../incidents/findIncidents'
import type { WriteScope } from '../query/common/writeScope'
import { problems } from '../query/problems/problems'
import { alertItems, etcdAlertItems, firingAlerts } from './triageAlerts'

/** All open incidents are listed. If there are fewer than this, ended incidents fill the remaining rows. */
const minIncidents = 2
const maxFacts = 2

/** Ranks a cluster's incidents, Kubernetes problems and firing alerts in one list. */
export async function triage(scope: WriteScope, input: InputOf<'triage'>): Promise<AnswerOf<'triage'>> {
  const { cluster } = input
  const row = await clusterOf(scope, cluster)
  const range = parseRange(input, scope.nowMs)
  const seesIncidents = endpointDenialReason(routes.incidents, scope.caller) === null
  const snapshot = snapshotOf(row, scope.nowMs)
  // While the keyspace is read again, one Lease can be much older than the others.
  const isLive = snapshot?.document.state === 'live' && hasCaughtUp(row, scope.nowMs)
  const [open, recent, found, stopped, firing] = await Promise.all([
    seesIncidents ? openIncidents(scope, row) : [],
    seesIncidents ? checkedIncidents(scope, row, range, 50) : [],
    input.kubernetes === 'true' ? problems(scope, { cluster, at: 'now' }) : { items: [], truncated: false },
    input.kubernetes === 'true' && isLive ? stoppedControllers(scope, row) : [],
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
    ...stopped.map((one) => controllerItem(cluster, one)),
    ...rankProblems(cluster, found.items),
    ...alertItems(cluster, firing, recent),
    ...ended.slice(0, Math.max(0, minIncidents - open.length)).map(toItem),
  ].sort(bySeverity)
  const otherProblems = found.items.filter(({ symptoms }) => symptoms[0]?.type !== 'workload').length + stopped.length
  return { ...found, items: [...first, ...items], otherProblems }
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

function controllerItem(cluster: string, controller: StoppedController): TriageItem {
  const { name, expiresAt, effect } = controller
  return {
    id: `controller ${name}`,
    type: 'problem',
    severity: 'critical',
    since: expiresAt,
    subject: { text: name, href: objectHref(cluster, controller, {}) },
    symptom: `No instance renews its Lease. ${effect}`,
    cause: null,
    related: [],
  }
}

const isOutage = ({ type, unavailable }: ProblemSymptom) =>
  unavailable ?? ['service', 'webhook', 'route'].includes(type)

/** Sorts by the number of outages, then by the number of affected objects. Ties keep their order. */
function rankProblems(cluster: string, found: readonly KubernetesProblem[]): TriageItem[] {
  const outages = ({ symptoms }: KubernetesProblem) => symptoms.filter(isOutage).length
  const link = ({ type, key, ...named }: ProblemSymptom) => {
    const page = key === null ? screenHref(cluster, 'history/requests') : objectHref(cluster, { key }, {})
    return {
      text: `${objectName(named)}${named.hasOwnCause ? ' (another change of the operation)' : ''}`,
      href: type === 'workload' ? workloadHref(cluster, { ...named, group: '' }) : page,
    }
  }
  const ranked = found.toSorted((a, b) => outages(b) - outages(a) || b.symptoms.length - a.symptoms.length)
  return ranked.flatMap(({ id, since, symptoms, causes, suspects }) => {
    const worst = symptoms.find(isOutage) ?? symptoms[0]
    if (worst === undefined) return []
    const step = causes[0] ?? suspects[0] ?? null
    // The subject already names the object and its namespace.
    const named = `${worst.kind} ${worst.name} `
    const symptom = (worst.summary.startsWith(named) ? worst.summary.replace(named, 'It ') : worst.summary).replace(
      / \(namespace \S+\)$/,
      '',
    )
    return {
      id,
      type: 'problem',
      severity: isOutage(worst) ? 'critical' : 'warning',
      since,
      subject: link(worst),
      symptom: `${worst.unavailable ? 'Nothing is available. ' : worst.rolloutFailed ? 'The rollout failed. ' : ''}${symptom}`,
      cause: step && {
        text: stepText(step),
        href: objectHref(cluster, step, { to: step.revision }),
        confirmed: causes.length > 0,
        step: {
          object: objectName(step),
          summary: step.summary,
          isChange: step.change !== null,
          ...(step.change && { op: step.change.op }),
          author: stepAuthor(step),
          reverted: step.reverted,
        },
      },
      related: symptoms.filter((one) => one !== worst).map(link),
    }
  })
}
