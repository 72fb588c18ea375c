import { isDeepStrictEqual } from 'node:util'
import type { IncidentFault } from '../../../contract'
import { lastingFaults } from '../../../format/incidentFaults'
import { severityRank } from '../../../format/severity'
import { withPresentEnds } from '../../../incidents/faultEnds'
import { findIncidents } from '../../../incidents/findIncidents'
import { recurrenceMs } from '../../../incidents/groupIncidents'
import { asOfNow } from '../../../incidents/present'
import { presentOf } from '../../../members/presentOf'
import type { AcknowledgeableAlert, ClusterRef, SilenceRow, StoreReader } from '../../../store'
import { builtInRules } from '../../builtin'
import { incidentRule } from '../../builtin/memberRules'
import { labelsAsShown } from '../../evaluation/shownNames'
import { effectiveRules, isUsersRule } from '../../rules/effectiveRules'
import type { GroupDocument } from '../groupDocument'
import { labelsOf, type NotifiedAlert, notifiedAlertOf } from '../notification'
import { isQuiet } from '../quietHours'
import type { ChannelRoute } from '../routes'
import type { Silencing } from '../silencing'
import { causesStatedFor } from '../statements'
import { aftermathMsOf } from './aftermath'
import { type CurrentCause, causeCheckMs, currentCauseOf, mayCorrect, type RecentIncident } from './corrections'
import { countsLeaderChanges, explains, explainsAsStated, reportsLostLeader } from './explains'

/** The longest time that an alert waits for the notification of an incident that explains it. */
const maxWaitMs = 45_000
/** These rules fire at once, before the incident that always follows them has been detected. */
const earlyRules = ['etcdAlarm', 'etcdHashDivergence']
const detectionMs = 25_000
/** The longest time that an alert waits for a more severe one of its series that is pending. */
const maxRiseMs = 20_000

/** An incident allows a member two minutes for a restart, and then needs some seconds to raise its alert. */
const maxRestartMs = 150_000

/** Returns the incidents whose alerts can still be open. An alert resolves only after `recurrenceMs`. */
export async function recentIncidents(
  reader: StoreReader,
  cluster: ClusterRef,
  nowMs: number,
): Promise<readonly RecentIncident[]> {
  const found = await findIncidents({ reader, nowMs }, cluster, { fromMs: nowMs - 2 * recurrenceMs, toMs: nowMs }, 50)
  const hasFaults = found.some(({ faults }) => lastingFaults(faults).length > 0)
  // The status shows a repair some seconds before the incident does, and no message may contradict its own member count.
  const present = hasFaults ? presentOf(await reader.cluster(cluster.name), nowMs) : null
  return found
    .map((one) =>
      one.faults && one.to === null ? { ...one, faults: withPresentEnds(one.faults, present, nowMs) } : one,
    )
    .map((incident) => ({ ...asOfNow(incident), whole: incident }))
}

type Labels = NotifiedAlert['labels']
type GroupOf = (incident: AcknowledgeableAlert) => Promise<GroupDocument>

const mayShareGroup = ({ channel }: ChannelRoute, a: Labels, b: Labels) =>
  channel.groupBy.every((name) => a[name] === b[name])

export type IncidentAlerts = ReturnType<typeof incidentAlertsAt>

