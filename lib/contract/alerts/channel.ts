import { z } from 'zod'
import { dayMs } from '../../core/time/lengths'
import { time } from '../api/common'
import { labelMatcherUpTo } from './alertExpression'
import { alertRuleInput, severity } from './alertRule'
import { headersProblem } from './channelHeaders'
import { type ChannelField, type ChannelTarget, channelKindNames, fieldsOf } from './channelKinds'
import { jsonBodyProblem } from './channelTemplate'
import { ruleDuration } from './ruleDuration'

/**
 * Schemas for notification channels. Secrets are write-only. A response contains `secretSet` instead, and a PUT without
 * the secret keeps the stored one.
 */

const text = z.string('a value is required').min(1, 'a value is required').max(200)
/** Converts an integer to a string, because YAML parses an unquoted ID as a number. */
const integerAsText = (value: unknown) => (Number.isSafeInteger(value) ? String(value) : value)
/** A mapping with anything but one line of text or an integer for each name stays as it is, and is rejected. */
function headersAsText(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  const headers = Object.entries(value).map(([name, given]) => [name, integerAsText(given)])
  const isLine = (part: unknown) => typeof part === 'string' && !part.trim().includes('\n')
  return headers.flat().every(isLine) ? headers.map((header) => header.join(': ')).join('\n') : value
}

const fieldSchemas: Readonly<Record<ChannelField['type'], z.ZodType>> = {
  url: z
    .url({ protocol: /^https?$/, error: 'enter a URL that begins with http:// or https://' })
    .max(2_000)
    .describe('Destination URL. Private and link-local addresses are rejected unless the configuration allows them.'),
  text,
  id: z.preprocess(integerAsText, text),
  numericId: z.preprocess(
    integerAsText,
    z
      .string('a positive integer')
      .trim()
      .regex(/^[1-9]\d{0,14}$/, 'a positive integer'),
  ),
  json: z.preprocess(
    // YAML parses JSON without quotes around it as a mapping.
    (value) => (typeof value === 'object' && value !== null ? JSON.stringify(value) : value),
    z
      .string()
      .trim()
      .max(8_000, { abort: true })
      .superRefine((body, context) => {
        const message = jsonBodyProblem(body)
        if (message !== null) context.addIssue({ code: 'custom', message })
      }),
  ),
  headers: z.preprocess(
    headersAsText,
    z
      .string('a mapping of names to text, or one "Name: value" on each line')
      .trim()
      .max(4_000, { abort: true })
      .superRefine((headers, context) => {
        const message = headersProblem(headers)
        if (message !== null) context.addIssue({ code: 'custom', message })
      }),
  ),
  certificates: z
    .string('a certificate in PEM format')
    .trim()
    .max(16_000, { abort: true })
    .refine((pem) => !pem.includes('PRIVATE KEY'), { message: 'certificates only, without a private key', abort: true })
    .regex(
      /^-----BEGIN CERTIFICATE-----\s[\s\w+/=]+^-----END CERTIFICATE-----/m,
      'a certificate in PEM format, from its BEGIN line to its END line',
    ),
  host: z
    .string('a mail server host name is required')
    .min(1, 'a mail server host name is required')
    .max(253)
    .regex(/^[^\r\n]*$/, 'a host name'),
  port: z.number().int().min(1).max(65_535).default(587),
  encryption: z.enum(['starttls', 'implicit', 'none']).default('starttls'),
  address: z.email('an email address is required'),
  addresses: z
    .array(z.email('each entry must be an email address'), 'an email address is required')
    .min(1, 'an email address is required')
    .max(50),
}
const secret = z.string().min(1).max(4_000)

/** Secrets are always optional, because a PUT without one keeps the stored value. */
function schemaOf({ type, hint, description = hint, optional, secret: isSecret }: ChannelField): z.ZodType {
  const schema = isSecret !== undefined && type === 'text' ? secret : fieldSchemas[type]
  const fieldSchema =
    (optional === true && type !== 'port' && type !== 'encryption') || isSecret ? schema.optional() : schema
  return description === undefined ? fieldSchema : fieldSchema.describe(description)
}

const kindSchemas = channelKindNames.map((kind) =>
  z.strictObject({
    kind: z.literal(kind),
    ...Object.fromEntries(fieldsOf(kind).map((field) => [field.name, schemaOf(field)])),
  }),
)
const [firstKind, ...otherKinds] = kindSchemas
if (firstKind === undefined) throw new Error('No channel kinds are defined.')
/** A union with one variant per entry of `channelKinds`. */
export const channelTarget = z.discriminatedUnion('kind', [firstKind, ...otherKinds]) as unknown as z.ZodType<
  ChannelTarget,
  ChannelTarget
>

const clockTime = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'a time as HH:MM, such as 22:00')
export const quietHours = z.object({
  days: z
    .array(z.number().int().min(0).max(6))
    .max(7)
    .default([])
    .describe('Days of the week, where 0 is Sunday. Empty means every day.'),
  from: clockTime.describe('Start time as HH:MM.'),
  to: clockTime.describe('End time as HH:MM. If it is not after `from`, the period ends on the next day.'),
  timeZone: z
    .string()
    .max(60)
    .default('UTC')
    .refine(isTimeZone, 'a time zone such as Europe/Berlin')
    .describe('IANA time zone, such as Europe/Berlin.'),
  exceptCritical: z.boolean().default(true).describe('Sends critical alerts even during quiet hours.'),
})

