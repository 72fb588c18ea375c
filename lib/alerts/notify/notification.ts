import { z } from 'zod'
import { changeRecord, incidentFault, isChangeEvent, severity, type Wording, wording } from '../../contract'
import { endExplanationOf } from '../../format/endReasons'
import type { AcknowledgeableAlert } from '../../store'
import { runbookOf } from '../builtin'
import { hasQuotes, textOf } from '../rules/wording'

/**
 * The format-independent content of a notification. The outbox stores it, and each sender converts it for its receiver.
 * The alerts are those of the time when it was queued. Their texts are brought up to date when it is sent.
 */
const labels = z.record(z.string(), z.string())

/** What a reader needs first. `surroundings` and `health` have the details for programs and templates. */
const brief = z.object({
  impact: z.string().optional(),
  health: z.string().optional(),
  cause: z.string().optional(),
  /** Replaces `cause` if the summary already names the cause. */
  evidence: z.string().optional(),
  next: z.string().optional(),
  /** True if the summary says that the incident is over. */
  saysOver: z.boolean().optional(),
  /** A shortened message keeps the leader churn, and the other faults at the same time. */
  churn: z.string().optional(),
  also: z.array(z.string()).optional(),
  /** Which faults of an incident have ended or begun. It is the title of an update. */
  progress: z.string().optional(),
  shortProgress: z.string().optional(),
  /** In a resolution, what else is wrong with the cluster's etcd. */
  stillFiring: z.string().optional(),
})
export type Brief = z.infer<typeof brief>

/** What the texts of an alert say about etcd, for programs. */
const state = z.object({
  /** Absent if the members are not observed. */
  healthyMembers: z.number().optional(),
  /** The faults of the alert's incident that the texts name. */
  faults: z.array(incidentFault).optional(),
  /** The IDs of those that the title names. */
  titleFaults: z.array(z.string()).optional(),
  /** Absent if there is nothing to do. `caution` says how a step that pauses a member begins. */
  step: z
    .object({
      faults: z.array(z.string()),
      members: z.array(z.string()),
      pausesMember: z.boolean(),
      caution: z.enum(['restore', 'warn']).nullable(),
    })
    .optional(),
  /** In a resolution, what else is wrong with the cluster's etcd. */
  otherFaults: z.array(incidentFault).optional(),
  otherAlerts: z.array(labels).optional(),
})

const changeFields = {
  /** The change that the alert's texts describe and link to. */
  changeId: z.string().optional(),
  /** The same change, if the alert announces it. */
  change: changeRecord.optional(),
  /** Set if the text stands for several changes that it does not describe, to their number. */
  changeCount: z.number().optional(),
  /** The operation that the change belongs to, such as a Helm upgrade. */
  operation: z
    .object({ id: z.string(), title: z.string(), rank: z.number().optional(), lead: z.string().optional() })
    .optional(),
}

