import { createHmac } from 'node:crypto'
import { customHeadersOf, isChangeEvent } from '../../../contract'
import { authorizationOf } from '../channels/channelSecrets'
import {
  alertUrl,
  type ChannelOf,
  changeUrlOf,
  type Delivery,
  recoveryUrlOf,
  runbookUrlOf,
  type Sender,
  stepsUrlOf,
} from '../channels/decryptedChannel'
import { bodyText, messageText } from '../message/messageText'
import { postJson } from '../network/postJson'
import { annotationsOf, commonLabels, isoOf, statusOf } from '../notification'
import { customBody } from './customBody'

/** A payload lists every change, but at most this many other alerts. The rest are only counted in `truncatedAlerts`. */
const alertsLimit = 500
/** Go's zero time, which receivers of Alertmanager webhooks expect for an alert without an end. */
const noEnd = '0001-01-01T00:00:00Z'

/**
 * Posts a superset of Alertmanager's webhook payload, so that existing receivers work. If the channel has a secret,
 * X-Etcdscope-Signature is `sha256=` followed by the hex HMAC-SHA256 of the timestamp header, a dot and the body. A
 * receiver should reject old timestamps, and deduplicate retries by their idempotency key.
 */
export const sendWebhook: Sender<'webhook'> = (channel, delivery, network) => {
  const { url, secret, body: template } = channel.target
  const body =
    template === undefined ? JSON.stringify(webhookBody(channel, delivery)) : customBody(template, channel, delivery)
  const timestamp = String(Math.floor(network.nowMs() / 1_000))
  return postJson(
    {
      url,
      body,
      headers: {
        ...customHeadersOf(channel.target.headers),
        ...authorizationOf(channel.target),
        'idempotency-key': delivery.key,
        'x-etcdscope-timestamp': timestamp,
        ...(secret === undefined ? {} : { 'x-etcdscope-signature': `sha256=${signatureOf(secret, timestamp, body)}` }),
      },
    },
    network,
  )
}

export function signatureOf(secret: string, timestamp: string, body: string): string {
  return createHmac('sha256', secret).update(`${timestamp}.${body}`).digest('hex')
}

function webhookBody(channel: ChannelOf<'webhook'>, delivery: Delivery) {
  const { notification, key, externalUrl } = delivery
  const { alerts, groupKey, groupLabels, reason } = notification
  const shown = alerts.filter((alert, at) => at < alertsLimit || isChangeEvent(alert))
  const message = messageText(channel, delivery)
  return {
    version: '4',
    key,
    reason,
    status: statusOf(notification),
    receiver: channel.name,
    title: message.title,
    text: bodyText(message),
    groupKey,
    groupLabels,
    commonLabels: commonLabels(alerts.map((alert) => alert.labels)),
    commonAnnotations: commonLabels(alerts.map(annotationsOf)),
    externalURL: externalUrl,
    truncatedAlerts: alerts.length - shown.length,
    alerts: shown.map((alert) => ({
      status: alert.firing ? 'firing' : 'resolved',
      labels: alert.labels,
      annotations: annotationsOf(alert),
      startsAt: isoOf(alert.startsMs),
      endsAt: alert.endsMs === null ? noEnd : isoOf(alert.endsMs),
      generatorURL: alertUrl(externalUrl, alert),
      fingerprint: alert.fingerprint,
      id: alert.id,
      value: alert.value,
      threshold: alert.threshold,
      comparison: alert.comparison,
      unit: alert.unit,
      ...(alert.state && { state: { ...alert.state, ...(alert.isOver && { isOver: true }) } }),
      ...(alert.changeId !== undefined && { changeURL: changeUrlOf(externalUrl, alert) }),
      ...(alert.needsRecovery && { recoveryURL: recoveryUrlOf(externalUrl, alert) }),
      ...(alert.needsSpace && { stepsURL: stepsUrlOf(externalUrl, alert) }),
      runbookURL: runbookUrlOf(externalUrl, alert),
      acknowledgedBy: alert.acknowledged?.by ?? null,
    })),
  }
}
