import type { Sender } from '../channels/decryptedChannel'
import { bodyText, type MessageText, messageText } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

const apiUrl = 'https://api.telegram.org'
const textLimit = 4_096

/** Sends plain text through the Bot API's sendMessage, without link previews. */
export const sendTelegram: Sender<'telegram'> = async (channel, delivery, network) => {
  const { botToken, chat, topic, url = apiUrl } = channel.target
  if (botToken === undefined) return notSent('The bot token is not set.')
  const textOf = (message: MessageText) => `${message.title}\n\n${bodyText(message)}`
  const text = textOf(messageText(channel, delivery, { fits: (message) => textOf(message).length <= textLimit }))
  return postJson(
    {
      url: `${url.replace(/\/+$/, '')}/bot${encodeURIComponent(botToken)}/sendMessage`,
      headers: {},
      body: JSON.stringify({
        chat_id: chat,
        ...(topic !== undefined && { message_thread_id: Number(topic) }),
        text,
        link_preview_options: { is_disabled: true },
        ...(delivery.notification.reason === 'updated' && { disable_notification: true }),
      }),
    },
    network,
  )
}
