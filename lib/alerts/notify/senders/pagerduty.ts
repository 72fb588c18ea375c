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
import { shorten } from '../message/shorten'
import { postJson } from '../network/postJson'
import { isoOf } from '../notification'
import { notSent, type SendOutcome, sent } from '../sendOutcome'
import { type IncidentStep, incidentSteps } from './incident'

const eventsUrl = 'https://events.pagerduty.com/v2/enqueue'
/** PagerDuty accepts at most 512 KB. */
const bodyLimit = 500_000
const textBytes = 50_000
const listedAlerts = 50

/** Uses the Events API v2. */
export const sendPagerduty: Sender<'pagerduty'> = async (channel, delivery, network) => {
  const { routingKey, url } = channel.target
  if (routingKey === undefined) return notSent('The routing key is not set.')
  let outcome: SendOutcome = sent(null, 'Nothing to send.')
  for (const step of incidentSteps(delivery.notification)) {
    // PagerDuty adds a trigger with the key of an open alert to that alert's log, and notifies nobody.
    const action = step.action === 'update' ? 'trigger' : step.action
    const event = { routing_key: routingKey, event_action: action, dedup_key: step.key }
    const body = action === 'trigger' ? triggerBody(event, step, channel, delivery) : JSON.stringify(event)
    outcome = await postJson(
      { url: url ?? eventsUrl, headers: { 'idempotency-key': `${delivery.key}-${step.key}` }, body },
      network,
    )
    if (!outcome.ok) return outcome
  }
  return outcome
}

/** Builds a trigger event. It halves the number of listed alerts until the body fits the size limit. */
function triggerBody(
  event: object,
  { severity }: IncidentStep,
  channel: ChannelOf<'pagerduty'>,
  delivery: Delivery,
): string {
  const { notification, externalUrl } = delivery
  const { alerts, groupKey, groupLabels } = notification
  const message = messageText(channel, delivery, { fits: (one) => Buffer.byteLength(bodyText(one)) <= textBytes })
  const first = message.lead.alert
  for (let listed = Math.min(alerts.length, listedAlerts); ; listed >>= 1) {
    const shown = alerts.slice(0, listed)
    const body = JSON.stringify({
      ...event,
      client: 'etcdscope',
      client_url: alertUrl(externalUrl, first),
      links: shown
        .flatMap((alert) => [
          { href: alertUrl(externalUrl, alert), text: alert.rule },
          { href: changeUrlOf(externalUrl, alert), text: 'Diff' },
          { href: recoveryUrlOf(externalUrl, alert), text: 'Recovery plan' },
          { href: stepsUrlOf(externalUrl, alert), text: 'Steps' },
          { href: runbookUrlOf(externalUrl, alert), text: `Runbook for ${alert.rule}` },
        ])
        .filter(({ href }) => href !== null)
        .slice(0, listedAlerts),
      payload: {
        summary: message.title,
        source: first.cluster,
        severity,
        timestamp: isoOf(Math.min(...alerts.map((alert) => alert.startsMs))),
        group: shorten(groupKey, 255),
        class: first.rule,
        custom_details: {
          key: delivery.key,
          text: bodyText(message),
          labels: groupLabels,
          truncatedAlerts: alerts.length - shown.length,
          alerts: shown.map((alert) => ({
            status: alert.firing ? 'firing' : 'resolved',
            summary: alert.summary,
            earlierCause: alert.earlierCause,
            isAddition: alert.isAddition,
            health: alert.health,
            surroundings: alert.surroundings,
            labels: alert.labels,
            value: alert.value,
            threshold: alert.threshold,
          })),
        },
      },
    })
    if (listed === 0 || Buffer.byteLength(body) <= bodyLimit) return body
  }
}
