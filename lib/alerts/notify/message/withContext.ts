import { type Cluster, type Incident, isChangeEvent } from '../../../contract'
import type { FailureLog } from '../../../core/failureLog'
import { clusterHealth, clusterProblems, formatHealth, quotaProblems, timeToQuota } from '../../../format/clusterHealth'
import { needsRecovery } from '../../../format/recovery/needsRecovery'
import { severityRank } from '../../../format/severity'
import { operationsOfChanges } from '../../../query/changes/operationsOfChanges'
import { clusterOf } from '../../../query/common/scope'
import { clusterItem } from '../../../query/service/clusters'
import type { ClusterRow, StoreReader } from '../../../store'
import { builtInRules } from '../../builtin'
import { quotaFullSummary } from '../../builtin/databaseRules'
import { incidentDescription, incidentSummary } from '../../builtin/memberRules'
import { effectiveRules } from '../../rules/effectiveRules'
import { hasCauseEnded } from '../incidents/corrections'
import { countsLeaderChanges, explains } from '../incidents/explains'
import { recentIncidents } from '../incidents/incidentAlerts'
import type { NotificationReason, NotifiedAlert } from '../notification'
import { type EventTimes, eventTimes } from './eventTimes'
import { explain } from './explain'
import { causeLine, churnLine, incidentText } from './incidentText'
import { problemContext } from './problemContext'
import { describeChange, withholdValues, withKnownQuote } from './withholdValues'
import { workloadContext } from './workloadContext'
import { clockIn, dateTimeIn } from './zonedTime'

/** The message that an alert is part of. */
interface Message {
  readonly timeZone?: string | undefined
  readonly quoteValues?: boolean | undefined
  readonly alerts: readonly NotifiedAlert[]
}

export type WithContext = (
  alert: NotifiedAlert,
  reason?: NotificationReason,
  message?: Message,
) => Promise<NotifiedAlert>

/** The fields of an alert that are set or replaced once its likely cause is known. */
type Explanation = Partial<Pick<NotifiedAlert, 'surroundings' | 'summary' | 'annotations' | 'needsRecovery' | 'churn'>>

const problemsLimit = 3
/** The timeout is long because the first read of a cause also loads Prisma, which takes seconds on a busy machine. */
const readTimeoutMs = 15_000

/**
 * Adds the cluster's health to the alerts of one planning cycle, and the likely cause to those that are firing. Both
 * are read when a notification is queued, so they are current for a repeat too. A part that cannot be read in time is
 * omitted, because a notification without context is better than none.
 */
