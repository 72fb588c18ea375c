import { formatCount, formatTimestamp } from '@/app/_client/format'
import type { Alert } from '@/lib/contract'
import { dayMs } from '@/lib/core/time/lengths'

type Unsent = NonNullable<Alert['unsent']>[number]

const listed = (channels: readonly (string | null)[]) =>
  channels.length > 2 ? `${channels[0]} and ${channels.length - 1} more` : channels.join(' and ')

const unsentTexts: Readonly<Record<Unsent['reason'], (channels: string, at: string | null) => string>> = {
  retry: (channels, at) => `Sending to ${channels} failed${at === null ? '' : `, next attempt at ${at}`}`,
  scheduled: (channels, at) => (at === null ? `Queued for ${channels}` : `Will be sent to ${channels} at ${at}`),
  'quiet-hours': (channels, at) => `Quiet hours of ${channels}${at === null ? '' : `: will be sent at ${at}`}`,
  'known-problem': (channels) => `Not sent to ${channels}: its cause was already reported`,
  silence: (_channels, at) => (at === null ? 'Not sent: it was silenced' : `Silenced until ${at}`),
  'no-channel': () => 'Not sent: no channel is enabled',
  'no-match': () => 'Not sent: no channel accepts its severity and labels',
}

/** Says when an alert was or will be sent, or why not: "Sent to oncall at 13:21:19. Queued for pager". */
export function deliveryText(alert: Alert, nowMs: number): string {
  if (alert.supersededBy !== null) return 'Superseded by a more severe alert'
  const { notified, unsent = [] } = alert
  const timeText = (at: string) => formatTimestamp(Date.parse(at), nowMs)
  const isOver = ({ reason, at }: Unsent) => reason === 'silence' && at !== null && Date.parse(at) <= nowMs
  const inState = (state: Alert['notified'][number]['state']) =>
    notified.filter((one) => one.state === state && !unsent.some(({ channel }) => channel === one.channel))
  const namesOf = (entries: readonly { channel: string | null }[]) => listed(entries.map(({ channel }) => channel))
  const [failed, waiting] = [inState('failed'), inState('waiting')]
  const sent = inState('sent').toSorted((a, b) => b.at.localeCompare(a.at))
  const parts = [
    ...(failed.length === 0 ? [] : [`Could not be sent to ${namesOf(failed)}`]),
    ...(sent[0] === undefined ? [] : [`Sent to ${namesOf(sent)} at ${timeText(sent[0].at)}`]),
    ...(waiting.length === 0 ? [] : [`Queued for ${namesOf(waiting)}`]),
    ...unsent.flatMap((one) => {
      const alike = unsent.filter(({ reason, at }) => reason === one.reason && at === one.at)
      return alike[0] === one
        ? [unsentTexts[one.reason](namesOf(alike), isOver(one) ? null : one.at && timeText(one.at))]
        : []
    }),
  ]
  if (parts.length > 0) return parts.join('. ')
  if (alert.state === 'pending') return 'Not sent while pending'
  // Notification records are deleted after a week. For an older alert, it is unknown whether one was ever sent.
  return nowMs - Date.parse(alert.startsAt) > 7 * dayMs ? 'Not sent in the last 7 days' : 'Not sent'
}

/** An alert is sent once every channel that is meant to get it has accepted it. */
const isSent = ({ notified, unsent = [] }: Alert) =>
  notified.length > 0 &&
  notified.every(({ state }) => state === 'sent') &&
  !unsent.some(({ reason }) => reason === 'scheduled' || reason === 'quiet-hours')

/** Returns the delivery status that all alerts share, or else "1 of 3 sent, next notification at 07:00:00". */
export function groupDeliveryText(alerts: readonly Alert[], nowMs: number): string {
  const [first = '', ...others] = new Set(alerts.map((alert) => deliveryText(alert, nowMs)))
  if (others.length === 0) return first
  const sent = alerts.filter(isSent)
  const [next] = alerts
    .flatMap(({ unsent = [] }) => unsent.flatMap(({ reason, at }) => (at === null || reason === 'silence' ? [] : [at])))
    .sort()
  const when = next === undefined ? '' : `, next notification at ${formatTimestamp(Date.parse(next), nowMs)}`
  return `${formatCount(sent.length)} of ${formatCount(alerts.length)} sent${when}`
}

/** Describes the latest acknowledgement: "2 of 3 acknowledged by alice at 13:21:19". Null if there is none. */
export function acknowledgementText(alerts: readonly Alert[], nowMs: number): string | null {
  const all = alerts.flatMap(({ acknowledged }) => acknowledged ?? []).sort((a, b) => b.at.localeCompare(a.at))
  const [last] = all
  if (last === undefined) return null
  const verb =
    all.length === alerts.length
      ? 'Acknowledged'
      : `${formatCount(all.length)} of ${formatCount(alerts.length)} acknowledged`
  return `${verb} by ${last.by} at ${formatTimestamp(Date.parse(last.at), nowMs)}${last.note === '' ? '' : `: ${last.note}`}`
}
