import type { Sender } from '../channels/decryptedChannel'
import { messageText, truncate } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

const apiUrl = 'https://api.telegram.org'
const textLimit = 4_096

/** Sends plain text through the Bot API's sendMessage, without link previews. */
export const sendTelegram: Sender<'telegram'> = async (channel, delivery, network) => {
  const { botToken, chat, topic, url = apiUrl } = channel.target
  if (botToken === undefined) return notSent('The bot token is not set.')
  const { title, parts, omitted } = messageText(channel, delivery)
  const rest = omitted === 0 ? [] : [`and ${omitted} more`]
  return postJson(
    {
      url: `${url.replace(/\/+$/, '')}/bot${encodeURIComponent(botToken)}/sendMessage`,
      headers: {},
      body: JSON.stringify({
        chat_id: chat,
        ...(topic !== undefined && { message_thread_id: Number(topic) }),
        text: truncate([title, ...parts, ...rest].join('\n\n'), textLimit),
        link_preview_options: { is_disabled: true },
        ...(delivery.notification.reason === 'updated' && { disable_notification: true }),
      }),
    },
    network,
  )
}