export function contextAt(reader: StoreReader, nowMs: number, failureLog: FailureLog): WithContext {
  const scope = { reader, nowMs, version: '' }
  // The reads are cached, because a cycle can contain hundreds of alerts of the same rule and cluster.
  const clusters = bestEffort<Cluster>(failureLog, 'cannot add cluster health to a notification')
  const explanations = bestEffort<Explanation | null>(failureLog, 'cannot add the cause to a notification')
  let rules: Promise<ReturnType<typeof effectiveRules>> | undefined
  const ruleOf = async (alert: NotifiedAlert) => {
    rules ??= reader.alertRules().then((rows) => effectiveRules(builtInRules, rows))
    return (await rules).find((one) => one.unused === null && one.rule.name === alert.rule)?.rule
  }
  const times = bestEffort<EventTimes>(failureLog, 'cannot add the times of an event to a notification')
  const timesOf = (alert: NotifiedAlert) => {
    const { cluster, rule, threshold, activeMs, endsMs, labels, value, evaluatedMs } = alert
    const duration = alert.unit === 'seconds' && [value, evaluatedMs]
    return times(JSON.stringify([cluster, rule, threshold, activeMs, endsMs, labels.incident, duration]), async () =>
      eventTimes(reader, await clusterOf(scope, cluster), alert, (await ruleOf(alert))?.measure),
    )
  }
  const operations = bestEffort<ReadonlyMap<string, NotifiedAlert['operation']>>(
    failureLog,
    'cannot group the changes of a notification',
  )
  // Listing the IDs for each alert would take quadratic time. All alerts of a message belong to one cluster.
  const byMessage = new Map<Message, ReturnType<typeof operations>>()
  const operationOf = async ({ cluster, annotations }: NotifiedAlert, message: Message) => {
    if (!byMessage.has(message)) {
      const ids = message.alerts.flatMap((one) => one.annotations.change_id ?? [])
      byMessage.set(
        message,
        operations(`${cluster} ${ids}`, () => operationsOfChanges(scope, cluster, ids)),
      )
    }
    return (await byMessage.get(message))?.get(annotations.change_id ?? '')
  }
  const explained = async (
    alert: NotifiedAlert,
    cluster: Cluster,
    isUpdate: boolean,
    { timeZone, quoteValues }: Message,
  ): Promise<Explanation | null> => {
    const clock = clockIn(timeZone)
    const { problem } = alert.annotations
    const ofProblem = problem === undefined ? null : await problemContext(scope, cluster.name, problem, quoteValues)
    if (ofProblem !== null) return { surroundings: ofProblem }
    const ofWorkload = await workloadContext(scope, alert, quoteValues)
    if (ofWorkload !== null) return { surroundings: ofWorkload }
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
          explains(one, rule.measure, alert.labels),
      )
      const lines = [milder && causeLine(milder), await explain({ reader, row, cluster, rule, alert, nowMs, clock })]
      const surroundings = lines.filter((line) => line).join('\n') || null
      const forecast = rule.annotations.summary === quotaFullSummary ? timeToQuota(cluster, nowMs) : null
      return surroundings === null
        ? null
        : { surroundings, ...(forecast && summarized(`database full in ${forecast.left}`)) }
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
    const { summary, annotations } = rule.annotations.summary === incidentSummary ? summarized(title) : alert
    // The incident's own text replaces the rule's generic description.
    const specific = Object.entries(annotations).filter(([, text]) => text !== incidentDescription)
    const recovery = incident.to === null && needsRecovery(incident) && { needsRecovery: true }
    const isOutdated = isUpdate && (await hasCauseEnded(reader, row, incident, nowMs))
    const surroundings = incidentText(isOutdated ? withoutAdvice(incident) : incident, clock)
    return { surroundings, churn: churnLine(incident), summary, annotations: Object.fromEntries(specific), ...recovery }
  }
  const withContext: WithContext = async (alert, reason, message = { alerts: [alert] }) => {
    const isUpdate = reason === 'updated'
    const cluster = await clusters(alert.cluster, async () => clusterItem(scope, await clusterOf(scope, alert.cluster)))
    if (cluster === null) return alert
    const { incident, kind, member = null } = alert.labels
    const subject = alert.annotations.problem ?? incident ?? (kind === undefined ? member : alert.labels)
    const key = JSON.stringify([
      alert.cluster,
      alert.rule,
      alert.severity,
      alert.startsMs,
      subject,
      isUpdate,
      message.timeZone,
      message.quoteValues,
    ])
    const explanation = alert.firing
      ? await explanations(key, () => explained(alert, cluster, isUpdate, message))
      : null
    return {
      ...alert,
      health: healthLine(cluster, nowMs, explanation?.surroundings ?? '', message.timeZone),
      ...(alert.firing && cluster.quorum.state === 'lost' && { needsRecovery: true }),
      ...explanation,
      ...(isChangeEvent(alert) ? { operation: await operationOf(alert, message) } : await timesOf(alert)),
    }
  }
  const rows = bestEffort<ClusterRow | null>(failureLog, 'cannot read the cluster of a notification')
  const descriptions = bestEffort<string | null>(failureLog, 'cannot describe a change in a notification')
  const descriptionOf = ({ cluster, annotations: { change_id: id } }: NotifiedAlert) =>
    descriptions(`${cluster} ${id}`, async () =>
      describeChange(reader, await rows(cluster, () => reader.cluster(cluster)), id),
    )
  return async (given, reason, message) => {
    if (message?.quoteValues) return withContext(given, reason, message)
    const alert = await withContext(await withKnownQuote(reader, given), reason, message)
    return withholdValues(alert, alert.quotedSummary ? await descriptionOf(alert) : null)
  }
}

/** The advice for a condition that has ended can contradict the repair that is under way. */
function withoutAdvice(incident: Incident): Incident {
  const nextStep = 'This condition has ended. Open the incident to see what is left to do.'
  return { ...incident, causes: incident.causes.map((cause) => ({ ...cause, check: null, nextStep })) }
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
  return `Current health (${clockIn(timeZone)(nowMs)}): ${sentences.join('. ')}.`
}

/** Reads once per key. A failure or a timeout is logged and results in null. */
function bestEffort<T>(failureLog: FailureLog, failure: string) {
  const results = new Map<string, Promise<T | null>>()
  const attempt = async (read: () => Promise<T>): Promise<T | null> => {
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(new Error('the database did not respond in time')), readTimeoutMs)
    })
    let value: T | null = null
    await failureLog.run(failure, async () => {
      value = await Promise.race([read(), timeout])
    })
    clearTimeout(timer)
    return value
  }
  return (key: string, read: () => Promise<T>) => {
    const result = results.get(key) ?? attempt(read)
    results.set(key, result)
    return result
  }
}
