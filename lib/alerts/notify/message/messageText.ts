import { escapeBidi } from '../../../core/text/escapeBidi'
import { fillTemplate, valueText } from '../../rules/template'
import {
  alertUrl,
  changeUrlOf,
  type DecryptedChannel,
  type Delivery,
  recoveryUrlOf,
  runbookUrlOf,
} from '../channels/decryptedChannel'
import { commonLabels, detailLines, isoOf, type NotifiedAlert } from '../notification'

/** A notification as plain text, for receivers that display text. */
export interface MessageText {
  /** A single line. */
  readonly title: string
  /** One text per alert. */
  readonly parts: readonly string[]
  /** The number of alerts that the title counts but `parts` omits. */
  readonly omitted: number
}

/** A message lists at most this many alerts, and only counts the rest. */
const partsLimit = 20
const titleLimit = 250

/** The placeholders of a channel template, in addition to `labels.NAME`. */
export const channelPlaceholders = [
  'value',
  'threshold',
  'cluster',
  'rule',
  'severity',
  'status',
  'summary',
  'health',
  'surroundings',
  'count',
  'startsAt',
  'endsAt',
  'url',
  'runbookUrl',
] as const

export function messageText(channel: DecryptedChannel, { notification, externalUrl }: Delivery): MessageText {
  const { reason } = notification
  const alerts = newestChangesFirst(notification.alerts)
  const firing = alerts.filter((alert) => alert.firing).length
  const state =
    reason === 'test' ? 'TEST' : reason === 'updated' ? 'UPDATE' : firing > 0 ? `FIRING:${firing}` : 'RESOLVED'
  const [first] = alerts
  const { title, body } = channel.template
  const filled = (text: string, alert: NotifiedAlert) =>
    fillTemplate(text, { plain: templateValues(alert, alerts.length, externalUrl), labels: alert.labels })
  const isTest = reason === 'test'
  const subject = isTest ? first?.summary : subjectOf(alerts)
  // A correction is marked even with a template, because it would otherwise look like a second page.
  const mark = reason === 'updated' ? `[${state}] ` : ''
  const rawTitle = title === undefined || first === undefined ? `[${state}] ${subject}` : mark + filled(title, first)
  // Line breaks would end an e-mail header.
  const line = truncate(
    escapeBidi(rawTitle)
      .replace(/[\p{Cc}\s]+/gu, ' ')
      .trim(),
    titleLimit,
  )
  const isInTitle = ({ summary }: NotifiedAlert) => title === undefined && alerts.length === 1 && line.endsWith(summary)
  // Alerts of one group usually have the same health and cause lines, so print those only for the first alert.
  const firstDetails = first === undefined ? [] : detailLines(first)
  const linesOf = (alert: NotifiedAlert) => [
    ...(isInTitle(alert) ? [] : [`${alert.firing ? 'FIRING' : 'RESOLVED'} ${alert.severity}: ${alert.summary}`]),
    ...detailLines(alert).filter((detail) => alert === first || !firstDetails.includes(detail)),
    ...(isTest ? [`Details: ${alertUrl(externalUrl, alert)}`] : referenceLines(alert, externalUrl)),
  ]
  const shown = alerts.slice(0, partsLimit)
  return {
    title: line,
    parts: shown.map((alert) => escapeBidi(body === undefined ? linesOf(alert).join('\n') : filled(body, alert))),
    omitted: alerts.length - shown.length,
  }
}

/** A later message of a rule about changes must lead with its news, because it still has the earlier changes. */
function newestChangesFirst(alerts: readonly NotifiedAlert[]): readonly NotifiedAlert[] {
  if (alerts.some(({ annotations }) => annotations.change_id === undefined)) return alerts
  return alerts.toSorted((a, b) => Number(b.firing) - Number(a.firing) || b.startsMs - a.startsMs)
}

/** Cuts text to a length, but not inside a surrogate pair. Receivers reject half a character as invalid Unicode. */
export function truncate(text: string, length: number): string {
  return text.slice(0, length).replace(/[\ud800-\udbff]$/, '')
}

function subjectOf(alerts: readonly NotifiedAlert[]): string {
  const [only] = alerts.length === 1 ? alerts : []
  const lead = alerts.find(({ firing }) => firing) ?? alerts[0]
  if (lead?.summary.startsWith(`${lead.cluster}: `)) {
    // The severities of one incident are separate alerts, but one problem.
    const isOther = (one: NotifiedAlert) =>
      one !== lead && (lead.labels.incident === undefined || one.labels.incident !== lead.labels.incident)
    const others = alerts.filter((one) => one.firing === lead.firing && isOther(one)).length
    return others === 0 ? lead.summary : `${lead.summary} (and ${others} more)`
  }
  const { alertname, cluster } = commonLabels(alerts.map((alert) => alert.labels))
  const rules = new Set(alerts.map((alert) => alert.rule)).size
  const subject = alertname ?? `${rules} rules`
  const where = cluster === undefined ? '' : ` on ${cluster}`
  return only === undefined ? `${subject}${where}` : `${subject}${where}: ${only.summary}`
}

function referenceLines(alert: NotifiedAlert, externalUrl: string): string[] {
  const limit =
    alert.comparison === 'any' ? '' : `, threshold ${alert.comparison} ${valueText(alert.threshold, alert.unit)}`
  const measured = valueText(alert.value, alert.unit) + limit
  const { acknowledged, firing, startsMs, endsMs } = alert
  const period =
    firing || endsMs === null ? `Firing since ${isoOf(startsMs)}` : `Fired from ${isoOf(startsMs)} to ${isoOf(endsMs)}`
  const runbookUrl = runbookUrlOf(externalUrl, alert)
  const recoveryUrl = recoveryUrlOf(externalUrl, alert)
  const changeUrl = changeUrlOf(externalUrl, alert)
  return [
    ...(changeUrl === null ? [] : [`Diff: ${changeUrl}`]),
    ...(recoveryUrl === null ? [] : [`Recovery plan: ${recoveryUrl}`]),
    `Details: ${alertUrl(externalUrl, alert)}`,
    ...(runbookUrl === null ? [] : [`Runbook: ${runbookUrl}`]),
    `Rule: ${alert.rule} (${alert.severity}) on ${alert.cluster}, value ${measured}`,
    period,
    ...(acknowledged === null
      ? []
      : [`Acknowledged by ${acknowledged.by}${acknowledged.note === '' ? '' : `: ${acknowledged.note}`}`]),
  ]
}

function templateValues(
  alert: NotifiedAlert,
  count: number,
  externalUrl: string,
): Record<(typeof channelPlaceholders)[number], string> {
  return {
    value: valueText(alert.value, alert.unit),
    threshold: valueText(alert.threshold, alert.unit),
    cluster: alert.cluster,
    rule: alert.rule,
    severity: alert.severity,
    status: alert.firing ? 'firing' : 'resolved',
    summary: alert.summary,
    health: alert.health ?? '',
    surroundings: alert.surroundings ?? '',
    count: String(count),
    startsAt: isoOf(alert.startsMs),
    endsAt: alert.endsMs === null ? '' : isoOf(alert.endsMs),
    url: alertUrl(externalUrl, alert),
    runbookUrl: runbookUrlOf(externalUrl, alert) ?? '',
  }
}
