import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { messageText } from '../message/messageText'
import { postJson } from '../network/postJson'

const serverUrl = 'https://ntfy.sh'
/** ntfy turns a longer message into an attachment. */
const messageBytes = 4_000
const priorities = { critical: 5, warning: 4, info: 3 } as const
/** At this priority, a phone neither sounds nor vibrates. */
const asCorrection = { priority: 2, tags: ['memo'] }

/** Publishes as JSON. Tapping the notification opens the alert. */
export const sendNtfy: Sender<'ntfy'> = async (channel, delivery, network) => {
  const { topic, token, url = serverUrl } = channel.target
  const { title, parts, omitted } = messageText(channel, delivery)
  const firing = delivery.notification.alerts.filter((alert) => alert.firing)
  const [first] = delivery.notification.alerts
  const highest = (['critical', 'warning'] as const).find((one) => firing.some(({ severity }) => severity === one))
  const message = [...parts, ...(omitted === 0 ? [] : [`and ${omitted} more`])].join('\n\n')
  return postJson(
    {
      url: `${new URL(url).origin}/`,
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      body: JSON.stringify({
        topic,
        title,
        message: truncateToBytes(message, messageBytes),
        priority: firing.length === 0 ? priorities.info : priorities[highest ?? 'info'],
        tags: [firing.length === 0 ? 'white_check_mark' : 'rotating_light'],
        ...(delivery.notification.reason === 'updated' && asCorrection),
        ...(first === undefined ? {} : { click: alertUrl(delivery.externalUrl, first) }),
      }),
    },
    network,
  )
}

function truncateToBytes(text: string, limit: number): string {
  const bytes = Buffer.from(text)
  if (bytes.length <= limit) return text
  // Removes the replacement character that results from cutting inside a multi-byte character.
  return `${bytes
    .subarray(0, limit)
    .toString('utf8')
    .replace(/\ufffd$/, '')}…`
}
