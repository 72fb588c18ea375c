import { type Cluster, isChangeEvent, type Member } from '../../../contract'
import type { FailureLog } from '../../../core/failureLog'
import {
  clusterHealth,
  clusterProblems,
  formatHealth,
  memberCountBeside,
  memberCountMissingFrom,
  quotaProblems,
  timeToQuota,
} from '../../../format/clusterHealth'
import { defragmentCaution } from '../../../format/defragmentWarning'
import { unhedgedTitle } from '../../../format/incident'
import { pauseCaution } from '../../../format/pauseCaution'
import { severityRank } from '../../../format/severity'
import { clusterOf } from '../../../history/common/scope'
import { clusterItem } from '../../../history/members/clusterItem'
import { presentOf } from '../../../members/presentOf'
import type { StoreReader } from '../../../store'
import { builtInNamed } from '../../builtin'
import { quotaFullSummary } from '../../builtin/databaseRules'
import { labelsAsShown } from '../../evaluation/shownNames'
import { topicOf } from '../../rules/topicOf'
import { countsLeaderChanges, explains } from '../incidents/explains'
import { recentIncidents } from '../incidents/incidentAlerts'
import { presentIncident } from '../incidents/presentIncident'
import type { Context, NotificationReason, NotifiedAlert } from '../notification'
import { bestEffort } from './bestEffort'
import { type EventTimes, eventTimes } from './eventTimes'
import { explain } from './explain'
import { endedIncidentContext, firingIncidentContext } from './incidentContext'
import { causeLine } from './incidentText'
import { needsSpace, shortHealthOf, stillFiring } from './presentState'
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
/** An incident has the end of a fault well within this time. */
const recentMs = 120_000

