import { type Cluster, type Incident, isChangeEvent } from '../../../contract'
import type { FailureLog } from '../../../core/failureLog'
import {
  clusterHealth,
  clusterProblems,
  formatHealth,
  memberCountMissingFrom,
  quotaProblems,
  timeToQuota,
} from '../../../format/clusterHealth'
import { unhedgedTitle } from '../../../format/incident'
import { progressText } from '../../../format/incidentFaults'
import { pauseCaution } from '../../../format/pauseCaution'
import { needsRecovery } from '../../../format/recovery/needsRecovery'
import { severityRank } from '../../../format/severity'
import { clusterOf } from '../../../history/common/scope'
import { clusterItem } from '../../../history/members/clusterItem'
import { presentOf } from '../../../members/presentOf'
import type { StoreReader } from '../../../store'
import { builtInNamed } from '../../builtin'
import { quotaFullSummary } from '../../builtin/databaseRules'
import { incidentDescription, incidentSummary } from '../../builtin/memberRules'
import { labelsAsShown } from '../../evaluation/shownNames'
import { topicOf } from '../../rules/topicOf'
import { hasCauseEnded } from '../incidents/corrections'
import { countsLeaderChanges, explains } from '../incidents/explains'
import { recentIncidents } from '../incidents/incidentAlerts'
import { type Context, correctionOf, type NotificationReason, type NotifiedAlert } from '../notification'
import { bestEffort } from './bestEffort'
import { type EventTimes, eventTimes } from './eventTimes'
import { explain } from './explain'
import { incidentBrief } from './incidentBrief'
import { causeLine, incidentText } from './incidentText'
import { incidentTitleLength } from './messageText'
import { shortHealthOf, stillFiringText } from './presentState'
import { quotesHistory } from './renderMessage'
import { ruleFinder, withRuleTexts } from './ruleTexts'
import { clockIn, dateTimeIn } from './zonedTime'

/** The message that an alert is part of. */
interface Message {
  readonly timeZone?: string | undefined
  readonly alerts: readonly NotifiedAlert[]
}

export type WithContext = (
  alert: NotifiedAlert,
  reason?: NotificationReason,
  message?: Message,
) => Promise<NotifiedAlert>

const problemsLimit = 3

/**
 * Adds the cluster's health to the alerts of one planning cycle, and the likely cause to those that are firing. Both
 * are read when a notification is queued, so they are current for a repeat too. A part that cannot be read in time is
 * omitted, because a notification without context is better than none. The cause of a failing object has recorded
 * text, so `renderMessage` adds that.
 */
