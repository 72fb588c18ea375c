import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { messageText } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent } from '../sendOutcome'

/** Teams accepts at most 28 KB. */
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
  const { title, parts } = messageText(channel, delivery)
  const { alerts } = delivery.notification
  const [first] = alerts
  const cardOf = (shown: number) =>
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
              ...parts.slice(0, shown).map((part, i) => {
                const alert = alerts[i]
                const color = colours[alert?.firing === true ? alert.severity : 'resolved']
                const lines = part.split('\n').map((text, line): Line => (line === 0 ? { text, color } : { text }))
                return { type: 'Container', separator: true, items: lines.map((line) => block([line])) }
              }),
              ...(shown === alerts.length ? [] : [block([{ text: `and ${alerts.length - shown} more` }])]),
            ],
            actions:
              first === undefined
                ? []
                : [{ type: 'Action.OpenUrl', title: 'Open', url: alertUrl(delivery.externalUrl, first) }],
          },
        },
      ],
    })
  let shown = parts.length
  while (shown > 0 && Buffer.byteLength(cardOf(shown)) > bodyLimit) shown--
  return postJson({ url, headers: {}, body: cardOf(shown) }, network)
}

const block = (lines: readonly Line[]) => ({
  type: 'RichTextBlock',
  spacing: 'None',
  inlines: lines.map((line) => ({ type: 'TextRun', ...line })),
})
