import { faultText, lastingFaults } from '../../../format/incidentFaults'
import { authorizationOf } from '../channels/channelSecrets'
import {
  alertUrl,
  changeUrlOf,
  recoveryUrlOf,
  runbookUrlOf,
  type Sender,
  stepsUrlOf,
} from '../channels/decryptedChannel'
import { postJson } from '../network/postJson'
import { annotationsOf, isoOf, type NotifiedAlert, withSummary } from '../notification'
import { type SendOutcome, sent } from '../sendOutcome'

export const resendMs = 60_000
/** As with Prometheus, a sent alert expires after this time unless it is resent. The time allows two lost resends. */
const validForMs = 4 * resendMs
const alertsPerRequest = 100

/** Posts to /api/v2/alerts. Alertmanager does its own routing, grouping and muting. */
export const sendAlertmanager: Sender<'alertmanager'> = async (
  channel,
  { notification, key, externalUrl },
  network,
) => {
  const { url } = channel.target
  const nowMs = network.nowMs()
  const alerts = notification.alerts.flatMap(withLaterFailures).map((alert) => postable(alert, externalUrl, nowMs))
  let outcome: SendOutcome = sent(null, 'Nothing to send.')
  for (let from = 0; from < alerts.length; from += alertsPerRequest) {
    outcome = await postJson(
      {
        url: alertsUrl(url),
        body: JSON.stringify(alerts.slice(from, from + alertsPerRequest)),
        headers: { 'idempotency-key': key, ...authorizationOf(channel.target) },
      },
      network,
    )
    if (!outcome.ok) return outcome
  }
  return outcome
}

/** Alertmanager notifies only for new labels, so each member that fails during an incident gets a copy of its alert. */
function withLaterFailures(alert: NotifiedAlert): NotifiedAlert[] {
  const copies = (alert.laterFailures ?? []).map(({ name, endsMs }) => {
    const fault = lastingFaults(alert.state?.faults).find(({ members }) => `${members}` === name)
    const text = alert.firing && endsMs === null && fault ? faultText(fault) : `${name} failed during this incident`
    // The cause and the step of the incident can be those of another member.
    const { surroundings, brief, event, ...copy } = withSummary(alert, [`${alert.cluster}: ${text}`])
    const end = endsMs !== null && { firing: false, endsMs }
    return { ...copy, ...end, labels: { ...alert.labels, failed_member: name } }
  })
  return [alert, ...copies]
}

/** Accepts either the base URL of an Alertmanager or the full API URL. */
function alertsUrl(configured: string): string {
  const url = new URL(configured)
  const path = url.pathname.replace(/\/+$/, '')
  url.pathname = path.endsWith('/api/v2/alerts') ? path : `${path}/api/v2/alerts`
  return url.href
}

function postable(alert: NotifiedAlert, externalUrl: string, nowMs: number) {
  const links = {
    runbook_url: runbookUrlOf(externalUrl, alert) ?? '',
    change_url: changeUrlOf(externalUrl, alert) ?? '',
    recovery_url: recoveryUrlOf(externalUrl, alert) ?? '',
    steps_url: stepsUrlOf(externalUrl, alert) ?? '',
  }
  return {
    labels: nonEmpty(alert.labels),
    annotations: nonEmpty({ ...annotationsOf(alert), ...nonEmpty(links) }),
    startsAt: isoOf(alert.startsMs),
    endsAt: isoOf(alert.firing ? nowMs + validForMs : (alert.endsMs ?? nowMs)),
    generatorURL: alertUrl(externalUrl, alert),
  }
}

/** Alertmanager rejects empty label values. An empty label is equivalent to a missing one. */
function nonEmpty(labels: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== ''))
}
