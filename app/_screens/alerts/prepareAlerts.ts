import { formatCount, formatRoundedDuration, formatTimestamp, plural } from '@/app/_client/format'
import type { Alert, Channel, Silence } from '@/lib/contract'
import { alertHref, isNotice, operationHref } from '@/lib/contract/plain'
import { operationSentence } from '@/lib/format/notice'
import type { HeadlineText } from '@/lib/format/overviewSummary'
import {
  countedAlerts,
  highestSeverity,
  severitiesDescending,
  severityRank,
  severityTone,
  unsuppressed,
} from '@/lib/format/severity'

/** Sorts by severity, then newest first. Alerts that are silenced or superseded by a more severe one come last. */
export function sortAlerts(alerts: readonly Alert[]): readonly Alert[] {
  const suppressedRank = (one: Alert) => (one.silencedBy === null && one.supersededBy === null ? 0 : 1)
  return [...alerts].sort(
    (a, b) =>
      suppressedRank(a) - suppressedRank(b) ||
      severityRank[b.severity] - severityRank[a.severity] ||
      Date.parse(b.startsAt) - Date.parse(a.startsAt) ||
      a.id.localeCompare(b.id),
  )
}

/** Repeats an alert for each one like it that is not listed. The result serves only to count. */
export const withSimilar = (alerts: readonly Alert[]): Alert[] =>
  alerts.flatMap((alert) => Array<Alert>(1 + (alert.similar ?? 0)).fill(alert))

export function alertsSummary(input: {
  readonly cluster: string
  readonly firing: readonly Alert[]
  readonly pending: number
  readonly silences: readonly Silence[]
  readonly channels: readonly Channel[] | undefined
  readonly nowMs: number
}): HeadlineText {
  const { cluster, pending, nowMs } = input
  const firing = input.firing.filter((alert) => !isNotice(alert))
  const active = countedAlerts(firing.toSorted((a, b) => a.startsAt.localeCompare(b.startsAt)))
  const notes = [...severityNotes(active, nowMs), ...silenceNotes(firing, input.silences, nowMs)]
  if (active.length < unsuppressed(firing).length) notes.push('A rule about changes counts once')
  if (pending > 0) notes.push(`${formatCount(pending)} pending`)
  if (input.channels !== undefined && input.channels.filter(({ enabled }) => enabled).length === 0)
    notes.push('No notification channel is enabled')
  const failing = (input.channels ?? []).filter(({ enabled, health }) => enabled && health.state === 'failing')
  if (failing.length > 0)
    notes.push(`${failing.map(({ name }) => name).join(', ')} ${failing.length === 1 ? 'is' : 'are'} failing`)
  const worst = highestSeverity(active)
  return {
    tone: worst !== null ? severityTone[worst] : pending > 0 ? 'info' : 'ok',
    sentence:
      active.length === 0
        ? `No alerts are firing on ${cluster}`
        : `${plural(active.length, 'alert')} firing on ${cluster}`,
    reasons: notes.map((note) => `${note}. `).join(''),
  }
}

function severityNotes(active: readonly Alert[], nowMs: number): string[] {
  const parts = severitiesDescending.flatMap((severity) => {
    const own = active.filter((one) => one.severity === severity)
    if (own.length === 0) return []
    const since = Math.min(...own.map(({ startsAt }) => Date.parse(startsAt)))
    return [
      `${severity === 'warning' ? plural(own.length, severity) : `${formatCount(own.length)} ${severity}`} since ${formatTimestamp(since, nowMs)}`,
    ]
  })
  return parts.length === 0 ? [] : [parts.join(', ')]
}

function silenceNotes(firing: readonly Alert[], silences: readonly Silence[], nowMs: number): string[] {
  const silenced = firing.filter((one) => one.silencedBy !== null)
  if (silenced.length === 0) return []
  const ends = silences
    .filter(({ id }) => silenced.some((one) => one.silencedBy === id))
    .map(({ activeUntil, endsAt }) => Date.parse(activeUntil ?? endsAt))
  const until = ends.length === 0 ? '' : ` until ${formatTimestamp(Math.min(...ends), nowMs)}`
  return [`${formatCount(silenced.length)} silenced${until}`]
}

/** Formats how long the alert has been firing, or how long it fired. */
export function alertDurationText(alert: Pick<Alert, 'startsAt' | 'endsAt'>, nowMs: number): string {
  const end = alert.endsAt === null ? nowMs : Date.parse(alert.endsAt)
  return formatRoundedDuration(Math.max(0, Math.round((end - Date.parse(alert.startsAt)) / 1000) * 1000))
}

/** Returns the alert's summary without the cluster prefix, because the screen already shows the cluster. */
export function alertSummaryText({ summary, cluster, labels }: Pick<Alert, 'summary' | 'cluster' | 'labels'>): string {
  const text = summary.startsWith(`${cluster}: `) ? summary.slice(cluster.length + 2) : summary
  if (text === '') return alertLabelsText(labels)
  // Capitalize the first word, unless it is a name such as m1 or kube-scheduler.
  const [firstWord = ''] = text.split(/[ :]/)
  const isName = /[^a-z]/.test(firstWord) || firstWord === 'etcd' || Object.values(labels).includes(firstWord)
  return isName ? text : text.charAt(0).toUpperCase() + text.slice(1)
}

/** Returns the alert's summary without the cluster and rule names, which the screen already shows. */
export function findingOf(alert: Alert): string {
  if (alert.operation !== undefined) return operationSentence(alert.operation)
  const prefix = `${alert.cluster}: ${alert.rule}: `
  return alert.summary.startsWith(prefix) ? alert.summary.slice(prefix.length) : alertSummaryText(alert)
}

/** A notice that stands for an operation leads to that operation. */
export const entryHref = (alert: Alert, shared?: string): string =>
  alert.operation === undefined ? alertHref(alert, shared) : operationHref(alert.cluster, alert.operation.changeId)

/** Formats the labels that are not displayed elsewhere: "etcd-1, namespace shop". */
export function alertLabelsText(labels: Readonly<Record<string, string>>): string {
  const shownElsewhere = new Set(['alertname', 'cluster', 'severity', 'member_id'])
  return Object.entries(labels)
    .filter(([name]) => !shownElsewhere.has(name))
    .map(([name, value]) => (name === 'member' || name === 'name' ? value : `${name} ${value}`))
    .join(', ')
}
