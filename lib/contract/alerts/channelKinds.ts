/**
 * A field of a notification channel. The fields of a kind determine its schema, form and validation, and which values
 * are encrypted and removed from error messages. The senders are in lib/alerts/notify/senders.
 */
export interface ChannelField {
  readonly name: string
  readonly label: string
  readonly type: keyof FieldTypes
  readonly hint?: string
  /** Describes the field in OpenAPI and the configuration reference. Defaults to `hint`, which the form shows. */
  readonly description?: string
  readonly optional?: true
  /**
   * Marks a write-only field. A `sent` secret is transmitted to the receiver, so it must be entered again when the
   * destination changes. A `kept` secret need not be entered again: it is never transmitted, or it is the destination
   * URL itself.
   */
  readonly secret?: 'kept' | 'sent'
}

interface FieldTypes {
  readonly url: string
  readonly text: string
  /** Text that may also be written as an integer. */
  readonly id: string
  /** A positive integer, kept as text. */
  readonly numericId: string
  /** A JSON document with placeholders. */
  readonly json: string
  /** HTTP headers, one on each line. */
  readonly headers: string
  /** One or more certificates in PEM format. */
  readonly certificates: string
  readonly host: string
  readonly port: number
  readonly encryption: 'starttls' | 'implicit' | 'none'
  readonly address: string
  readonly addresses: string[]
}

interface Kind {
  readonly label: string
  /** The name of the field that is displayed as the channel's destination. */
  readonly destinationField: string | null
  readonly fields: readonly ChannelField[]
}

const incomingWebhook = { name: 'url', label: 'Incoming webhook', type: 'url', secret: 'kept' } as const

const credentialFields = [
  {
    name: 'bearerToken',
    label: 'Bearer token',
    type: 'text',
    secret: 'sent',
    optional: true,
    description: 'Token for bearer authentication.',
  },
  { name: 'user', label: 'User', type: 'text', hint: 'User for basic authentication.', optional: true },
  {
    name: 'password',
    label: 'Password',
    type: 'text',
    secret: 'sent',
    optional: true,
    description: 'Password for basic authentication.',
  },
  {
    name: 'authorization',
    label: 'Authorization header',
    type: 'text',
    hint: 'The whole value, for any other scheme, such as "Token abc".',
    secret: 'sent',
    optional: true,
  },
] as const

