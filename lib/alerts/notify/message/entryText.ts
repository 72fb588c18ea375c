import type { channelPlaceholders } from '../../../contract'
import { isChangeEvent, isNotice, operationHref } from '../../../contract'
import { externalHref } from '../../../core/basePath'
import { escapeBidi } from '../../../core/text/escapeBidi'
import { listText } from '../../../core/text/listText'
import { likelyCauseLabel } from '../../../format/incident'
import { runbookOf } from '../../builtin'
import { fillTemplate, valueText } from '../../rules/template'
import {
  alertUrl,
  changeUrlOf,
  type DecryptedChannel,
  type Delivery,
  recoveryUrlOf,
  runbookUrlOf,
  stepsUrlOf,
} from '../channels/decryptedChannel'
import { closureLine, closureOf, correctionOf, heldLine, isoOf, type NotifiedAlert } from '../notification'
import { authorsOf, changeMsOf, type Entry, isGrant, objectOf } from './entries'
import type { Line, Link } from './lines'
import { shortenProse } from './shorten'
import { dateTimeIn, periodIn } from './zonedTime'

export interface TextContext extends Delivery {
  readonly channel: DecryptedChannel
}

const listedChanges = 5
const listedGrants = 20

/** Receivers reject half a surrogate pair as invalid Unicode. */
export const displayable = (text: string) => escapeBidi(text).replace(/\p{Cs}/gu, '\ufffd')

export const oneLine = (text: string) =>
  displayable(text)
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()

/** The title already names the cluster, and the rule of a change. */
function subjectOf({ alert, summary }: Pick<Entry, 'alert' | 'summary'>): string {
  const prefix = [`${alert.cluster}: ${alert.rule}: `, `${alert.cluster}: `]
    .slice(isChangeEvent(alert) ? 0 : 1)
    .find((one) => summary.startsWith(one))
  return oneLine(summary.slice(prefix?.length))
}

/** The summary of an alert that has ended can have an old value, so it gets the time of that alert. */
export function datedSuffix(alert: NotifiedAlert, { timeZone }: DecryptedChannel): string {
  const closure = closureOf(alert)
  if (closure) return ` (${closure})`
  if (alert.firing || alert.labels.incident) return ''
  // Otherwise, a resolved grant reads as a revoked one.
  return isNotice(alert) ? ' (only the alert has expired)' : ` (alert of ${periodIn(timeZone, alert.startsMs)})`
}

export const headingOf = (entry: Entry, channel: DecryptedChannel, label?: string): Line => ({
  label: entry.alert.firing ? label : closureOf(entry.alert) ? 'Closed' : 'Resolved',
  text: subjectOf(entry) + datedSuffix(entry.alert, channel),
})

/** Writes an entry without what the `lead` alert has stated. Its texts share `room` characters. Times and links are never cut. */
export function entryLines(
  entry: Entry,
  context: TextContext,
  lead: NotifiedAlert,
  isInTitle: boolean,
  room: number,
): Line[] {
  const { alert, alerts, summary } = entry
  const { channel, notification, externalUrl } = context
  const cut = (text: string) => shortenProse(displayable(text), room)
  const heading = headingOf(entry, channel, alert.severity === lead.severity ? undefined : alert.severity)
  const held = alert.asOfMs === undefined ? '' : heldLine(dateTimeIn(channel.timeZone)(alert.asOfMs))
  const times = timesOf(entry, channel)
  if (channel.template.body !== undefined) {
    const filled = cut(fillTemplate(channel.template.body, templateValues(entry, context)))
    // The labels of a template describe one change, so further lines have to account for the others.
    const others =
      alerts.length === 1 ? [held, closureLine(alert) ?? ''] : [cut(summary), cut(changesText(entry)), times]
    return [filled, ...others.filter((text) => !filled.includes(text))].map((text) => ({ text }))
  }
  const joined = (...texts: (string | false | undefined)[]) => texts.filter(Boolean).join(' ')
  const own = (read: (one: NotifiedAlert) => string | undefined) =>
    alert === lead || read(alert) !== read(lead) ? cut(read(alert) ?? '') : ''
  const { acknowledged, brief } = alert
  const acknowledgement =
    acknowledged && cut(`Acknowledged by ${acknowledged.by}${acknowledged.note && `: ${acknowledged.note}`}`)
  const links = linksOf(entry, externalUrl)
  const lines: Line[] = isChangeEvent(alert)
    ? [
        {
          label: heading.label,
          text: cut(
            [!isInTitle && heading.text, changesText(entry), oneLine(own(impactOf))].filter(Boolean).join(' – '),
          ),
        },
        { text: `${timesOf(entry, channel, summary)}.`, links },
      ]
    : [
        { ...heading, text: isInTitle ? '' : cut(heading.text) },
        {
          text: joined(
            notification.reason !== 'test' && `${times}.`,
            held,
            own(closureLine),
            own(correctionOf),
            own(impactOf),
            own((one) => one.brief?.health),
          ),
        },
        // A message that an earlier release queued has no brief.
        brief
          ? { label: likelyCauseLabel, text: own((one) => one.brief?.cause) }
          : { text: own((one) => one.surroundings) },
        { label: 'Evidence', text: own((one) => one.brief?.evidence) },
        // Half a step can be harmful.
        {
          label: 'Next',
          text: own(({ brief: { next = '' } = {} }) => (next.length > room ? 'Open the link for the step.' : next)),
        },
        { text: acknowledgement ?? '', links },
      ]
  return lines.filter(({ text, links }) => text !== '' || links !== undefined)
}