export function contextAt(reader: StoreReader, nowMs: number, failureLog: FailureLog): WithContext {
  const scope = { reader, nowMs, version: '' }
  // The reads are cached, because a cycle can contain hundreds of alerts of the same rule and cluster.
  const clusters = bestEffort<Cluster>(failureLog, 'cannot add cluster health to a notification')
  const explanations = bestEffort<Context | null>(failureLog, 'cannot add the cause to a notification')
  const ruleOf = ruleFinder(reader)
  const times = bestEffort<EventTimes>(failureLog, 'cannot add the times of an event to a notification')
  const timesOf = (alert: NotifiedAlert) => {
    const { cluster, rule, threshold, activeMs, endsMs, labels, value, evaluatedMs } = alert
    const duration = alert.unit === 'seconds' && [value, evaluatedMs]
    const key = [cluster, rule, threshold, activeMs, endsMs, labels.incident, duration, alert.event]
    return times(JSON.stringify(key), async () =>
      eventTimes(reader, await clusterOf(scope, cluster), alert, (await ruleOf(alert))?.measure),
    )
  }
  const explained = async (
    alert: NotifiedAlert,
    cluster: Cluster,
    isUpdate: boolean,
    { timeZone }: Message,
  ): Promise<Context | null> => {
    const clock = clockIn(timeZone)
    const rule = await ruleOf(alert)
    const row = await clusterOf(scope, cluster.name)
    if (rule === undefined) return null
    // Replace the summary too, because the cause or forecast may have changed since the rule was evaluated.
    const summarized = (text: string) => {
      const summary = `${cluster.name}: ${text}`
      return { summary, annotations: { ...alert.annotations, summary } }
    }
    if (alert.labels.incident === undefined) {
      // An alert is sent apart from a less severe incident, which its receiver may never have been told about.
      const milder = (await recentIncidents(reader, row, nowMs).catch(() => [])).find(
        (one) =>
          one.to === null &&
          severityRank[one.severity] < severityRank[alert.severity] &&
          !countsLeaderChanges(rule.measure) &&
          explains(one, rule.measure, labelsAsShown(alert)),
      )
      const own = await explain({ reader, row, cluster, rule, alert, nowMs, clock })
      const cause = milder && causeLine(milder)
      const surroundings = [cause, own?.surroundings].filter(Boolean).join('\n')
      const [first] = milder?.causes ?? []
      const brief = cause
        ? { cause: `${unhedgedTitle(milder)}.`, next: first?.firstStep ?? first?.nextStep }
        : own?.brief
      const forecast = rule.annotations.summary === quotaFullSummary ? timeToQuota(cluster, nowMs) : null
      return surroundings
        ? { surroundings, brief, ...(forecast && summarized(`database full in ${forecast.left}`)) }
        : null
    }
    const incident = (await recentIncidents(reader, row, nowMs)).find(({ id }) => id === alert.labels.incident)
    if (incident === undefined) return null
    // The cluster's status shows a disarmed alarm some seconds before the incident does.
    const isDisarmed =
      incident.causes[0]?.kind === 'quota-exceeded' &&
      cluster.state === 'live' &&
      cluster.alarmsKnown &&
      cluster.alarms.length === 0
    const title =
      (incident.to ?? incident.quietSince) || (isDisarmed && incident.causes[0]?.fact)
        ? `${incident.title} (already over)`
        : incident.title
    // A critical alert ends seconds after its part of the incident. Its resolution must not get the title of the rest.
    const isEnding =
      severityRank[incident.severity] < severityRank[alert.severity] && !(incident.to ?? incident.quietSince)
    const { summary, annotations } =
      rule.annotations.summary === incidentSummary && !isEnding ? summarized(title) : alert
    // The incident's own text replaces the rule's generic description.
    const specific = Object.entries(annotations).filter(([, text]) => text !== incidentDescription)
    const recovery = incident.to === null && needsRecovery(incident) && { needsRecovery: true }
    const isOutdated = isDisarmed || (isUpdate && hasCauseEnded(incident))
    const shown = isOutdated ? withoutAdvice(incident) : incident
    // A summary that the title cuts is repeated in the text.
    const isCut = `[critical] ${summary}`.length > incidentTitleLength
    const heading = [
      summary,
      isCut && summary,
      correctionOf(alert),
      recovery && 'Recovery: URL',
      needsSpace(alert, cluster) && 'Steps: URL',
    ]
      .filter(Boolean)
      .join(' ')
    const saysOver = title !== incident.title && rule.annotations.summary === incidentSummary
    const progress = alert.faultNews && progressText(incident.faults ?? [], alert.faultNews)
    const brief = {
      ...incidentBrief(shown, shortHealthOf(cluster, nowMs, timeZone, incident.causes[0]?.kind), heading, nowMs),
      saysOver,
      // The text about the progress names every fault that lasts.
      ...(progress && { progress: progress.full, shortProgress: progress.short, also: [] }),
    }
    return {
      surroundings: incidentText(shown, clock),
      brief,
      summary,
      annotations: Object.fromEntries(specific),
      ...recovery,
    }
  }
  const remainders = bestEffort<string | null>(failureLog, 'cannot add what still fires to a notification')
  const cautions = bestEffort<string | null>(failureLog, 'cannot check the fault tolerance for a step')
  const cautionFor = ({ rule, cluster }: NotifiedAlert) =>
    builtInNamed(rule)?.pausesMember
      ? cautions(
          cluster,
          async () => pauseCaution(presentOf(await reader.cluster(cluster), nowMs)?.members ?? [])?.text ?? null,
        )
      : null
  const withContext: WithContext = async (alert, reason, message = { alerts: [alert] }) => {
    const isUpdate = reason === 'updated'
    const cluster = await clusters(alert.cluster, async () => clusterItem(scope, await clusterOf(scope, alert.cluster)))
    if (cluster === null) return alert
    const { incident, member = null } = alert.labels
    const subject = incident ?? member
    const key = JSON.stringify([
      alert.cluster,
      alert.rule,
      alert.severity,
      alert.startsMs,
      subject,
      isUpdate && [alert.earlierCause],
      alert.faultNews,
      message.timeZone,
    ])
    const isChange = isChangeEvent(alert)
    const rule = await ruleOf(alert).catch(() => undefined)
    const isAboutEtcd = rule !== undefined && !['keys', 'recording'].includes(topicOf(rule.measure))
    const health = isAboutEtcd ? shortHealthOf(cluster, nowMs, message.timeZone) : undefined
    const explanation =
      alert.firing && !isChange ? await explanations(key, () => explained(alert, cluster, isUpdate, message)) : null
    const hasEnded = !alert.firing && !isChange
    const isResolution = hasEnded && reason !== 'test' && !message.alerts[0]?.firing
    const stillFiring = isResolution ? await remainders(alert.cluster, () => stillFiringText(scope, cluster)) : null
    return {
      ...alert,
      health: healthLine(cluster, nowMs, explanation?.surroundings ?? '', message.timeZone),
      ...(alert.firing && cluster.quorum.state === 'lost' && { needsRecovery: true }),
      ...(needsSpace(alert, cluster) && { needsSpace: true }),
      ...explanation,
      brief: { health, ...explanation?.brief, ...(stillFiring && { stillFiring }) },
      ...(!isChange && (await timesOf(alert))),
    }
  }
  return async (given, reason, message) => {
    const alert = await withContext(given, reason, message)
    if (!alert.firing || quotesHistory(alert)) return alert
    const rule = await ruleOf(alert).catch(() => undefined)
    return { ...alert, brief: withRuleTexts(alert, rule, await cautionFor(alert)) }
  }
}

