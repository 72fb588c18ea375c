import type { Sender } from '../channels/decryptedChannel'
import { messageText, truncate } from '../message/messageText'
import { postJson } from '../network/postJson'
import type { NotifiedAlert } from '../notification'
import { notSent } from '../sendOutcome'

const partCharacters = 2_800

/** Posts a title and one coloured attachment per alert to an incoming webhook. */
export const sendSlack: Sender<'slack'> = async (channel, delivery, network) => {
  const { url, channel: slackChannel } = channel.target
  if (url === undefined) return notSent('The incoming webhook URL is not set.')
  const { title, parts, omitted } = messageText(channel, delivery)
  const alerts = delivery.notification.alerts
  return postJson(
    {
      url,
      headers: { 'idempotency-key': delivery.key },
      body: JSON.stringify({
        text: escaped(title),
        ...(slackChannel === undefined ? {} : { channel: slackChannel }),
        attachments: [
          ...parts.map((part, i) => ({
            color: colourOf(alerts[i]),
            fallback: escaped(title),
            text: escaped(truncate(part, partCharacters)),
          })),
          ...(omitted === 0 ? [] : [{ color: '#888888', text: `and ${omitted} more` }]),
        ],
      }),
    },
    network,
  )
}

/** Escapes Slack's control characters. Otherwise a label such as `<!channel>` would notify everyone. */
function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

function colourOf(alert: NotifiedAlert | undefined): string {
  if (alert === undefined || !alert.firing) return '#2e7d32'
  return { info: '#1565c0', warning: '#b26a00', critical: '#b3261e' }[alert.severity]
}
