import type { DecryptedChannel, Delivery } from '../channels/decryptedChannel'
import { detailLines, type NotifiedAlert } from '../notification'
import { churnLines, omissionLines } from './closingText'
import { byImportance, type Entry, entriesOf } from './entries'
import { entryLines, oneLine, statusLine } from './entryText'
import { type Line, plainText } from './lines'
import { titleText } from './titleText'

/** A notification as plain text, for receivers that display text. */
export interface MessageText {
  /** A single line. */
  readonly title: string
  /** What the title is about. A link for the whole message leads to its alert. */
  readonly lead: Entry
  readonly entries: readonly EntryText[]
  /** Accounts for what the entries omit. It is empty if they omit nothing. */
  readonly closing: string
  readonly closingLines: readonly Line[]
}

interface EntryText {
  readonly alert: NotifiedAlert
  /** A single line of any length for the title of a card. */
  readonly heading: string
  readonly text: string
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
  const { alerts } = delivery.notification
  const all = entriesOf(alerts)
  const ranked = byImportance(all)
  const [lead] = ranked
  if (lead === undefined) throw new Error('A notification needs at least one alert.')
  const title = titleText(lead, context, titleLength)
  const inTitle = channel.template.title === undefined && all.length === 1 && title.endsWith(lead.summary)

  const written = (entry: Entry, room: number): EntryText => {
    // Alerts of one group usually have the same health and cause lines, so only the first has them.
    const stated = entry !== lead ? detailLines(lead.alert) : inTitle ? [lead.summary] : []
    const heading = oneLine(statusLine(entry.alert, entry.summary))
    const lines = entryLines(entry, context, stated, room)
    return { alert: entry.alert, heading, text: plainText(lines), lines }
  }
  /** `texts` belong to the first entries of `ranked`. */
  const messageOf = (texts: readonly EntryText[], maxAuthors = alerts.length): MessageText => {
    const byEntry = new Map(texts.map((text, at) => [ranked[at], text]))
    const omitted = ranked.slice(texts.length).flatMap((entry) => entry.alerts)
    const closingLines = [
      ...omissionLines(alerts, omitted, delivery.externalUrl, maxAuthors),
      ...churnLines(alerts, texts.map(({ text }) => text).join('\n')),
    ]
    const closing = plainText(closingLines)
    return { title, lead, entries: all.flatMap((entry) => byEntry.get(entry) ?? []), closing, closingLines }
  }

  const minRoom = Math.min(...rooms)
  const texts = ranked.slice(0, entriesLimit).map((entry) => {
    const fitsAlone = (text: EntryText) =>
      fits(entry === lead ? messageOf([text]) : { title, lead, entries: [text], closing: '', closingLines: [] })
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
export const bodyText = ({ entries, closing }: MessageText): string =>
  [...entries.map(({ text }) => text), ...(closing === '' ? [] : [closing])].join('\n\n')
