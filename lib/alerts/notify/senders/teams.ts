import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { type MessageText, messageText } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

/** Teams accepts at most 28 KB, and can measure that after converting the card to UTF-16. */
const bodyLimit = 27_000
const colours = { info: 'accent', warning: 'warning', critical: 'attention', resolved: 'good' } as const

interface Line {
  readonly text: string
  readonly color?: string
  readonly weight?: string
  readonly size?: string
}

/** Posts an Adaptive Card to a workflow webhook. It uses TextRun elements, because only they do not render Markdown. */
export const sendTeams: Sender<'teams'> = async (channel, delivery, network) => {
  const { url } = channel.target
  if (url === undefined) return notSent('The workflow URL is not set.')
  const cardOf = ({ title, lead, entries, closing }: MessageText) =>
    JSON.stringify({
      type: 'message',
      attachments: [
        {
          contentType: 'application/vnd.microsoft.card.adaptive',
          contentUrl: null,
          content: {
            $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
            type: 'AdaptiveCard',
            version: '1.4',
            msteams: { width: 'Full' },
            body: [
              block([{ text: title, weight: 'bolder', size: 'medium' }]),
              ...entries.map(({ alert, text: part }) => {
                const color = colours[alert.firing ? alert.severity : 'resolved']
                const lines = part.split('\n').map((text, line): Line => (line === 0 ? { text, color } : { text }))
                return { type: 'Container', separator: true, items: lines.map((line) => block([line])) }
              }),
              ...(closing === '' ? [] : closing.split('\n').map((text) => block([{ text }]))),
            ],
            actions: [{ type: 'Action.OpenUrl', title: 'Open', url: alertUrl(delivery.externalUrl, lead.alert) }],
          },
        },
      ],
    })
  const fits = (message: MessageText) => {
    const card = cardOf(message)
    return Math.max(Buffer.byteLength(card), Buffer.byteLength(card, 'utf16le')) <= bodyLimit
  }
  return postJson({ url, headers: {}, body: cardOf(messageText(channel, delivery, { fits })) }, network)
}

const block = (lines: readonly Line[]) => ({
  type: 'RichTextBlock',
  spacing: 'None',
  inlines: lines.map((line) => ({ type: 'TextRun', ...line })),
})
