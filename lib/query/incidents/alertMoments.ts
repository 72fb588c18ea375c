import { settingsChannelName } from '../../contract'
import { alertHref } from '../../contract/plain'
import { minuteMs } from '../../core/time/lengths'
import { type TimeSpan, widened } from '../../core/time/timeSpan'
import { endExplanationOf } from '../../format/endReasons'
import { ruleTitle } from '../../format/ruleTitle'
import type { Scope } from '../../history/common/scope'
import type { AcknowledgeableAlert, ClusterRow } from '../../store'

/** One line of an incident's timeline. */
export interface Moment {
  readonly atMs: number
  readonly text: string
  readonly href?: string
}

const maxAlerts = 1_000
const messageTexts = { sent: 'was sent to', failed: 'could not be sent to', waiting: 'is waiting for' }

/** Returns when the alerts of an incident fired and ended, and when their messages were sent. */
export async function alertMoments(
  { reader }: Scope,
  cluster: ClusterRow,
  span: TimeSpan,
  belongs: (alert: AcknowledgeableAlert) => boolean,
): Promise<Moment[]> {
  const during = widened(span, minuteMs, 15 * minuteMs)
  const filter = { clusterId: cluster.id, phases: ['firing', 'resolved'], during } as const
  const found = await reader.alerts(filter, { limit: maxAlerts, after: null, withoutQuotes: true })
  const alerts = found.filter((alert) => belongs(alert) && alert.supersededBy === null)
  const [messages, channels] = await Promise.all([reader.messagesAbout(alerts.map(({ id }) => id)), reader.channels()])
  const nameOf = (id: string) => channels.find((channel) => channel.id === id)?.name ?? settingsChannelName(id)
  return [
    ...alerts.flatMap((alert): Moment[] => {
      const { id, rule, labels, severity, startsMs, activeMs, endsMs, acknowledged } = alert
      const subject = labels.member ? (alert.annotations.member_display_name ?? labels.member) : labels.name
      const name = `The ${severity} alert "${ruleTitle(rule)}"${subject ? ` for ${subject}` : ''}`
      const unseen = endExplanationOf(alert)
      return [
        { atMs: startsMs ?? activeMs, text: `${name} fired`, href: alertHref({ cluster: cluster.name, id }) },
        ...(acknowledged ? [{ atMs: acknowledged.atMs, text: `${name} was acknowledged by ${acknowledged.by}` }] : []),
        ...(endsMs === null ? [] : [{ atMs: endsMs, text: `${name} ${unseen ? `was closed: ${unseen}` : 'ended'}` }]),
      ]
    }),
    ...messages.map(({ atMs, channelId, state, reason }) => ({
      atMs,
      text: `A message${reason && ` (${reason})`} ${messageTexts[state]} ${nameOf(channelId)}`,
    })),
  ]
}
