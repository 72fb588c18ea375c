import { z } from 'zod'
import { type ChannelInput, settingsChannelId, settingsChannelName } from '../../contract'
import type { Scope } from '../../history/common/scope'
import { isChannelFailing } from './isChannelFailing'
import { type Family, family, withLabel } from './prometheusText'

const disabledChannel = z.object({ enabled: z.literal(false) })

/** Metrics about notification delivery, so that an external system can monitor etcdscope's alerting. */
export async function channelFamilies({ reader }: Scope, configured: readonly ChannelInput[]): Promise<Family[]> {
  const [channels, health, counts] = await Promise.all([
    reader.channels(),
    reader.channelHealth(),
    reader.outboxCounts(),
  ])
  const names = new Map(channels.map(({ id, name }) => [id, name]))
  const labelsOf = (channelId: string) => ({ channel: names.get(channelId) ?? settingsChannelName(channelId) })
  const disabledIds = new Set([
    ...channels.filter(({ document }) => disabledChannel.safeParse(document).success).map(({ id }) => id),
    ...configured.filter(({ enabled }) => !enabled).map(({ name }) => settingsChannelId(name)),
  ])
  const inUse = health.filter(({ channelId }) => !disabledIds.has(channelId))
  return withLabel('channel', [
    family(
      'etcdscope_channel_up',
      'gauge',
      'Whether the last notification was delivered, and no queued one has failed (1 or 0). Absent while the channel is disabled.',
      inUse.map((row) => {
        const outbox = counts.find(({ channelId }) => channelId === row.channelId)
        return { labels: labelsOf(row.channelId), value: isChannelFailing(row, outbox) ? 0 : 1 }
      }),
    ),
    family('etcdscope_notifications_waiting', 'gauge', 'Notifications waiting in the outbox.', [
      ...counts.map(({ channelId, waiting }) => ({ labels: labelsOf(channelId), value: waiting })),
    ]),
    family('etcdscope_notifications_given_up', 'gauge', 'Notifications that permanently failed in the last week.', [
      ...counts.map(({ channelId, failed }) => ({ labels: labelsOf(channelId), value: failed })),
    ]),
  ])
}
