import { z } from 'zod'
import { fillTemplate } from '../../rules/template'
import type { DecryptedChannel, Delivery } from '../channels/decryptedChannel'
import { displayable, templateValues } from '../message/entryText'
import { bodyText, type MessageText, messageText } from '../message/messageText'
import { shorten } from '../message/shorten'

/** DingTalk and Feishu accept 20,000 bytes, and Google Chat accepts 32,000. */
const bodyBytes = 20_000
const valueLength = 2_000
const jsonString = /"(?:[^"\\]|\\.)*"/g
/** The start of a mention or a disguised link in Google Chat, Feishu or a service with Slack's syntax. */
const markupStart = /<(?=users\/|at\s|a\s|[!@]|https?:)/gi

const asText = (value: string) => displayable(value).replace(markupStart, '‹')
const asTexts = (values: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, shorten(asText(value), valueLength)]))

/** Fills a webhook's own JSON body. Each string is encoded again as a whole, so no value can change the structure. */
export function customBody(template: string, channel: DecryptedChannel, delivery: Delivery): string {
  const filled = (message: MessageText) => {
    const { plain, labels } = templateValues(message.lead, { ...delivery, channel })
    const values = {
      plain: { ...asTexts(plain), title: asText(message.title), text: asText(bodyText(message)) },
      labels: asTexts(labels),
    }
    // Parsing the whole template would round its large numbers, such as chat IDs.
    return template.replace(jsonString, (literal) => JSON.stringify(fillTemplate(JSON.parse(literal), values)))
  }
  return filled(messageText(channel, delivery, { fits: (message) => Buffer.byteLength(filled(message)) <= bodyBytes }))
}

/** Whether a program can tell a resolution from a new alert. A body without such a field is only text for people. */
export const hasStateField = (template: string | undefined): boolean =>
  template === undefined || /"\{\{\s*\$?(status|endsAt)\s*\}\}"/.test(template)

const errorResponse = z.union([
  z.object({ errcode: z.number().refine((code) => code !== 0) }),
  // Feishu's error codes have four or more digits. Other receivers report success as the code 1 or 200.
  z.object({ code: z.number().min(400), msg: z.string() }),
])

/** DingTalk and Feishu report errors in the body of a response with HTTP 200. */
export function reportsError(response: string): boolean {
  try {
    return errorResponse.safeParse(JSON.parse(response)).success
  } catch {
    return false // The body has another format.
  }
}