/** Relates alerts to the incidents that explain them. Its reads are cached, so create one per cycle or request. */
export function incidentAlertsAt(reader: StoreReader, silencing: Silencing, nowMs: number, read = recentIncidents) {
  const alerts = new Map<string, Promise<readonly AcknowledgeableAlert[]>>()
  let rules: Promise<ReturnType<typeof effectiveRules>> | undefined
  const incidents = new Map<string, Promise<readonly RecentIncident[]>>()

  async function effectiveNamed(name: string) {
    rules ??= reader.alertRules().then((rows) => effectiveRules(builtInRules, rows))
    return (await rules).find(({ unused, rule }) => unused === null && rule.name === name)
  }
  const ruleNamed = async (name: string) => (await effectiveNamed(name))?.rule

  async function builtInNamed(name: string) {
    const effective = await effectiveNamed(name)
    return effective === undefined || isUsersRule(effective) ? undefined : effective.rule
  }

  function alertsOf(rule: string, ...phases: AcknowledgeableAlert['phase'][]) {
    const key = `${rule}\n${phases}`
    const found = alerts.get(key) ?? reader.alerts({ rule, phases }, { limit: 1_000, after: null })
    alerts.set(key, found)
    return found
  }

  function incidentsOf(cluster: ClusterRef, atMs = nowMs): Promise<readonly RecentIncident[]> {
    const key = `${cluster.id} ${atMs}`
    // An incident that cannot be read explains nothing, so the alert is sent by itself.
    const recent = incidents.get(key) ?? read(reader, cluster, atMs).catch(() => [])
    incidents.set(key, recent)
    return recent
  }

  const deliveryOf = async ({ id }: AcknowledgeableAlert, { channel }: ChannelRoute) =>
    (await reader.notifiedOf([id])).find(({ channelId }) => channelId === channel.id)?.state

  const isAudible = ({ channel, accepts }: ChannelRoute, severity: NotifiedAlert['severity'], labels: Labels) =>
    accepts(severity, labels) && silencing.of(labels, nowMs) === null && !isQuiet(channel.quietHours, severity, nowMs)

  /** Whether a more severe alert of the same series will fire within seconds. Sending both would page twice. */
  async function isAboutToRise(alert: NotifiedAlert, route: ChannelRoute): Promise<boolean> {
    if (!alert.firing || Math.abs(nowMs - alert.startsMs) >= maxRiseMs) return false
    const { thresholds = [] } = (await builtInNamed(alert.rule)) ?? {}
    for (const { severity, forMs } of thresholds) {
      const labels = { ...alert.labels, severity }
      if (severityRank[severity] <= severityRank[alert.severity] || !isAudible(route, severity, labels)) continue
      const next = (await alertsOf(alert.rule, 'pending', 'firing')).find((one) =>
        isDeepStrictEqual(labelsOf(one), labels),
      )
      if (next !== undefined && next.activeMs + forMs < alert.startsMs + maxRiseMs) return true
    }
    return false
  }

  /** Whether the alert counts a leader change that is not analyzed yet, or whose incident is about to raise an alert. */
  async function precedesIncident(alert: NotifiedAlert): Promise<boolean> {
    const rule = await ruleNamed(alert.rule)
    const cluster = rule && countsLeaderChanges(rule.measure) ? await reader.cluster(alert.cluster) : null
    if (cluster === null) return false
    const change = (await reader.leaderChanges(cluster, nowMs - detectionMs, nowMs)).findLast(({ planned }) => !planned)
    if (change === undefined) return false
    const incident = (await incidentsOf(cluster)).find(({ leaderChanges }) =>
      leaderChanges.some(({ at }) => Date.parse(at) === change.atMs),
    )
    return incident === undefined || severityRank[incident.severity] >= severityRank[alert.severity]
  }

  /** Whether the alert shows a member that may only be restarting. Its incident pages if the member stays down. */
  async function awaitsRestart(alert: NotifiedAlert): Promise<boolean> {
    const rule = alert.severity === 'warning' && alert.firing ? await ruleNamed(alert.rule) : undefined
    const cluster = rule && alert.rule !== incidentRule ? await reader.cluster(alert.cluster) : null
    if (rule === undefined || cluster === null) return false
    return (await incidentsOf(cluster)).some(
      (incident) =>
        incident.severity === 'info' &&
        lastingFaults(incident.faults).some(({ kind }) => kind === 'down') &&
        explains(incident, rule.measure, labelsAsShown(alert)),
    )
  }

  /** Returns the open alerts of the incidents that explain an alert and are at least as severe. */
  async function explaining(alert: NotifiedAlert): Promise<AcknowledgeableAlert[]> {
    if (alert.rule === incidentRule) return []
    const candidates = (await alertsOf(incidentRule, 'pending', 'firing')).filter(
      ({ cluster, severity, supersededBy }) =>
        cluster.name === alert.cluster &&
        supersededBy === null &&
        severityRank[severity] >= severityRank[alert.severity],
    )
    const cluster = candidates[0]?.cluster
    const rule = cluster && (await ruleNamed(alert.rule))
    if (cluster === undefined || rule === undefined) return []
    const found = (await incidentsOf(cluster)).filter((incident) =>
      explains(incident, rule.measure, labelsAsShown(alert)),
    )
    return candidates.filter(({ labels }) => found.some(({ id }) => id === labels.incident))
  }

  /** Whether the messages about an incident cover an alert. The incident may have grown since they were written. */
  async function isStatedBy(
    { severity, cluster, labels }: AcknowledgeableAlert,
    group: GroupDocument,
    alert: NotifiedAlert,
  ): Promise<boolean> {
    const rule = await ruleNamed(alert.rule)
    const { stated, corrections } = causesStatedFor({ labels, severity }, group)
    const incident = (await incidentsOf(cluster)).find((one) => one.id === labels.incident)
    if (rule === undefined || incident === undefined) return false
    if (countsLeaderChanges(rule.measure)) return alert.threshold <= 1 || (stated?.elections ?? 0) >= alert.threshold
    if (stated === undefined || mayCorrect(corrections)) return true
    return explainsAsStated(incident, stated, rule.measure, labelsAsShown(alert))
  }

  /** If the alert is about a member without a leader, returns the open incidents' alerts that have it as a fault. */
  async function namingFault(alert: NotifiedAlert): Promise<{ open: AcknowledgeableAlert; fault: IncidentFault }[]> {
    const { member } = alert.labels
    const rule = await builtInNamed(alert.rule)
    if (member === undefined || rule === undefined || !reportsLostLeader(rule.measure)) return []
    const isFaultOfAlert = ({ kind, members, to }: IncidentFault) =>
      (kind === 'no-leader' || kind === 'down') &&
      members.includes(member) &&
      (to === null || Date.parse(to) + maxWaitMs > (alert.endsMs ?? nowMs))
    const found = []
    for (const open of await alertsOf(incidentRule, 'firing')) {
      if (open.cluster.name !== alert.cluster || open.supersededBy !== null) continue
      const incident = (await incidentsOf(open.cluster)).find(({ id }) => id === open.labels.incident)
      const fault = incident?.faults?.find(isFaultOfAlert)
      if (fault !== undefined) found.push({ open, fault })
    }
    return found
  }

  /**
   * Whether an open incident reports the alert to the channel as a fault. That incident can be a mere warning, because
   * the others keep the quorum. The alert would page again if it joined.
   */
  async function isNamedFault(alert: NotifiedAlert, route: ChannelRoute, groupOf: GroupOf): Promise<boolean> {
    const naming = await namingFault(alert)
    if (naming.length === 0 || (await explaining(alert)).length > 0) return false
    for (const { open, fault } of naming) {
      const labels = labelsOf(open)
      if (!mayShareGroup(route, labels, alert.labels)) continue
      const { toldFaults } = await groupOf(open)
      // No update says that a member which was down has returned without a leader.
      if (fault.kind === 'no-leader' && toldFaults?.downIds?.includes(fault.id)) continue
      if (!toldFaults?.ids.includes(fault.id) && !isAudible(route, open.severity, labels)) continue
      if (['sent', 'waiting', undefined].includes(await deliveryOf(open, route))) return true
    }
    return false
  }

  /** Whether a more severe alert of an incident fires within seconds. Its page makes an update redundant. */
  async function isIncidentRising({ cluster, labels, severity }: NotifiedAlert): Promise<boolean> {
    return (await alertsOf(incidentRule, 'pending')).some(
      (next) =>
        next.cluster.name === cluster &&
        next.labels.incident === labels.incident &&
        severityRank[next.severity] > severityRank[severity] &&
        Math.abs(nowMs - next.activeMs) < maxRiseMs,
    )
  }

  /**
   * If the alert only shows an incident, or its worst part, that has ended and that the channel was told of, returns
   * when that has left the rule's window. An alert that is still firing then has a reason of its own.
   */
  async function aftermathEndOf(alert: NotifiedAlert, route: ChannelRoute): Promise<number | null> {
    const rule = await builtInNamed(alert.rule)
    const windowMs = rule === undefined ? 0 : aftermathMsOf(rule.measure)
    if (rule === undefined || windowMs === 0) return null
    const activeMs = alert.startsMs - (rule.thresholds.find((one) => one.severity === alert.severity)?.forMs ?? 0)
    for (const one of await alertsOf(incidentRule, 'resolved')) {
      const { cluster, severity, labels, endsMs } = one
      if (endsMs === null || endsMs < activeMs || endsMs + windowMs <= (alert.endsMs ?? nowMs)) continue
      if (cluster.name !== alert.cluster || severityRank[severity] < severityRank[alert.severity]) continue
      if (!mayShareGroup(route, labelsOf(one), alert.labels)) continue
      const incident = (await incidentsOf(cluster, endsMs)).find(({ id }) => id === labels.incident)
      if (incident === undefined || (incident.to === null && !incident.remainder)) continue
      if (!explains(incident.whole ?? incident, rule.measure, labelsAsShown(alert))) continue
      const delivery = await deliveryOf(one, route)
      if (delivery === 'sent' || delivery === 'waiting') return endsMs + windowMs
    }
    return null
  }

  return {
    isAboutToRise,

    /** If the messages about an incident replace an alert that cannot join them, returns when to check again. */
    coveredUntil: async (alert: NotifiedAlert, route: ChannelRoute, groupOf: GroupOf): Promise<number | null> =>
      (await isNamedFault(alert, route, groupOf)) ? nowMs + causeCheckMs : aftermathEndOf(alert, route),

    /** Returns the first cause of each firing alert that stands for an incident, by the ID of the alert. */
    async causesOf(alerts: readonly NotifiedAlert[]): Promise<Map<string, CurrentCause>> {
      const causes = new Map<string, CurrentCause>()
      for (const alert of alerts) {
        const { id, firing, labels, cluster: name } = alert
        const cluster = labels.incident !== undefined && firing ? await reader.cluster(name) : null
        const incident = cluster && (await incidentsOf(cluster)).find((one) => one.id === labels.incident)
        if (!incident) continue
        const cause = currentCauseOf(incident, nowMs)
        causes.set(id, { ...cause, isRising: await isIncidentRising(alert) })
      }
      return causes
    },

    /** Returns the silence of an incident that explains the alert. */
    async silenceOf(alert: NotifiedAlert): Promise<SilenceRow | null> {
      if (!silencing.hasIncidents) return null
      const related = [...(await explaining(alert)), ...(await namingFault(alert)).map(({ open }) => open)]
      return related.flatMap((open) => silencing.ofIncident(labelsOf(open), nowMs) ?? [])[0] ?? null
    },

    /** Returns the incident's alert whose notification an alert joins, `wait` if one is expected shortly, or null. */
    async toJoin(
      alert: NotifiedAlert,
      route: ChannelRoute,
      groupOf: GroupOf,
    ): Promise<AcknowledgeableAlert | 'wait' | null> {
      const effective = await effectiveNamed(alert.rule)
      if (effective !== undefined && isUsersRule(effective)) return null
      const reaches = (severity: NotifiedAlert['severity'], labels: Labels) =>
        isAudible(route, severity, labels) && mayShareGroup(route, labels, alert.labels)
      const ageMs = Math.abs(nowMs - alert.startsMs)
      const candidates = (await explaining(alert)).filter((one) => reaches(one.severity, labelsOf(one)))
      for (const one of candidates.filter(({ phase }) => phase === 'firing')) {
        const group = await groupOf(one)
        if (group.members.some((member) => member.told && member.alert.id === one.id)) {
          if (!(await isStatedBy(one, group, alert))) return null
          if ((await deliveryOf(one, route)) === 'sent') return one
        } else if (!(await isAboutToRise(notifiedAlertOf(one), route))) {
          // The alert is news to the incident's group, so both are sent at once in the same message.
          return one
        }
      }
      // An old alert comes here when the warning that has stood in for it rises to its severity.
      const isRising = candidates.some(
        ({ phase, activeMs }) => phase === 'pending' && Math.abs(nowMs - activeMs) < maxRiseMs,
      )
      if (candidates.length > 0) return ageMs < maxWaitMs || isRising ? 'wait' : null
      const { cluster, severity } = alert
      const isEarly =
        reaches(severity, { alertname: incidentRule, cluster, severity }) &&
        ((ageMs < detectionMs && (earlyRules.includes(alert.rule) || (await precedesIncident(alert)))) ||
          (ageMs < maxRestartMs && (await awaitsRestart(alert))))
      return isEarly && (await ruleNamed(incidentRule))?.enabled ? 'wait' : null
    },
  }
}
