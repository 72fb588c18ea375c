import type { StoreReader } from '../../store'
import { labelsKey } from '../evaluation/measured'
import { firingAlerts } from '../handlers/firingAlerts'
import type { DecryptedChannel } from './channels/decryptedChannel'
import { labelsOf, type Notification, type NotifiedAlert } from './notification'

/**
 * Removes the ends that would close a later alert. Alertmanager and the receivers of webhooks keep one alert per label
 * set or fingerprint, and the last state that arrives wins. This runs when a message is sent, because the two alerts can
 * be in different groups, which the outbox does not order. Returns null if nothing is left to send.
 */
export async function withoutStaleEnds(
  reader: StoreReader,
  channel: DecryptedChannel,
  message: Notification,
): Promise<Notification | null> {
  const { kind } = channel.target
  const ends = message.alerts.filter(({ firing }) => !firing)
  if ((kind !== 'alertmanager' && kind !== 'webhook') || ends.length === 0) return message
  const identitiesOf = ({ labels, fingerprint }: Pick<NotifiedAlert, 'labels' | 'fingerprint'>) =>
    kind === 'webhook' ? [labelsKey(labels), fingerprint] : [labelsKey(labels)]
  const ended = new Set(ends.flatMap(identitiesOf))
  const relapses = (await firingAlerts(reader))
    .map((alert) => ({ ...alert, labels: labelsOf(alert) }))
    .filter((alert) => identitiesOf(alert).some((identity) => ended.has(identity)))
  // A relapse that the channel never hears of, as during a silence, would not bring it an end either.
  const notified = relapses.length === 0 ? [] : await reader.notifiedOf(relapses.map(({ id }) => id))
  const knownIds = new Set(notified.flatMap(({ channelId, alertId }) => (channelId === channel.id ? alertId : [])))
  const open = [...message.alerts.filter(({ firing }) => firing), ...relapses.filter(({ id }) => knownIds.has(id))]
  const taken = new Set(open.flatMap(identitiesOf))
  const alerts = message.alerts.filter((alert) => alert.firing || !identitiesOf(alert).some((one) => taken.has(one)))
  return alerts.length === 0 ? null : { ...message, alerts }
}