function isTimeZone(name: string): boolean {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }) !== null
  } catch {
    return false
  }
}

/** Earlier releases accepted any combination for Alertmanager. */
function hasOneCredential(target: ChannelTarget): boolean {
  if (target.kind !== 'webhook') return true
  const { bearerToken, authorization, user, password } = target
  return (
    [bearerToken, authorization, user].filter(Boolean).length <= 1 && (password === undefined || user !== undefined)
  )
}

export const channelInput = z.strictObject({
  name: z.string().trim().min(1, 'a name is required').max(120).describe('Unique channel name.'),
  enabled: z.boolean().default(true).describe('Whether the channel sends notifications.'),
  target: channelTarget
    .refine(hasOneCredential, 'only one of bearerToken, authorization, or user with password')
    .describe('Where notifications are sent.'),
  allowPrivateAddress: z
    .boolean()
    .optional()
    .describe('Lets this channel send to a private or loopback address. Only an admin can set it.'),
  matchers: z
    // One matcher can list several hundred rules.
    .array(labelMatcherUpTo(20_000))
    .max(20)
    .default([])
    .describe('Label matchers that select the alerts to send. Empty means all alerts.'),
  minSeverity: severity.default('warning').describe('The lowest severity to send.'),
  groupBy: z
    .array(z.string().max(100))
    .max(10)
    .default([])
    .describe('Labels to group by, in addition to those of the rule.'),
  groupWaitMs: ruleDuration(0, 3_600_000)
    .default(0)
    .describe('How long the first notification for a group waits for more alerts: milliseconds, or text such as 30s.'),
  groupIntervalMs: ruleDuration(0, dayMs)
    .default(300_000)
    .describe('Minimum time between notifications for a group: milliseconds, or text such as 5m.'),
  repeatIntervalMs: ruleDuration(60_000, 30 * dayMs)
    .default(14_400_000)
    .describe('How often to repeat the notification while an alert is firing: milliseconds, or text such as 4h.'),
  sendResolved: z.boolean().default(true).describe('Whether to send a notification when an alert resolves.'),
  quoteValues: z
    .boolean()
    .optional()
    .describe(
      'Quotes changed values as History does, which can send a credential. By default, a message names what changed.',
    ),
  quietHours: z
    .array(quietHours)
    .max(10)
    .default([])
    .describe('Periods without notifications. Delayed notifications are sent when the period ends.'),
  timeZone: z
    .string()
    .trim()
    .max(60)
    .refine(isTimeZone, 'a time zone such as Europe/Berlin')
    .optional()
    .describe('IANA time zone of the times in a message, such as Europe/Berlin. Defaults to UTC.'),
  template: z
    .object({
      title: z.string().max(1_000).optional().describe('Template for the notification title.'),
      body: z.string().max(8_000).optional().describe('Template for the notification body.'),
    })
    .default({})
    .describe('Notification templates, with the same placeholders as rule annotations.'),
})
export type ChannelInput = z.infer<typeof channelInput>

const channelIds = z.array(z.string().max(200)).max(100).default([])
const ruleChannels = z
  .strictObject({
    add: channelIds.describe('IDs of channels whose list of rules gains this rule. Their other filters still apply.'),
    remove: channelIds.describe('IDs of channels that stop receiving this rule.'),
    create: channelInput.optional().describe('A new channel. If its matchers list rules, this rule is added to them.'),
  })
  .refine(({ add, remove }) => !add.some((id) => remove.includes(id)), 'no channel can be both added and removed')
export type RuleChannels = z.infer<typeof ruleChannels>

export const ruleWithChannels = alertRuleInput.extend({
  channels: ruleChannels.optional().describe('Changes of channels, which are saved with the rule or not at all.'),
})

export const channel = z.object({
  ...channelInput.shape,
  id: z.string(),
  source: z.enum(['database', 'settings']),
  readOnly: z.boolean(),
  target: z.looseObject({ kind: z.enum(channelKindNames) }),
  secretSet: z.boolean(),
  storedSecrets: z.array(z.string()).describe('Names of the secret fields that have a value.'),
  health: z.object({
    state: z
      .enum(['unknown', 'ok', 'failing'])
      .describe('A channel is also failing while a queued notification has failed, or if it selects no existing rule.'),
    lastSentAt: time.nullable(),
    lastErrorAt: time.nullable(),
    lastError: z.string().nullable(),
    waiting: z.number().int().describe('Number of notifications in the outbox.'),
    rejected: z.number().int().describe('How many of those were rejected, or could not be sent for a day.'),
    failed: z.number().int().describe('Number of notifications that permanently failed in the last week.'),
    nextTryAt: time.nullable(),
  }),
  createdAt: time.nullable().describe('Null if the channel is defined in the configuration file.'),
  updatedAt: time.nullable(),
})
export type Channel = z.infer<typeof channel>

/** Derives the ID of a channel in the configuration file from its name, which is unique in that file. */
export function settingsChannelId(name: string): string {
  return `settings-${name}`
}

/** The inverse of `settingsChannelId`. Any other ID is returned unchanged. */
export function settingsChannelName(id: string): string {
  return id.replace(/^settings-/, '')
}

export const channelTestResponse = z.object({
  ok: z.boolean(),
  status: z.number().int().nullable().describe('HTTP status or SMTP code returned by the receiver.'),
  detail: z.string(),
  tookMs: z.number(),
})

export const isFromSettings = ({ id }: { readonly id?: string }): boolean =>
  id?.startsWith(settingsChannelId('')) === true
