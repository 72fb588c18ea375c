import { isChangeEvent } from '../../../contract'
import { listText } from '../../../core/text/listText'
import { ruleTitle } from '../../../format/ruleTitle'
import { plural } from '../../../format/units'
import { fillTemplate } from '../../rules/template'
import { isChat } from '../channels/decryptedChannel'
import { closureOf, commonLabels, isUpdate, type NotifiedAlert } from '../notification'
import { authorsOf, countOf, countsChanges, type Entry, isGrant, listedAlerts } from './entries'
import { datedSuffix, oneLine, type TextContext, templateValues } from './entryText'
import { shorten, shortenNames } from './shorten'

/** Returns a single line, because a line break would end an e-mail header. The count of other alerts is never cut. */
export function titleText(lead: Entry, context: TextContext, length: number): string {
  const { reason, alerts } = context.notification
  const { title } = context.channel.template
  const isClosed = closureOf(lead.alert) !== undefined
  const delay = context.late ? ' (delayed)' : ''
  // The body of a template may not repeat the names.
  const cut = context.channel.template.body === undefined ? shortenNames : shorten
  const line = (text: string, end = '') => cut(oneLine(text), length - end.length) + end
  // A correction is marked even with a template, because it would otherwise look like a second page.
  const mark = isUpdate(context.notification) ? 'UPDATE' : isClosed ? 'CLOSED' : null
  if (title !== undefined)
    return line((mark ? `[${mark}] ` : '') + fillTemplate(title, templateValues(lead, context)), delay)
  if (reason === 'test') return line(`[TEST] ${lead.summary}`)
  const firing = alerts.filter((alert) => alert.firing).length
  const opening = isChat(context.channel) ? lead.alert.severity : `FIRING:${firing}`
  const state = mark ?? (firing > 0 ? opening : 'RESOLVED')
  const { progress, shortProgress } = lead.alert.brief ?? {}
  if (mark === 'UPDATE' && progress) {
    const start = `[UPDATE] ${lead.alert.cluster}: `
    return line(start + (`${start}${progress}${delay}`.length <= length ? progress : shortProgress), delay)
  }
  const { subject, others = 0, bound = '' } = subjectOf(lead, listedAlerts(alerts))
  return line(
    `[${state}] ${subject}`,
    datedSuffix(lead.alert, context.channel) + (others === 0 ? '' : ` (and ${bound}${others} more)`) + delay,
  )
}

function subjectOf(
  lead: Entry,
  alerts: readonly NotifiedAlert[],
): { subject: string; others?: number; bound?: string } {
  const { alert, summary } = lead
  const alike = alerts.filter(({ firing }) => firing === alert.firing)
  if (alike.every(isChangeEvent) && alike.length > lead.alerts.length) {
    const bound = alike.some(countsChanges) ? 'at least ' : ''
    // A count of changes would hide that one of them is a grant.
    if (isGrant(alert)) return { subject: summary, others: countOf(alike) - countOf(lead.alerts), bound }
    const changes = `${bound}${plural(countOf(alike), 'change')} by ${listText(authorsOf(alike))}`
    return { subject: `${alert.cluster}: ${ruleTitle(alert.rule)}: ${changes}` }
  }
  if (summary.startsWith(`${alert.cluster}: `)) {
    // The severities of one incident and the alerts that have joined it are one problem.
    const { incident } = alert.labels
    const same =
      incident === undefined ? lead.alerts : alike.filter(({ labels }) => (labels.incident ?? incident) === incident)
    return { subject: summary, others: alike.length - same.length }
  }
  const { alertname, cluster } = commonLabels(alerts.map(({ labels }) => labels))
  const rules = alertname ?? `${new Set(alerts.map(({ rule }) => rule)).size} rules`
  const where = cluster === undefined ? '' : ` on ${cluster}`
  return { subject: alerts.length === 1 ? `${rules}${where}: ${summary}` : `${rules}${where}` }
}