export const notifiedAlert = z.object({
  id: z.string(),
  fingerprint: z.string(),
  rule: z.string(),
  cluster: z.string(),
  clusterId: z.number().optional(),
  severity,
  firing: z.boolean(),
  /** Includes alertname, severity and cluster. */
  labels,
  annotations: labels,
  summary: z.string(),
  wordings: z.record(z.string(), wording).optional(),
  value: z.number().nullable(),
  /** When `value` was measured. */
  evaluatedMs: z.number().optional(),
  /** Set while the alert is held open, to the time until which its data is known. */
  asOfMs: z.number().optional(),
  threshold: z.number(),
  comparison: z.string(),
  unit: z.string(),
  /** The earliest time at which the rule's measure shows the problem. */
  activeMs: z.number().optional(),
  startsMs: z.number(),
  endsMs: z.number().nullable(),
  runbookUrl: z.string().nullable(),
  /** False for an alert about the database itself, which has no page. */
  isStored: z.boolean().optional(),
  /** The cluster's health when the texts were written. */
  health: z.string().optional(),
  /** The likely cause or related events. Payloads and channel templates also call this field `surroundings`. */
  surroundings: z.string().optional(),
  /** When the incident or the elections began and ended. An alert fires and resolves later than that. */
  event: z.object({ fromMs: z.number(), toMs: z.number().nullable() }).optional(),
  brief: brief.optional(),
  state: state.optional(),
  /** What the end of an incident's alert is about. The title of its page can also name other faults. */
  subject: z.object({ summary: z.string().optional(), faultIds: z.array(z.string()) }).optional(),
  /** True if the alert has ended or was closed while its page was queued. */
  isOver: z.boolean().optional(),
  /** The members that have failed after the incident's first page, each of which has paged again. */
  laterFailures: z.array(z.object({ name: z.string(), endsMs: z.number().nullable() })).optional(),
  /** The IDs of the faults for which the message pages, although the channel knows the alert. */
  pagesFor: z.array(z.string()).optional(),
  ...changeFields,
  /** For a burst, the time of `changeId`. */
  lastChangeMs: z.number().optional(),
  /** True if a burst can have more unsilenced changes than `value`. */
  isLowerBound: z.boolean().optional(),
  /** True if a burst reaches its threshold only with silenced changes. */
  isSilencedBurst: z.boolean().optional(),
  /** True if the texts do not describe `changeId` yet, because the stored alert is about a later one. */
  needsDescription: z.boolean().optional(),
  /** The other changes of the alert that the channel has not received. */
  earlierChanges: z.array(z.object({ summary: z.string(), labels, annotations: labels, ...changeFields })).optional(),
  /** In a correction, the title of the cause that the previous message gave. */
  earlierCause: z.string().optional(),
  /** True if `earlierCause` is still a cause, and the message reports another one. */
  isAddition: z.boolean().optional(),
  /** The IDs of the incident's faults that have ended or begun since the channel last heard of it. */
  faultNews: z.object({ ended: z.array(z.string()), begun: z.array(z.string()) }).optional(),
  /** True if the cluster has lost its quorum or has a damaged member. The message then links to the recovery plan. */
  needsRecovery: z.boolean().optional(),
  /** True if the database is full. The message then links to the whole procedure, of which its step is a summary. */
  needsSpace: z.boolean().optional(),
  /** In a message, true if an earlier one was queued that has the alert, and its change, as firing. */
  isKnown: z.boolean().optional(),
  /** In a message, true if it says that the incident is over, so that no resolution follows. */
  isLastWord: z.boolean().optional(),
  acknowledged: z.object({ by: z.string(), note: z.string(), atMs: z.number() }).nullable(),
})
export type NotifiedAlert = z.infer<typeof notifiedAlert>
/** The fields of an alert that are set or replaced once its likely cause is known. */
export type Context = Partial<
  Pick<
    NotifiedAlert,
    'surroundings' | 'brief' | 'summary' | 'annotations' | 'needsRecovery' | 'state' | 'subject' | 'event'
  >
>

/**
 * - `firing`: at least one alert is new. Others may have ended.
 * - `changed`: some alerts ended, and others are still firing. That includes an incident whose critical part is over.
 * - `updated`: an incident has a better cause or other faults than the last message gave. This must not page.
 * - `repeat`: nothing has changed.
 * - `resolved`: no alert is firing any more.
 * - `acknowledged`: all firing alerts were acknowledged.
 */
export const notificationReason = z.enum(['firing', 'changed', 'updated', 'repeat', 'resolved', 'acknowledged', 'test'])
export type NotificationReason = z.infer<typeof notificationReason>

export const notification = z.object({
  reason: notificationReason,
  groupKey: z.string(),
  /** A pager's key for each severity, if it cannot be derived from a `groupKey` that was redacted. */
  pagerKeys: z.record(z.string(), z.string()).optional(),
  groupLabels: labels,
  /** True if an alert that was sent to the channel is still firing, even if it is currently muted. */
  stillFiring: z.boolean(),
  /** The severities of the alerts that were sent to the channel and are still firing. */
  firingSeverities: z.array(severity).default([]),
  /** How often an incident has paged again at a severity that the receiver still had open. */
  relapses: z.number().optional(),
  /** The values of `relapses` that a pager may still have open, because this message went ahead of others. */
  skippedRelapses: z.array(z.number()).optional(),
  /** The end of the last silence that held the message's changes. */
  heldUntilMs: z.number().optional(),
  /** The firing alerts and those that ended since the last message. */
  alerts: z.array(notifiedAlert).min(1),
})
export type Notification = z.infer<typeof notification>

/** Whether the message only revises what the channel knows about an incident. It must not page. */
export const isUpdate = ({ reason, alerts }: Pick<Notification, 'reason' | 'alerts'>) =>
  reason === 'updated' || (reason === 'changed' && alerts.some(({ faultNews }) => faultNews !== undefined))

/** A group is resolved only if none of its alerts fires, including those that the message leaves out. */
export const statusOf = ({ stillFiring, alerts }: Notification) =>
  stillFiring || alerts.some(({ firing }) => firing) ? 'firing' : 'resolved'

/** Says why an alert was closed, if its problem was not seen to end. The end of a change's alert says nothing anyway. */
export const closureOf = (alert: NotifiedAlert) =>
  alert.firing || isChangeEvent(alert) ? undefined : endExplanationOf(alert)

export function closureLine(alert: NotifiedAlert): string | undefined {
  const closure = closureOf(alert)
  const doubt = alert.annotations.removed_members ? '' : ' Nothing shows that the problem is solved.'
  return closure && `The alert was closed, because ${closure}.${doubt}`
}

