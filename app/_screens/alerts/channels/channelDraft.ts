import type { Input } from '@/app/_client/api'
import type { Channel, ChannelField, ChannelInput, ChannelKind, LabelMatcher, Severity } from '@/lib/contract'
import { allRules, channelKinds, fieldsOf, joinMatchers, type RuleSelection, splitMatchers } from '@/lib/contract/plain'
import { readDuration } from '@/lib/core/parse/quantity'
import { dayMs } from '@/lib/core/time/lengths'

export type QuietHours = ChannelInput['quietHours'][number]

/** The state of the channel form. Fields keep the typed text until they are converted to a request body. */
export interface ChannelDraft {
  readonly name: string
  readonly enabled: boolean
  readonly kind: ChannelKind
  /** The target's fields as text. Secrets are empty unless the user enters them again. */
  readonly target: Readonly<Record<string, string>>
  readonly removesHeaders: boolean
  readonly allowPrivateAddress: boolean
  readonly minSeverity: Severity
  readonly rules: RuleSelection
  /** The matchers besides the list of rules. */
  readonly matchers: readonly LabelMatcher[]
  readonly groupBy: string
  readonly groupWait: string
  readonly groupInterval: string
  readonly repeatInterval: string
  readonly sendResolved: boolean
  readonly quoteValues: boolean
  readonly quietHours: readonly QuietHours[]
  readonly timeZone: string
  readonly title: string
  readonly body: string
  /** Secrets are never returned, so only this shows that someone else has changed one. */
  readonly updatedAt: string | null
}

export const channelKindLabel = (kind: ChannelKind): string => channelKinds[kind].label

export const newChannel: ChannelDraft = {
  name: '',
  enabled: true,
  kind: 'webhook',
  target: {},
  removesHeaders: false,
  allowPrivateAddress: false,
  minSeverity: 'warning',
  rules: allRules,
  matchers: [],
  groupBy: '',
  groupWait: '0 s',
  groupInterval: '5 min',
  repeatInterval: '4 h',
  sendResolved: true,
  quoteValues: false,
  quietHours: [],
  timeZone: '',
  title: '',
  body: '',
  updatedAt: null,
}

/** A channel that is added from a rule starts with only that rule, at any severity. The server adds the rule's name. */
export const newChannelOfRule: ChannelDraft = { ...newChannel, minSeverity: 'info', rules: { mode: 'only', names: [] } }

export const newQuietHours: QuietHours = { days: [], from: '22:00', to: '07:00', timeZone: 'UTC', exceptCritical: true }

export function draftOf(channel: Channel): ChannelDraft {
  const { kind, ...target } = channel.target
  const { rules, others } = splitMatchers(channel.matchers)
  const texts = Object.entries(target).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.join(', ') : String(value),
  ])
  return {
    name: channel.name,
    enabled: channel.enabled,
    kind,
    target: Object.fromEntries(texts),
    removesHeaders: false,
    allowPrivateAddress: channel.allowPrivateAddress ?? false,
    minSeverity: channel.minSeverity,
    rules,
    matchers: others,
    groupBy: channel.groupBy.join(', '),
    groupWait: formatInterval(channel.groupWaitMs),
    groupInterval: formatInterval(channel.groupIntervalMs),
    repeatInterval: formatInterval(channel.repeatIntervalMs),
    sendResolved: channel.sendResolved,
    quoteValues: channel.quoteValues ?? false,
    quietHours: channel.quietHours,
    timeZone: channel.timeZone ?? '',
    title: channel.template.title ?? '',
    body: channel.template.body ?? '',
    updatedAt: channel.updatedAt,
  }
}

/** Builds the request body. Unparsable values are sent unchanged, so that the server reports the invalid field. */
export function bodyOf(draft: ChannelDraft): Input<'createChannel'>['body'] {
  const { title, body } = draft
  const fields: Readonly<Record<keyof ChannelInput, unknown>> = {
    name: draft.name,
    enabled: draft.enabled,
    target: targetOf(draft),
    allowPrivateAddress: draft.allowPrivateAddress || undefined,
    minSeverity: draft.minSeverity,
    matchers: joinMatchers(
      draft.rules,
      draft.matchers.filter(({ name, value }) => name !== '' || value !== ''),
    ),
    groupBy: listOf(draft.groupBy),
    groupWaitMs: parseIntervalMs(draft.groupWait) ?? draft.groupWait,
    groupIntervalMs: parseIntervalMs(draft.groupInterval) ?? draft.groupInterval,
    repeatIntervalMs: parseIntervalMs(draft.repeatInterval) ?? draft.repeatInterval,
    sendResolved: draft.sendResolved,
    quoteValues: draft.quoteValues || undefined,
    quietHours: draft.quietHours,
    timeZone: draft.timeZone.trim() || undefined,
    template: { ...(title === '' ? {} : { title }), ...(body === '' ? {} : { body }) },
  }
  return fields as Input<'createChannel'>['body']
}

/** The types of fields that have several lines, with an example of each. */
export const multilineExamples: Partial<Record<ChannelField['type'], string>> = {
  json: '{"text": "{{ title }}\\n\\n{{ text }}"}',
  headers: 'X-Api-Key: abc',
  certificates: '-----BEGIN CERTIFICATE-----',
}

function targetOf({ kind, target, removesHeaders }: ChannelDraft): Record<string, unknown> {
  const fields: Record<string, unknown> = { kind }
  for (const { name, type } of fieldsOf(kind)) {
    const text = target[name] ?? ''
    // An omitted secret is kept, and empty headers remove the stored ones.
    if (type === 'headers' && removesHeaders) fields[name] = ''
    if (text === '' || (type in multilineExamples && text.trim() === '')) continue
    fields[name] = type === 'addresses' ? listOf(text) : type === 'port' && /^\d+$/.test(text) ? Number(text) : text
  }
  return fields
}

function listOf(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

const units = [
  ['d', dayMs],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const

/** Formats a duration in the largest unit that gives an integer: `5 min`. */
export function formatInterval(ms: number): string {
  const [name, unitMs] = units.find(([, unit]) => ms > 0 && ms % unit === 0) ?? units[3]
  return `${ms / unitMs} ${name}`
}

/** Parses a duration to milliseconds. Returns null if it is invalid. */
export function parseIntervalMs(text: string): number | null {
  const read = readDuration(text)
  return 'value' in read ? Math.round(read.value) : null
}

export function destinationText({ target }: Pick<Channel, 'target'>): string {
  const { destinationField: place } = channelKinds[target.kind]
  const value = place === null ? undefined : target[place]
  return Array.isArray(value) ? value.join(', ') : typeof value === 'string' ? value : ''
}
