import { settingsChannelName } from '../../contract'
import type { Scope } from '../common/scope'
import { type Family, family, withLabel } from './prometheusText'

/** Metrics about notification delivery, so that an external system can monitor etcdscope's alerting. */
export async function channelFamilies({ reader }: Scope): Promise<Family[]> {
  const [channels, health, counts] = await Promise.all([
    reader.channels(),
    reader.channelHealth(),
    reader.outboxCounts(),
  ])
  const names = new Map(channels.map(({ id, name }) => [id, name]))
  const labelsOf = (channelId: string) => ({ channel: names.get(channelId) ?? settingsChannelName(channelId) })
  return withLabel('channel', [
    family('etcdscope_channel_up', 'gauge', 'Whether the last notification was delivered (1 or 0).', [
      ...health.map(({ channelId, failures }) => ({ labels: labelsOf(channelId), value: failures === 0 ? 1 : 0 })),
    ]),
    family('etcdscope_notifications_waiting', 'gauge', 'Notifications waiting in the outbox.', [
      ...counts.map(({ channelId, waiting }) => ({ labels: labelsOf(channelId), value: waiting })),
    ]),
    family('etcdscope_notifications_given_up', 'gauge', 'Notifications that permanently failed in the last week.', [
      ...counts.map(({ channelId, failed }) => ({ labels: labelsOf(channelId), value: failed })),
    ]),
  ])
}
