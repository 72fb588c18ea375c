import { formatSpan, formatTimestamp, plural } from '@/app/_client/format'
import type { Column } from '@/app/_ui/DataTable'
import { Status, type StatusTone } from '@/app/_ui/StatusMark'
import type { Channel } from '@/lib/contract'
import { splitMatchers } from '@/lib/contract/plain'
import { matchersText } from '../silences/silenceDraft'
import { channelKindLabel, destinationText } from './channelDraft'
import { rulesText } from './receivesText'
import { RowTestButton } from './TestButton'

const states: Readonly<Record<string, { readonly label: string; readonly tone: StatusTone; readonly rank: number }>> = {
  failing: { label: 'Failing', tone: 'critical', rank: 0 },
  unknown: { label: 'Not used yet', tone: 'unknown', rank: 1 },
  ok: { label: 'Working', tone: 'ok', rank: 2 },
  off: { label: 'Off', tone: 'unknown', rank: 3 },
}

export function channelState({ enabled, health }: Channel) {
  const state = states[enabled ? health.state : 'off']
  return state ?? { label: health.state, tone: 'unknown' as const, rank: 4 }
}

export function channelColumns(nowMs: number): readonly Column<Channel>[] {
  return [
    {
      id: 'name',
      narrow: 'title',
      head: 'Channel',
      width: 'minmax(120px, 1.4fr)',
      sort: ({ name }) => name,
      cell: (channel) => (
        <div>
          <span title={channel.name}>{channel.name}</span>
          <small>{channel.source === 'settings' ? 'config file' : channelKindLabel(channel.target.kind)}</small>
        </div>
      ),
    },
    {
      id: 'state',
      narrow: 'side',
      head: 'State',
      width: '124px',
      sort: (channel) => channelState(channel).rank,
      text: (channel) => channelState(channel).label,
      cell: (channel) => <Status tone={channelState(channel).tone}>{channelState(channel).label}</Status>,
    },
    {
      id: 'target',
      head: 'Destination',
      width: 'minmax(130px, 2fr)',
      sort: (channel) => destinationText(channel),
      cell: (channel) => (
        <div>
          <span title={destinationText(channel)}>
            {destinationText(channel) || channelKindLabel(channel.target.kind)}
          </span>
          <small title={channelFilterText(channel)}>{channelFilterText(channel)}</small>
        </div>
      ),
      narrow: 'off',
    },
    {
      id: 'sent',
      head: 'Last delivery',
      width: 'minmax(140px, 2fr)',
      sort: ({ health }) => (health.lastSentAt === null ? 0 : Date.parse(health.lastSentAt)),
      text: ({ health }) => health.lastSentAt ?? '',
      cell: (channel) => (
        <div>
          <span>{lastSentText(channel, nowMs)}</span>
          <small title={channel.health.lastError ?? undefined}>{deliveryProblemText(channel, nowMs)}</small>
        </div>
      ),
    },
    { id: 'test', head: 'Test', narrow: 'side', width: '92px', cell: (channel) => <RowTestButton channel={channel} /> },
  ]
}

/** Summarizes which alerts a channel receives: "critical only, quiet hours". */
export function channelFilterText({ minSeverity, matchers, quietHours }: Channel): string {
  const { rules, others } = splitMatchers(matchers)
  if (rules.mode === 'only' && rules.names.length === 0) return 'no rules'
  const parts =
    rules.names.length === 0 ? [] : [`${rules.mode === 'only' ? 'only' : 'all but'} ${rulesText(rules.names)}`]
  if (matchers.length === 0 || minSeverity !== 'info')
    parts.push(minSeverity === 'critical' ? 'critical only' : minSeverity === 'info' ? 'everything' : 'warning and up')
  if (others.length > 0) parts.push(`only ${matchersText(others)}`)
  if (quietHours.length > 0) parts.push('quiet hours')
  return parts.join(', ')
}

export function lastSentText({ health }: Channel, nowMs: number): string {
  if (health.lastSentAt === null) return 'nothing sent yet'
  return `sent ${formatTimestamp(Date.parse(health.lastSentAt), nowMs)}`
}

export function deliveryProblemText({ health }: Channel, nowMs: number): string {
  const parts = []
  if (health.state === 'failing' && health.lastError !== null) parts.push(health.lastError.replace(/\.$/, ''))
  if (health.rejected > 0) parts.push(`${plural(health.rejected, 'message')} not accepted yet`)
  if (health.waiting > health.rejected) parts.push(`${plural(health.waiting - health.rejected, 'message')} queued`)
  const nextMs = health.nextTryAt === null ? 0 : Date.parse(health.nextTryAt) - nowMs
  if (nextMs > 0) parts.push(`retry in ${formatSpan(nextMs)}`)
  if (health.failed > 0) parts.push(`${plural(health.failed, 'message')} dropped`)
  return parts.join(', ')
}