/** A built-in description presents the problem as ongoing, or repeats the summary of a change. */
const impactOf = (alert: NotifiedAlert) =>
  alert.brief?.impact ??
  (runbookOf(alert.rule) === null || (alert.firing && !alert.isOver && !isChangeEvent(alert))
    ? alert.annotations.description
    : undefined)

function changesText({ alerts }: Entry): string {
  if (alerts.length === 1) return ''
  const named = (one: NotifiedAlert) =>
    `${objectOf(one) || one.summary}${one.operation?.lead ? ` (${one.operation.lead})` : ''}`
  const objects = [...new Set(alerts.map(named))]
  const listed = Math.max(listedChanges, Math.min(listedGrants, alerts.filter(isGrant).length))
  return oneLine(`${objects.length > listed ? 'Among them' : 'Changed'}: ${objects.slice(0, listed).join(', ')}`)
}

/** The page of an alert has the built-in runbook, so only a user's own runbook gets a link. */
function linksOf({ alert, alerts }: Entry, externalUrl: string): Link[] {
  const links = {
    ...(alert.operation && alerts.length > 1
      ? { Operation: externalHref(externalUrl, operationHref(alert.cluster, alert.operation.id)) }
      : { Diff: changeUrlOf(externalUrl, alert) }),
    Details: isChangeEvent(alert) ? null : alertUrl(externalUrl, alert),
    Recovery: recoveryUrlOf(externalUrl, alert),
    Steps: stepsUrlOf(externalUrl, alert),
    Runbook: alert.firing ? alert.runbookUrl : null,
  }
  return Object.entries(links).flatMap(([label, url]) => (url === null ? [] : { label, url: displayable(url) }))
}

/** Says when the event happened, which is before its alert fires. An author whom `summary` names is not repeated. */
function timesOf({ alert, alerts }: Entry, { timeZone }: DecryptedChannel, summary = ''): string {
  if (isChangeEvent(alert)) {
    const times = alerts.map(changeMsOf)
    const about = alerts.some(({ change }) => change?.atSource === 'bound') ? 'About ' : ''
    const author = listText(authorsOf(alerts))
    const by = summary.includes(`: ${author} `) ? '' : `, by ${oneLine(author)}`
    return `${about}${periodIn(timeZone, Math.min(...times), Math.max(...times))}${by}`
  }
  const { event, startsMs, activeMs = startsMs, endsMs } = alert
  const [fromMs, toMs] = [event?.fromMs ?? activeMs, event?.toMs ?? endsMs]
  if (toMs !== null && !closureOf(alert)) return periodIn(timeZone, fromMs, toMs)
  return `Since ${periodIn(timeZone, fromMs)}${event === undefined && activeMs < startsMs ? ' or earlier' : ''}`
}

export function templateValues(entry: Entry, { channel, notification, externalUrl }: TextContext) {
  const { alert, summary } = entry
  const plain: Record<(typeof channelPlaceholders)[number], string> = {
    value: valueText(alert.value, alert.unit),
    threshold: valueText(alert.threshold, alert.unit),
    cluster: alert.cluster,
    rule: alert.rule,
    severity: alert.severity,
    status: alert.firing ? 'firing' : 'resolved',
    summary,
    health: alert.health ?? '',
    surroundings: alert.surroundings ?? '',
    count: String(notification.alerts.length),
    startsAt: isoOf(alert.startsMs),
    endsAt: alert.endsMs === null ? '' : isoOf(alert.endsMs),
    times: timesOf(entry, channel),
    author: listText(authorsOf(entry.alerts)),
    url: alertUrl(externalUrl, alert),
    runbookUrl: runbookUrlOf(externalUrl, alert) ?? '',
  }
  return { plain, labels: alert.labels }
}
