import { severityRank } from '../../../format/severity'
import { findIncidents } from '../../../incidents/findIncidents'
import { recurrenceMs } from '../../../incidents/groupIncidents'
import { asOfNow } from '../../../incidents/present'
import type { AcknowledgeableAlert, ClusterRef, SilenceRow, StoreReader } from '../../../store'
import { builtInRules } from '../../builtin'
import { incidentRule } from '../../builtin/memberRules'
import { effectiveRules, isUsersRule } from '../../rules/effectiveRules'
import { labelsOf, type NotifiedAlert } from '../notification'
import { isQuiet } from '../quietHours'
import type { ChannelRoute } from '../routes'
import type { Silencing } from '../silencing'
import { type CurrentCause, currentCauseOf, hasCauseEnded, type RecentIncident } from './corrections'
import { countsLeaderChanges, explains } from './explains'

/** The longest time that an alert waits for the notification of an incident that explains it. */
const maxWaitMs = 45_000
/** These rules fire at once, before the incident that always follows them has been detected. */
const earlyRules = ['etcdAlarm', 'etcdHashDivergence']
const detectionMs = 25_000

/** Returns the incidents whose alerts can still be open. An alert resolves only after `recurrenceMs`. */
export const recentIncidents = (
  reader: StoreReader,
  cluster: ClusterRef,
  nowMs: number,
): Promise<readonly RecentIncident[]> =>
  findIncidents({ reader, nowMs }, cluster, { fromMs: nowMs - 2 * recurrenceMs, toMs: nowMs }, 50).then((all) =>
    all.map((one) => ({ ...asOfNow(one), allCauses: one.causes })),
  )

export type IncidentAlerts = ReturnType<typeof incidentAlertsAt>

/** Relates alerts to the incidents that explain them. Its reads are cached, so create one per cycle or request. */
export function incidentAlertsAt(reader: StoreReader, silencing: Silencing, nowMs: number, read = recentIncidents) {
  let open: Promise<readonly AcknowledgeableAlert[]> | undefined
  let rules: Promise<ReturnType<typeof effectiveRules>> | undefined
  const incidents = new Map<number, Promise<readonly RecentIncident[]>>()

  async function effectiveNamed(name: string) {
    rules ??= reader.alertRules().then((rows) => effectiveRules(builtInRules, rows))
    return (await rules).find(({ unused, rule }) => unused === null && rule.name === name)
  }
  const ruleNamed = async (name: string) => (await effectiveNamed(name))?.rule

  function incidentsOf(cluster: ClusterRef): Promise<readonly RecentIncident[]> {
    // An incident that cannot be read explains nothing, so the alert is sent by itself.
    const recent = incidents.get(cluster.id) ?? read(reader, cluster, nowMs).catch(() => [])
    incidents.set(cluster.id, recent)
    return recent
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

  /** Returns the open alerts of the incidents that explain an alert and are at least as severe. */
  async function explaining(alert: NotifiedAlert): Promise<AcknowledgeableAlert[]> {
    if (alert.rule === incidentRule) return []
    open ??= reader.alerts({ rule: incidentRule, phases: ['pending', 'firing'] }, { limit: 1_000, after: null })
    const candidates = (await open).filter(
      ({ cluster, severity, supersededBy }) =>
        cluster.name === alert.cluster &&
        supersededBy === null &&
        severityRank[severity] >= severityRank[alert.severity],
    )
    const cluster = candidates[0]?.cluster
    const rule = cluster && (await ruleNamed(alert.rule))
    if (cluster === undefined || rule === undefined) return []
    const found = (await incidentsOf(cluster)).filter((incident) => explains(incident, rule.measure, alert.labels))
    return candidates.filter(({ labels }) => found.some(({ id }) => id === labels.incident))
  }

  /** An incident that was sent after one election says nothing about the churn that followed it. */
  async function isStatedBy(
    { cluster, labels, startsMs }: AcknowledgeableAlert,
    alert: NotifiedAlert,
  ): Promise<boolean> {
    const rule = await ruleNamed(alert.rule)
    if (rule === undefined || alert.threshold <= 1 || !countsLeaderChanges(rule.measure)) return true
    const incident = (await incidentsOf(cluster)).find(({ id }) => id === labels.incident)
    const stated = incident?.leaderChanges.filter(({ planned, at }) => !planned && Date.parse(at) <= (startsMs ?? 0))
    return (stated?.length ?? 0) >= alert.threshold
  }

  return {
    /** Returns the first cause of each firing alert that stands for an incident, by the ID of the alert. */
    async causesOf(alerts: readonly NotifiedAlert[]): Promise<Map<string, CurrentCause>> {
      const causes = new Map<string, CurrentCause>()
      for (const { id, firing, labels, cluster: name } of alerts) {
        const cluster = labels.incident !== undefined && firing ? await reader.cluster(name) : null
        const incident = cluster && (await incidentsOf(cluster)).find((one) => one.id === labels.incident)
        if (incident) causes.set(id, currentCauseOf(incident, await hasCauseEnded(reader, cluster, incident, nowMs)))
      }
      return causes
    },

    /** Returns the silence of an incident that explains the alert. */
    async silenceOf(alert: NotifiedAlert): Promise<SilenceRow | null> {
      if (!silencing.hasIncidents) return null
      return (await explaining(alert)).flatMap((one) => silencing.ofIncident(labelsOf(one), nowMs) ?? [])[0] ?? null
    },

    /** Returns the incident's alert whose notification an alert joins, `wait` if one is expected shortly, or null. */
    async toJoin(
      alert: NotifiedAlert,
      { channel, accepts }: ChannelRoute,
    ): Promise<AcknowledgeableAlert | 'wait' | null> {
      const effective = await effectiveNamed(alert.rule)
      if (effective !== undefined && isUsersRule(effective)) return null
      const reaches = (severity: NotifiedAlert['severity'], labels: Record<string, string>) =>
        accepts(severity, labels) &&
        channel.groupBy.every((name) => labels[name] === alert.labels[name]) &&
        silencing.of(labels, nowMs) === null &&
        !isQuiet(channel.quietHours, severity, nowMs)
      const ageMs = Math.abs(nowMs - alert.startsMs)
      const candidates = (await explaining(alert)).filter((one) => reaches(one.severity, labelsOf(one)))
      for (const one of candidates.filter(({ phase }) => phase === 'firing')) {
        const delivery = (await reader.notifiedOf([one.id])).find(({ channelId }) => channelId === channel.id)
        // If nothing is queued yet, both alerts are sent in the same message.
        if (delivery === undefined) return one
        if (!(await isStatedBy(one, alert))) return null
        if (delivery.state === 'sent') return one
      }
      if (candidates.length > 0) return ageMs < maxWaitMs ? 'wait' : null
      const { cluster, severity } = alert
      const isEarly =
        ageMs < detectionMs &&
        reaches(severity, { alertname: incidentRule, cluster, severity }) &&
        (earlyRules.includes(alert.rule) || (await precedesIncident(alert)))
      return isEarly && (await ruleNamed(incidentRule))?.enabled ? 'wait' : null
    },
  }
}
