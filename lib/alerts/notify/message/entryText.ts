import type { channelPlaceholders } from '../../../contract'
import { isChangeEvent } from '../../../contract'
import { groupBy } from '../../../core/groupBy'
import { escapeBidi } from '../../../core/text/escapeBidi'
import { fillTemplate, type TemplateValues, valueText } from '../../rules/template'
import {
  alertUrl,
  changeUrlOf,
  type DecryptedChannel,
  type Delivery,
  recoveryUrlOf,
  runbookUrlOf,
} from '../channels/decryptedChannel'
import { detailLines, heldLine, isoOf, type NotifiedAlert } from '../notification'
import { authorOf, changeMsOf, type Entry, objectOf } from './entries'
import { isLink, type Line, type Link } from './lines'
import { shorten } from './shorten'
import { dateTimeIn } from './zonedTime'

export interface TextContext extends Delivery {
  readonly channel: DecryptedChannel
}

const listedChanges = 5
/** With less room than this, an entry keeps only the link to its alert, whose page has the others. */
const roomForLinks = 200

/** Receivers reject half a surrogate pair as invalid Unicode. */
export const displayable = (text: string) => escapeBidi(text).replace(/\p{Cs}/gu, '\ufffd')

export const oneLine = (text: string) =>
  displayable(text)
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()

export const statusLine = (alert: NotifiedAlert, summary: string) =>
  alert.firing && isChangeEvent(alert)
    ? summary
    : `${alert.firing ? 'FIRING' : 'RESOLVED'} ${alert.severity}: ${summary}`

/**
 * Writes an entry without the lines that the message has already `stated`. Its summary and its details can each take
 * `room` characters. Its author, times and links are never cut.
 */
export function entryLines(entry: Entry, context: TextContext, stated: readonly string[], room: number): Line[] {
  const { alert, alerts, summary } = entry
  const { channel, notification, externalUrl } = context
  const cut = (text: string) => shorten(displayable(text), room)
  const heading = stated.includes(summary) ? [] : [cut(statusLine(alert, summary))]
  if (channel.template.body !== undefined) {
    const filled = cut(fillTemplate(channel.template.body, templateValues(entry, context)))
    if (alerts.length === 1)
      return [filled, ...heldLines(alert, channel.timeZone).filter((line) => !filled.includes(line))]
    // The labels of a template describe one change, so further lines have to account for the others.
    const times = timeLines(entry, channel).filter((line) => !filled.includes(line))
    return [...(filled.includes(summary) ? [] : heading), filled, ...changeLines(entry).map(cut), ...times]
  }
  const details = [...changeLines(entry), ...detailLines(alert).filter((line) => !stated.includes(line))]
  const references =
    notification.reason === 'test'
      ? [{ label: 'Details', url: alertUrl(externalUrl, alert) }]
      : [
          ...linkLines(alert, externalUrl, room),
          cut(ruleLine(alert)),
          ...timeLines(entry, channel),
          ...acknowledgementLines(alert).map(cut),
        ]
  return [
    ...heading,
    ...withinRoom(details.map(displayable), room),
    ...references.map((line) => (isLink(line) ? line : displayable(line))),
  ]
}

/** Shortens the longest lines first, so that a long quotation does not displace the cause or the next step. */
function withinRoom(details: readonly string[], room: number): string[] {
  const minLength = 80
  const lines = details.flatMap((text) => text.split('\n'))
  const sizeAt = (some: readonly string[], length: number) =>
    some.reduce((sum, line) => sum + Math.min(line.length, length) + 1, 0)
  if (sizeAt(lines, room) <= room) return lines
  const kept = lines.slice(0, Math.floor(room / minLength))
  let length = room
  while (length > minLength && sizeAt(kept, length) > room) length = Math.floor(length * 0.9)
  return [...kept.map((line) => shorten(line, length)), 'This text is shortened.']
}

function changeLines({ alerts }: Entry): string[] {
  if (alerts.length === 1) return []
  const objects = [...groupBy(alerts, (alert) => oneLine(objectOf(alert) || alert.summary))].map(([name, [first]]) =>
    first?.operation?.lead === undefined ? name : `${name} (${oneLine(first.operation.lead)})`,
  )
  return [`${objects.length > listedChanges ? 'Among them' : 'Changed'}: ${objects.slice(0, listedChanges).join(', ')}`]
}

function linkLines(alert: NotifiedAlert, externalUrl: string, room: number): Link[] {
  const links = {
    Diff: changeUrlOf(externalUrl, alert),
    'Recovery plan': recoveryUrlOf(externalUrl, alert),
    Details: alertUrl(externalUrl, alert),
    Runbook: runbookUrlOf(externalUrl, alert),
  }
  return Object.entries(links).flatMap(([label, url]) =>
    url !== null && (room >= roomForLinks || url === links.Details) ? { label, url: displayable(url) } : [],
  )
}

function ruleLine(alert: NotifiedAlert): string {
  const { rule, severity, cluster, comparison, threshold, value, unit } = alert
  const limit = comparison === 'any' ? '' : `, threshold ${comparison} ${valueText(threshold, unit)}`
  const measured = isChangeEvent(alert) ? '' : `, value ${valueText(value, unit)}${limit}`
  return `Rule: ${rule} (${severity}) on ${cluster}${measured}`
}

function timeLines({ alert, alerts }: Entry, { timeZone }: DecryptedChannel): string[] {
  const time = dateTimeIn(timeZone)
  if (isChangeEvent(alert)) {
    const times = alerts.map(changeMsOf)
    const about = alerts.some(({ annotations }) => annotations.change_at_source === 'bound') ? 'about ' : ''
    const [from, to] = [Math.min(...times), Math.max(...times)].map((ms) => about + time(ms))
    return [`Changed by ${oneLine(authorOf(alert) ?? 'unknown')} ${from === to ? `at ${to}` : `from ${from} to ${to}`}`]
  }
  const { event, firing, startsMs, activeMs = startsMs, endsMs } = alert
  const fired =
    firing || endsMs === null ? `Firing since ${time(startsMs)}` : `Fired from ${time(startsMs)} to ${time(endsMs)}`
  const state = [fired, ...heldLines(alert, timeZone)]
  if (event !== undefined)
    return [`Began at ${time(event.fromMs)}${event.toMs === null ? '' : `, ended at ${time(event.toMs)}`}`, ...state]
  return activeMs < startsMs ? [`Began at or before ${time(activeMs)}`, ...state] : state
}

const heldLines = ({ asOfMs }: NotifiedAlert, timeZone: DecryptedChannel['timeZone']) =>
  asOfMs === undefined ? [] : [heldLine(dateTimeIn(timeZone)(asOfMs))]

const acknowledgementLines = ({ acknowledged }: NotifiedAlert) =>
  acknowledged === null ? [] : [`Acknowledged by ${acknowledged.by}${acknowledged.note && `: ${acknowledged.note}`}`]

export function templateValues(entry: Entry, { channel, notification, externalUrl }: TextContext): TemplateValues {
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
    times: timeLines(entry, channel).join('. '),
    author: authorOf(alert) ?? '',
    url: alertUrl(externalUrl, alert),
    runbookUrl: runbookUrlOf(externalUrl, alert) ?? '',
  }
  return { plain, labels: alert.labels }
}