/**
 * Adds the cluster's health at one time to alerts, and the likely cause to those that are firing. It replaces what an
 * earlier call has added, so it describes a message when it is queued and again if it has waited. A part that cannot be read in time is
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
    const { cluster, rule, threshold, activeMs, endsMs, value, evaluatedMs } = alert
    const duration = alert.unit === 'seconds' && [value, evaluatedMs]
    return times(JSON.stringify([cluster, rule, threshold, activeMs, endsMs, duration]), async () =>
      eventTimes(reader, await clusterOf(scope, cluster), alert, (await ruleOf(alert))?.measure),
    )
  }
  const ofIncident = async (
    alert: NotifiedAlert,
    cluster: Cluster,
    reason: NotificationReason | undefined,
    { timeZone }: Message,
  ) => {
    const rule = await ruleOf(alert)
    const row = await clusterOf(scope, cluster.name)
    const found = await reader.incident(row, alert.labels.incident ?? '')
    if (found === null) return null
    const states = found.record.isOpen ? await reader.memberStates(row, nowMs - recentMs, nowMs) : []
    const incident = presentIncident(found.record, { present: presentOf(row, nowMs), states, nowMs }, alert.pagesFor)
    if (!alert.firing) return endedIncidentContext({ alert, incident, nowMs })
    return rule ? firingIncidentContext({ alert, incident, rule, cluster, reason, timeZone, nowMs }) : null
  }
  const ofRule = async (alert: NotifiedAlert, cluster: Cluster, { timeZone }: Message): Promise<Context | null> => {
    const rule = await ruleOf(alert)
    const row = await clusterOf(scope, cluster.name)
    if (rule === undefined) return null
    // An alert is sent apart from a less severe incident, which its receiver may never have been told about.
    const milder = (await recentIncidents(reader, row, nowMs).catch(() => [])).find(
      (one) =>
        one.to === null &&
        severityRank[one.severity] < severityRank[alert.severity] &&
        !countsLeaderChanges(rule.measure) &&
        explains(one, rule.measure, labelsAsShown(alert)),
    )
    const own = await explain({ reader, row, cluster, rule, alert, nowMs, clock: clockIn(timeZone) })
    const cause = milder && causeLine(milder)
    const surroundings = [cause, own?.surroundings].filter(Boolean).join('\n')
    const [first] = milder?.causes ?? []
    const brief = cause ? { cause: `${unhedgedTitle(milder)}.`, next: first?.firstStep ?? first?.nextStep } : own?.brief
    // The forecast may have changed since the rule was evaluated.
    const forecast = rule.annotations.summary === quotaFullSummary ? timeToQuota(cluster, nowMs) : null
    const summary = forecast && `${cluster.name}: database full in ${forecast.left}`
    if (!surroundings) return null
    const state = cause ? undefined : own?.state
    return {
      surroundings,
      brief,
      ...(state && { state }),
      ...(summary && { summary, annotations: { ...alert.annotations, summary } }),
    }
  }
  const remainders = bestEffort<Awaited<ReturnType<typeof stillFiring>>>(
    failureLog,
    'cannot add what still fires to a notification',
  )
  const memberLists = bestEffort<readonly Member[]>(failureLog, 'cannot check the fault tolerance for a step')
  const membersOf = ({ cluster }: NotifiedAlert) =>
    memberLists(cluster, async () => presentOf(await reader.cluster(cluster), nowMs)?.members ?? [])

  /** Adds the step of the rule, unless the context has a better one. */
  async function withStep(alert: NotifiedAlert): Promise<NotifiedAlert> {
    if (!alert.firing || quotesHistory(alert)) return alert
    const rule = await ruleOf(alert).catch(() => undefined)
    const defragments = builtInNamed(alert.rule)?.defragments && !alert.isOver && !alert.brief?.next
    if (!defragments) return { ...alert, brief: withRuleTexts(alert, rule, null) }
    const members = (await membersOf(alert)) ?? []
    const step = { faults: [], members: [], pausesMember: true, caution: pauseCaution(members)?.kind ?? null }
    const brief = withRuleTexts(alert, rule, defragmentCaution(members, members))
    return { ...alert, brief, state: { ...alert.state, step } }
  }

  /** What has ended keeps the cause and the times that it was queued with. */
  function contextOf(alert: NotifiedAlert, cluster: Cluster, reason: NotificationReason | undefined, message: Message) {
    const { incident, member = null } = alert.labels
    if (isChangeEvent(alert)) return null
    if (alert.isOver || (!alert.firing && (alert.brief !== undefined || incident === undefined))) {
      const { brief: { cause, evidence, also } = {}, state: { faults, titleFaults } = {} } = alert
      return {
        brief: { cause, evidence, also },
        state: { ...(faults && { faults, titleFaults }) },
      }
    }
    if (incident !== undefined) {
      const key = [alert.id, reason, alert.earlierCause, alert.faultNews, alert.pagesFor, alert.subject]
      const id = JSON.stringify([...key, alert.firing, message.timeZone])
      return explanations(id, () => ofIncident(alert, cluster, reason, message))
    }
    const key = [alert.cluster, alert.rule, alert.severity, alert.startsMs, member, message.timeZone]
    return explanations(JSON.stringify(key), () => ofRule(alert, cluster, message))
  }

  return async (given, reason, message = { alerts: [given] }) => {
    const cluster = await clusters(given.cluster, async () => clusterItem(scope, await clusterOf(scope, given.cluster)))
    const rule = await ruleOf(given).catch(() => undefined)
    // A message that was described before keeps its texts if nothing can be read now.
    if (cluster === null) return given.brief ? given : withStep(given)
    const context: Context | null = await contextOf(given, cluster, reason, message)
    if (context === null && given.brief && given.labels.incident !== undefined) return given
    const { surroundings, brief, state, needsRecovery, needsSpace: _, ...alert } = given
    const isChange = isChangeEvent(alert)
    const isAboutEtcd = rule !== undefined && !['keys', 'recording'].includes(topicOf(rule.measure))
    const health = isAboutEtcd ? shortHealthOf(cluster, nowMs, message.timeZone) : undefined
    const isResolution = alert.firing
      ? alert.isOver || context?.brief?.saysOver
      : !isChange && reason !== 'test' && !message.alerts[0]?.firing
    const left = isResolution ? await remainders(alert.cluster, () => stillFiring(scope, cluster)) : null
    const { text: leftText, ...others } = left ?? {}
    const hasCount = isAboutEtcd && memberCountBeside('', cluster) !== null
    const isLost = alert.firing && !alert.isOver && cluster.quorum.state === 'lost'
    const stated = { ...(hasCount && { healthyMembers: cluster.quorum.healthy }), ...context?.state, ...others }
    const { needsRecovery: isDamaged, state: __, ...texts } = context ?? {}
    return withStep({
      ...alert,
      health: healthLine(cluster, nowMs, context?.surroundings ?? '', message.timeZone),
      ...((isLost || isDamaged) && { needsRecovery: true }),
      ...(needsSpace(alert, cluster) && { needsSpace: true }),
      ...texts,
      brief: { health, ...context?.brief, ...(leftText && { stillFiring: leftText }) },
      ...((isAboutEtcd || left) && { state: stated }),
      ...(!isChange && alert.labels.incident === undefined && brief === undefined && (await timesOf(alert))),
    })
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