const needsSpace = ({ firing, labels }: NotifiedAlert, { alarms }: Cluster) =>
  firing &&
  (labels.incident !== undefined || labels.type === 'NOSPACE') &&
  alarms.some(({ type }) => type === 'NOSPACE')

/** The advice for a condition that has ended can contradict the repair that is under way. */
function withoutAdvice(incident: Incident): Incident {
  const nextStep = 'This condition has ended. Open the incident to see what is left to do.'
  return {
    ...incident,
    causes: incident.causes.map((cause) => ({ ...cause, check: null, nextStep, firstStep: nextStep })),
  }
}

/** The line includes its time, because a receiver that was down gets the notification later. */
function healthLine(current: Cluster, nowMs: number, surroundings: string, timeZone?: string): string {
  // Omit the quota forecast from the health line if `surroundings`, the next line, already contains it.
  const isRepeated = quotaProblems(current, nowMs).some(({ label }) => surroundings.includes(label))
  const cluster = isRepeated ? { ...current, quota: { ...current.quota, fullAt: null } } : current
  const time = dateTimeIn(timeZone)
  const findings = [
    clusterHealth(cluster, nowMs, time),
    ...clusterProblems(cluster, nowMs, time).slice(1, problemsLimit),
  ]
  // Several findings can have the member count as their label or detail. It is stated once.
  const sentences = findings.map((one, at) =>
    findings.slice(0, at).some((earlier) => formatHealth(earlier).includes(one.label)) ? one.detail : formatHealth(one),
  )
  const count = memberCountMissingFrom(findings, cluster) ?? []
  return `Current health (${clockIn(timeZone)(nowMs)}): ${sentences.concat(count).join('. ')}.`
}
