import { isChangeEvent, leaderChurnRule } from '../../../contract'
import { incidentRule } from '../../builtin/memberRules'
import { type DecryptedChannel, type Delivery, isChat } from '../channels/decryptedChannel'
import type { NotifiedAlert } from '../notification'
import { omissionLines } from './closingText'
import { byImportance, type Entry, entriesOf, listedAlerts } from './entries'
import { entryLines, headingOf, oneLine } from './entryText'
import { type Line, printLines } from './lines'
import { shorten } from './shorten'
import { titleText } from './titleText'

/** A notification as plain text, for receivers that display text. */
export interface MessageText {
  /** A single line. */
  readonly title: string
  /** What the title is about. A link for the whole message leads to its alert. */
  readonly lead: Entry
  readonly entries: readonly EntryText[]
}

interface EntryText {
  /** Null for the note about a delay, and for the closing lines, which have the other faults and account for what the message omits. */
  readonly alert: NotifiedAlert | null
  readonly lines: readonly Line[]
}

interface MessageLimits {
  readonly titleLength?: number
  /** Whether the service accepts the message. A sender measures it after escaping, in the service's own unit. */
  readonly fits?: (message: MessageText) => boolean
}

/** A message lists at most this many entries, and only counts the rest. */
const entriesLimit = 20
const lineLength = 250
export const incidentTitleLength = 90
const churnRules = [leaderChurnRule, 'etcdHighNumberOfLeaderChanges']
/** The numbers of characters that are tried in turn for the prose of an entry. */
const rooms = [16_000, 8_000, 4_000, 3_000, 2_200, 1_600, 1_100, 700, 400, 200, 100]

/**
 * Writes the fullest message that fits. This is the only place that decides what a message omits. It gives up whole
 * entries first, then the details of the last one left, and only then the names of authors.
 */
export function messageText(
  channel: DecryptedChannel,
  delivery: Delivery,
  { titleLength = lineLength, fits = () => true }: MessageLimits = {},
): MessageText {
  const context = { ...delivery, channel }
  const alerts = listedAlerts(delivery.notification.alerts)
  const all = entriesOf(alerts)
  const ordered = byImportance(all)
  const [lead] = ordered
  if (lead === undefined) throw new Error('A notification needs at least one alert.')
  const { rule, brief, firing, severity } = lead.alert
  const isIncident = rule === incidentRule
  const title = titleText(lead, context, isIncident && !channel.template.title ? incidentTitleLength : titleLength)
  const isChurn = ({ alert }: Entry) => alert.rule !== rule && churnRules.includes(alert.rule)
  const hasJoined = (entry: Entry) => entry !== lead && isIncident && channel.template.body === undefined
  const repeatsLead = ({ summary, alert }: Entry) =>
    summary === lead.summary && alert.annotations.removed_members === lead.alert.annotations.removed_members
  // Churn that joins an incident has no message of its own, so it is never left out.
  const ranked = ordered.filter((entry) => !isChurn(entry) && !(hasJoined(entry) && repeatsLead(entry)))
  const churn = ordered.filter(isChurn).map((entry) => headingOf(entry, channel, 'Also'))
  const also = [churn.some(({ label }) => label === 'Also') ? undefined : brief?.churn, ...(brief?.also ?? [])]
  const { late } = delivery
  const stillFiring = brief?.stillFiring
  const progress = brief?.progress && !title.includes(brief.progress) ? brief.progress : undefined
  const notes = [
    ...(progress ? [{ label: 'Update', text: progress }] : []),
    ...(stillFiring ? [{ label: 'Still firing', text: stillFiring }] : []),
    ...churn,
    ...also.flatMap((text) => (text ? { label: 'Also', text } : [])),
    ...(isChangeEvent(lead.alert) && brief?.next && !channel.template.body
      ? [{ label: 'Next', text: brief.next }]
      : []),
  ].map((line) => ({ ...line, text: shorten(oneLine(line.text), lineLength) }))

  const written = (entry: Entry, room: number): EntryText => {
    const heading = headingOf(entry, channel, 'Also')
    if (hasJoined(entry)) return { alert: entry.alert, lines: [{ ...heading, text: shorten(heading.text, room) }] }
    const isInTitle = entry === lead && (isIncident || all.length === 1) && title.includes(oneLine(lead.summary))
    const lines = entryLines(entry, context, lead.alert, isInTitle, room)
    const needsSeverity = entry === lead && firing && !isChat(channel) && channel.template.body === undefined
    return {
      alert: entry.alert,
      lines: lines.map((line, at) => (at === 0 && needsSeverity ? { ...line, label: severity } : line)),
    }
  }
  /** `texts` belong to the first entries of `ranked`. */
  const messageOf = (texts: readonly EntryText[], maxAuthors = alerts.length): MessageText => {
    const byEntry = new Map(texts.map((text, at) => [ranked[at], text]))
    const omitted = ranked.slice(texts.length).flatMap((entry) => entry.alerts)
    const lines = [...notes, ...omissionLines(alerts, omitted, delivery.externalUrl, maxAuthors)]
    const closing = lines.length === 0 ? [] : [{ alert: null, lines }]
    const opening = late
      ? [{ alert: null, lines: [{ label: 'Delayed', text: shorten(oneLine(late), 2 * lineLength) }] }]
      : []
    return { title, lead, entries: [...opening, ...all.flatMap((entry) => byEntry.get(entry) ?? []), ...closing] }
  }

  const minRoom = Math.min(...rooms)
  const texts = ranked.slice(0, entriesLimit).map((entry) => {
    const fitsAlone = (text: EntryText) => fits(entry === lead ? messageOf([text]) : { title, lead, entries: [text] })
    return written(entry, rooms.find((room) => fitsAlone(written(entry, room))) ?? minRoom)
  })
  for (let count = texts.length; count > 0; count--) {
    const message = messageOf(texts.slice(0, count))
    if (fits(message)) return message
  }
  for (let authors = alerts.length; authors > 0; authors = Math.floor(authors * 0.9)) {
    const message = messageOf(texts.slice(0, 1), authors)
    if (fits(message)) return message
  }
  return messageOf([], 0)
}

/** The message without its title, for receivers that have no cards. */
export const bodyText = ({ entries }: MessageText): string =>
  entries
    .map(({ alert, lines }, at) => (at > 0 && alert && lines.length > 1 ? '\n' : '') + printLines(lines))
    .join('\n')