export const channelKinds = {
  webhook: {
    label: 'Webhook',
    destinationField: 'url',
    fields: [
      {
        name: 'url',
        label: 'URL',
        type: 'url',
        hint: 'Receives a POST request in the Alertmanager webhook format.',
        description: 'URL that receives a POST request in the Alertmanager webhook format.',
      },
      {
        name: 'secret',
        label: 'Signing secret',
        type: 'text',
        hint: 'Key for the HMAC-SHA256 signature of the timestamp and body.',
        secret: 'kept',
        optional: true,
      },
      {
        name: 'body',
        label: 'JSON body',
        type: 'json',
        hint: 'Replaces the Alertmanager format, for services such as Google Chat, DingTalk and Feishu. Inserted values are escaped.',
        optional: true,
      },
      {
        name: 'maxBodyBytes',
        label: 'Size limit of the body',
        type: 'numericId',
        hint: 'In bytes. Defaults to 20000. Use 4096 for WeCom.',
        optional: true,
      },
      ...credentialFields,
      {
        name: 'headers',
        label: 'Other headers',
        type: 'headers',
        hint: 'One on each line, such as "X-Api-Key: abc". They are stored encrypted.',
        description: 'Further HTTP headers, as a mapping or with one "Name: value" on each line.',
        secret: 'sent',
        optional: true,
      },
    ],
  },
  alertmanager: {
    label: 'Alertmanager',
    destinationField: 'url',
    fields: [
      {
        name: 'url',
        label: 'URL of Alertmanager',
        type: 'url',
        hint: 'Alertmanager applies its own routing and grouping.',
        description: 'Base URL of Alertmanager, which applies its own routing and grouping.',
      },
      ...credentialFields,
    ],
  },
  slack: {
    label: 'Slack',
    destinationField: 'channel',
    fields: [
      incomingWebhook,
      {
        name: 'channel',
        label: 'Channel',
        type: 'text',
        hint: 'For legacy webhooks only. App webhooks always post to their own channel.',
        optional: true,
      },
    ],
  },
  teams: {
    label: 'Microsoft Teams',
    destinationField: null,
    fields: [{ ...incomingWebhook, hint: 'URL of a workflow that is triggered by a webhook request.' }],
  },
  discord: {
    label: 'Discord',
    destinationField: null,
    fields: [{ ...incomingWebhook, hint: 'Webhook URL from the integration settings of the channel.' }],
  },
  telegram: {
    label: 'Telegram',
    destinationField: 'chat',
    fields: [
      { name: 'botToken', label: 'Token of the bot', type: 'text', hint: 'Bot token from @BotFather.', secret: 'sent' },
      { name: 'chat', label: 'Chat', type: 'id', hint: 'Chat ID, or the @name of a channel.' },
      {
        name: 'topic',
        label: 'Topic',
        type: 'numericId',
        hint: 'ID of a topic in a group that has topics.',
        optional: true,
      },
      {
        name: 'url',
        label: 'Other Bot API server',
        type: 'url',
        hint: 'Defaults to the public Telegram Bot API.',
        optional: true,
      },
    ],
  },
  ntfy: {
    label: 'ntfy',
    destinationField: 'topic',
    fields: [
      { name: 'topic', label: 'Topic', type: 'text', description: 'Topic to publish to.' },
      { name: 'url', label: 'Server', type: 'url', hint: 'Defaults to ntfy.sh.', optional: true },
      {
        name: 'token',
        label: 'Access token',
        type: 'text',
        secret: 'sent',
        optional: true,
        description: 'Access token for a protected topic.',
      },
    ],
  },
  pagerduty: {
    label: 'PagerDuty',
    destinationField: 'url',
    fields: [
      {
        name: 'routingKey',
        label: 'Integration key',
        type: 'text',
        hint: 'Key of an Events API v2 integration.',
        secret: 'sent',
      },
      {
        name: 'url',
        label: 'Other events URL',
        type: 'url',
        hint: 'Defaults to the public PagerDuty Events API.',
        optional: true,
      },
    ],
  },
  opsgenie: {
    label: 'Opsgenie or Jira Service Management',
    destinationField: 'url',
    fields: [
      { name: 'apiKey', label: 'API key', type: 'text', hint: 'Key of an API integration.', secret: 'sent' },
      {
        name: 'url',
        label: 'Other API URL',
        type: 'url',
        hint: 'Opsgenie ends on 5 April 2027. Use https://api.atlassian.com/jsm/ops/integration for its successor, Jira Service Management, or https://api.eu.opsgenie.com for Opsgenie in the EU.',
        optional: true,
      },
    ],
  },
  email: {
    label: 'E-mail',
    destinationField: 'to',
    fields: [
      { name: 'host', label: 'Mail server', type: 'host', description: 'SMTP server host name.' },
      { name: 'port', label: 'Port', type: 'port', optional: true, description: 'SMTP server port.' },
      {
        name: 'tls',
        label: 'Encryption',
        type: 'encryption',
        optional: true,
        description: 'How the SMTP connection is encrypted.',
      },
      { name: 'from', label: 'From', type: 'address', description: 'Sender address.' },
      {
        name: 'to',
        label: 'To',
        type: 'addresses',
        hint: 'Comma-separated recipient addresses.',
        description: 'List of recipient addresses.',
      },
      { name: 'user', label: 'User', type: 'text', optional: true, description: 'SMTP user name.' },
      {
        name: 'password',
        label: 'Password',
        type: 'text',
        secret: 'sent',
        optional: true,
        description: 'SMTP password.',
      },
      {
        name: 'hello',
        label: 'Greeting name',
        type: 'host',
        hint: "The name in EHLO. Defaults to this host's full name, or else the sender's domain.",
        optional: true,
      },
      {
        name: 'ca',
        label: 'CA certificate',
        type: 'certificates',
        hint: "In PEM format. Needed if a private CA or the server itself has signed the mail server's certificate. If you change it, enter the password again.",
        optional: true,
      },
    ],
  },
} as const satisfies Record<string, Kind>

export type ChannelKind = keyof typeof channelKinds
export const channelKindNames = Object.keys(channelKinds) as ChannelKind[]

type FieldOf<K extends ChannelKind> = (typeof channelKinds)[K]['fields'][number]
/** The schema gives port and encryption fields a default, so a parsed channel always has them. */
type FieldWithDefault = { readonly type: 'port' | 'encryption' }
type OptionalField<F> = F extends FieldWithDefault
  ? never
  : F extends { optional: true } | { secret: string }
    ? F
    : never
type RequiredField<F> = Exclude<F, OptionalField<F>>
type ValuesOf<F extends ChannelField> = { readonly [One in F as One['name']]: FieldTypes[One['type']] }

export type ChannelTarget = {
  [K in ChannelKind]: { readonly kind: K } & ValuesOf<RequiredField<FieldOf<K>>> &
    Partial<ValuesOf<OptionalField<FieldOf<K>>>>
}[ChannelKind]

export const fieldsOf = (kind: ChannelKind): readonly ChannelField[] => channelKinds[kind].fields

/** Returns the name of the first missing required field. Unlike the schema, this also checks for required secrets. */
export function missingField(target: ChannelTarget): string | null {
  const given = new Map<string, unknown>(Object.entries(target))
  return fieldsOf(target.kind).find(({ name, optional }) => !optional && given.get(name) === undefined)?.name ?? null
}
