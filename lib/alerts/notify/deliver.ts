import type { ChannelKind } from '../../contract'
import { escapeBidi } from '../../core/text/escapeBidi'
import { traced } from '../../core/tracing'
import { secretsIn } from './channels/channelSecrets'
import type { ChannelOf, DecryptedChannel, Delivery, Sender } from './channels/decryptedChannel'
import type { Network } from './network/postJson'
import { sendAlertmanager } from './senders/alertmanager'
import { sendDiscord } from './senders/discord'
import { sendEmail } from './senders/email'
import { sendNtfy } from './senders/ntfy'
import { sendOpsgenie } from './senders/opsgenie'
import { sendPagerduty } from './senders/pagerduty'
import { sendSlack } from './senders/slack'
import { sendTeams } from './senders/teams'
import { sendTelegram } from './senders/telegram'
import { sendWebhook } from './senders/webhook'
import type { SendOutcome } from './sendOutcome'

/** The timeout of a whole request. A slower receiver may get a message twice, with the same idempotency key. */
export const sendTimeoutMs = 10_000

/** Makes one delivery attempt. It never throws, and the outcome contains none of the channel's secrets. */
export type Deliver = (channel: DecryptedChannel, delivery: Delivery) => Promise<SendOutcome>

export function createDeliver(network: Network): Deliver {
  return (channel, delivery) =>
    traced(`notify ${channel.target.kind}`, { kind: 'client' }, async (span) => {
      // A receiver may echo the request in its response.
      const redact = (text: string) => secretsIn(channel.target).reduce(withoutSecret, text)
      const outcome = await send(channel, withoutBidi(delivery), { ...network, redact })
      span.add({ 'etcdscope.sent': outcome.ok })
      return { ...outcome, detail: redact(outcome.detail) }
    })
}

/** A JSON encoder may escape any character of a secret, as PHP does with `/` and Go with `&`. */
function withoutSecret(text: string, secret: string): string {
  const rest = text.replaceAll(secret, '…')
  const unescaped = rest.replace(/\\(["\\/t]|u00[2-7][\da-fA-F])/g, (escaped) => JSON.parse(`"${escaped}"`))
  return unescaped.includes(secret) ? unescaped.replaceAll(secret, '…') : rest
}

const senders: { readonly [K in ChannelKind]: Sender<K> } = {
  webhook: sendWebhook,
  alertmanager: sendAlertmanager,
  slack: sendSlack,
  teams: sendTeams,
  discord: sendDiscord,
  telegram: sendTelegram,
  ntfy: sendNtfy,
  pagerduty: sendPagerduty,
  opsgenie: sendOpsgenie,
  email: sendEmail,
}

function send<K extends ChannelKind>(
  channel: DecryptedChannel & { readonly target: { readonly kind: K } },
  delivery: Delivery,
  network: Network,
): Promise<SendOutcome> {
  // TypeScript cannot infer that the sender of a kind accepts the targets of that kind.
  const sender = senders[channel.target.kind] as Sender<K>
  return sender(channel as ChannelOf<K>, delivery, network)
}

/** Escapes the fields that receivers display as text. Labels identify an alert, so they stay exact. */
function withoutBidi({ notification, ...delivery }: Delivery): Delivery {
  const alerts = notification.alerts.map(({ health, surroundings, earlierCause, ...alert }) => ({
    ...alert,
    rule: escapeBidi(alert.rule),
    summary: escapeBidi(alert.summary),
    annotations: Object.fromEntries(Object.entries(alert.annotations).map(([name, text]) => [name, escapeBidi(text)])),
    ...(health !== undefined && { health: escapeBidi(health) }),
    ...(surroundings !== undefined && { surroundings: escapeBidi(surroundings) }),
    ...(earlierCause !== undefined && { earlierCause: escapeBidi(earlierCause) }),
  }))
  return { ...delivery, notification: { ...notification, alerts } }
}
