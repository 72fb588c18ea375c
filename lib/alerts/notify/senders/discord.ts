import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { messageText, truncate } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

/** Discord accepts at most ten embeds and 6,000 characters in total. */
const embedsLimit = 10
const charactersLimit = 5_500
const titleLimit = 256
/** The message flag SUPPRESS_NOTIFICATIONS. */
const silentFlag = 1 << 12
const colours = { info: 0x1565c0, warning: 0xb26a00, critical: 0xb3261e, resolved: 0x2e7d32 }

/** Posts a title and one embed per alert to an incoming webhook. Alert text cannot create mentions or links. */
export const sendDiscord: Sender<'discord'> = async (channel, delivery, network) => {
  const { url } = channel.target
  if (url === undefined) return notSent('The incoming webhook URL is not set.')
  const { title, parts } = messageText(channel, delivery)
  const { alerts } = delivery.notification
  const charactersPerEmbed = Math.floor(charactersLimit / Math.min(embedsLimit, Math.max(1, parts.length)))
  // Discord rejects a message if a link's host has no dot. The link is then omitted, but the text still has the URL.
  const isLinkable = /\../.test(new URL(delivery.externalUrl).hostname)
  const embeds = parts.slice(0, embedsLimit).flatMap((part, i) => {
    const alert = alerts[i]
    if (alert === undefined) return []
    const name = truncate(alert.summary, Math.min(titleLimit, charactersPerEmbed >> 1))
    return {
      title: name,
      ...(isLinkable && { url: alertUrl(delivery.externalUrl, alert) }),
      color: colours[alert.firing ? alert.severity : 'resolved'],
      // A code block prevents labels from being rendered as Markdown.
      description: `\`\`\`\n${truncate(part.replaceAll('`', '´'), charactersPerEmbed - name.length - 8)}\n\`\`\``,
    }
  })
  const omitted = alerts.length - embeds.length
  return postJson(
    {
      url,
      headers: {},
      body: JSON.stringify({
        content: omitted === 0 ? escapeMarkdown(title) : `${escapeMarkdown(title)} (and ${omitted} more)`,
        embeds,
        allowed_mentions: { parse: [] },
        ...(delivery.notification.reason === 'updated' && { flags: silentFlag }),
      }),
    },
    network,
  )
}

const escapeMarkdown = (text: string) => text.replace(/[\\*_~`|>[\]()#]/g, '\\$&')