/** Selects the colour of an alert. Only a problem that was seen to end is green. */
export const toneOf = (alert: NotifiedAlert) =>
  alert.firing ? alert.severity : closureOf(alert) ? 'closed' : 'resolved'

/** Returns the labels that silences and channel filters match against. */
export function labelsOf(alert: AcknowledgeableAlert): Record<string, string> {
  const alertname = alert.matchedRule ?? alert.rule
  return { ...alert.labels, alertname, severity: alert.severity, cluster: alert.cluster.name }
}

export function notifiedAlertOf(alert: AcknowledgeableAlert): NotifiedAlert {
  return {
    id: alert.id,
    fingerprint: alert.fingerprint,
    rule: alert.rule,
    cluster: alert.cluster.name,
    clusterId: alert.cluster.id,
    severity: alert.severity,
    firing: alert.phase === 'firing',
    labels: labelsOf(alert),
    annotations: { ...alert.annotations },
    summary: alert.summary,
    ...(alert.changeId !== undefined && { changeId: alert.changeId }),
    ...(alert.change && { change: alert.change }),
    ...(alert.wordings && { wordings: alert.wordings }),
    value: alert.value,
    evaluatedMs: alert.evaluatedMs,
    ...(alert.asOfMs !== undefined && alert.endsMs === null && { asOfMs: alert.asOfMs }),
    threshold: alert.threshold,
    comparison: alert.comparison,
    unit: alert.unit,
    activeMs: alert.activeMs,
    startsMs: alert.startsMs ?? alert.activeMs,
    endsMs: alert.endsMs,
    runbookUrl: alert.runbookUrl,
    acknowledged: alert.acknowledged,
  }
}

export const summaryOf = ({ summary, wordings }: NotifiedAlert): Wording => wordings?.summary ?? [summary]

export function withSummary(alert: NotifiedAlert, text: Wording): NotifiedAlert {
  const summary = textOf(text)
  const { summary: _, ...others } = alert.wordings ?? {}
  const wordings = { ...others, ...(hasQuotes(text) && { summary: text }) }
  const hasWordings = alert.wordings !== undefined || hasQuotes(text)
  return { ...alert, summary, annotations: { ...alert.annotations, summary }, ...(hasWordings && { wordings }) }
}

/** Current health, likely cause and the rule's description, in the order in which a reader needs them. */
function detailLines(alert: NotifiedAlert): string[] {
  const { health, surroundings, annotations, firing, rule, labels } = alert
  // A resolved alert omits a built-in description, because that describes the problem as ongoing.
  const description = (firing && !alert.isOver) || runbookOf(rule) === null ? annotations.description : undefined
  // For a Kubernetes object, its cause matters more than the health of etcd.
  const context = labels.kind === undefined ? [health, surroundings] : [surroundings, health]
  return [closureLine(alert), alert.brief?.progress, correctionOf(alert), ...context, description].flatMap((line) =>
    line ? [line] : [],
  )
}

export const correctionOf = ({ earlierCause, isAddition }: NotifiedAlert) =>
  earlierCause && `This ${isAddition ? 'adds to' : 'corrects'} “${earlierCause}”.`

export const heldLine = (time: string) => `This is the state as of ${time}. Newer data is not available.`

/**
 * Most receivers display only `summary` and `description`, so the description includes the context. The annotations of
 * a custom rule are passed on unchanged.
 */
export function annotationsOf(alert: NotifiedAlert): Record<string, string> {
  const { summary, health, surroundings, event, annotations, asOfMs } = alert
  const isCustom = annotations.description !== undefined && runbookOf(alert.rule) === null
  const held = asOfMs === undefined ? [] : [heldLine(isoOf(asOfMs))]
  const description = isCustom ? '' : [...held, ...detailLines(alert)].join('\n')
  return {
    summary,
    ...(health && { health }),
    ...(surroundings && { surroundings }),
    ...(event && { began_at: isoOf(event.fromMs) }),
    ...(event?.toMs != null && !closureOf(alert) && { ended_at: isoOf(event.toMs) }),
    ...(asOfMs !== undefined && { as_of: isoOf(asOfMs) }),
    ...annotations,
    ...(description && { description }),
  }
}

/** Returns the labels that have the same value in all sets. */
export function commonLabels(sets: readonly Readonly<Record<string, string>>[]): Record<string, string> {
  const [first = {}, ...others] = sets
  return Object.fromEntries(Object.entries(first).filter(([name, value]) => others.every((set) => set[name] === value)))
}

export function isoOf(ms: number): string {
  return new Date(ms).toISOString()
}
