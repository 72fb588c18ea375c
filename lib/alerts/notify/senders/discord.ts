import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { isLink, type Line } from '../message/lines'
import { type MessageText, messageText } from '../message/messageText'
import { shorten } from '../message/shorten'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

/** Discord accepts ten embeds with 6,000 characters in total, and 4,096 in one description. */
const embedsLimit = 10
const charactersLimit = 6_000
const descriptionLimit = 4_096
const titleLimit = 256
/** The message flag SUPPRESS_NOTIFICATIONS. */
const silentFlag = 1 << 12
const colours = { info: 0x1565c0, warning: 0xb26a00, critical: 0xb3261e, resolved: 0x2e7d32 }

/** Posts a title and one embed per entry to an incoming webhook. Alert text cannot create mentions or links. */
export const sendDiscord: Sender<'discord'> = async (channel, delivery, network) => {
  const { url } = channel.target
  if (url === undefined) return notSent('The incoming webhook URL is not set.')
  // Discord rejects a message if a link's host has no dot. The link is then omitted, but the text still has the URL.
  const isLinkable = /\../.test(new URL(delivery.externalUrl).hostname)
  const embedsOf = ({ entries, closingLines }: MessageText): { title?: string; description: string }[] => {
    const cards = entries.map(({ alert, heading, lines }) => {
      const title = fittingTitle(heading)
      return {
        title: escapeMarkdown(title),
        ...(isLinkable && { url: alertUrl(delivery.externalUrl, alert) }),
        color: colours[alert.firing ? alert.severity : 'resolved'],
        description: descriptionOf(lines.filter((line) => line !== title)),
      }
    })
    if (closingLines.length === 0) return cards
    const list = closingLines.find(isLink)
    // Discord shows the URL of an embed only as the link of its title.
    const link = list && isLinkable && { title: 'Not shown here', url: list.url }
    return [...cards, { ...link, description: descriptionOf(closingLines) }]
  }
  const fits = (message: MessageText) => {
    const embeds = embedsOf(message)
    return (
      embeds.length <= embedsLimit &&
      embeds.every(({ description }) => description.length <= descriptionLimit) &&
      embeds.reduce((sum, { title = '', description }) => sum + title.length + description.length, 0) <= charactersLimit
    )
  }
  const message = messageText(channel, delivery, { fits })
  return postJson(
    {
      url,
      headers: {},
      body: JSON.stringify({
        content: escapeMarkdown(message.title),
        embeds: embedsOf(message),
        allowed_mentions: { parse: [] },
        ...(delivery.notification.reason === 'updated' && { flags: silentFlag }),
      }),
    },
    network,
  )
}

/** Escaping can double the length of a title. */
function fittingTitle(heading: string): string {
  const title = shorten(heading, titleLimit)
  return escapeMarkdown(title).length <= titleLimit ? title : shorten(heading, titleLimit / 2)
}

/** Links follow the code block, because they are not clickable inside it. */
function descriptionOf(lines: readonly Line[]): string {
  const prose = lines.filter((line) => !isLink(line)).join('\n')
  const links = lines
    .filter(isLink)
    .map(({ label, url }) => `${label}: <${url.replace(/[\s<>`]/g, encodeURIComponent)}>`)
  return [...(prose === '' ? [] : [codeBlock(prose)]), ...links].join('\n')
}

/** A code block prevents labels from being rendered as Markdown. */
const codeBlock = (text: string) => `\`\`\`\n${text.replaceAll('`', '´')}\n\`\`\``

const escapeMarkdown = (text: string) => text.replace(/[\\*_~`|>[\]()#]/g, '\\$&')
