import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { bodyText, messageText } from '../message/messageText'
import { shorten } from '../message/shorten'
import { postJson } from '../network/postJson'
import { notSent, type SendOutcome, sent } from '../sendOutcome'
import { type IncidentStep, incidentSteps } from './incident'

const apiUrl = 'https://api.opsgenie.com'
const messageLimit = 130
const descriptionLimit = 15_000
/** Opsgenie keeps 8,000 characters of details. The rest is left for the names and the link. */
const labelValuesLimit = 4_000
const priorities = { critical: 'P1', warning: 'P3', info: 'P5' } as const
/** The key or the receiver does not allow edits. Retrying one would delay the pages that follow it. */
const cannotEditStatuses = new Set<number | null>([403, 404, 405, 501])

/** Uses the Alert API v2, which identifies open alerts by their alias. */
export const sendOpsgenie: Sender<'opsgenie'> = async (channel, delivery, network) => {
  const { apiKey, url = apiUrl } = channel.target
  if (apiKey === undefined) return notSent('The API key is not set.')
  const message = messageText(channel, delivery, {
    titleLength: messageLimit,
    fits: (one) => bodyText(one).length <= descriptionLimit,
  })
  const first = message.lead.alert
  const labels = Object.entries(delivery.notification.groupLabels).map(([name, value], _at, { length }) => [
    name,
    shorten(value, Math.floor(labelValuesLimit / length)),
  ])
  const alertOf = ({ key, severity }: IncidentStep) => ({
    message: message.title,
    alias: key,
    description: bodyText(message),
    priority: priorities[severity],
    source: 'etcdscope',
    entity: first.cluster,
    tags: ['etcdscope', severity],
    details: { ...Object.fromEntries(labels), url: alertUrl(delivery.externalUrl, first) },
  })
  const request = (path: string, body: object, method: 'POST' | 'PUT' = 'POST') =>
    postJson(
      {
        url: `${url.replace(/\/+$/, '')}/v2/alerts${path}`,
        method,
        headers: { authorization: `GenieKey ${apiKey}` },
        body: JSON.stringify(body),
      },
      network,
    )
  const pathOf = ({ key }: IncidentStep, part: string) => `/${key}/${part}?identifierType=alias`

  /** Opsgenie only counts an alert with the alias of an open one, so a correction edits the text instead. */
  async function update(step: IncidentStep): Promise<SendOutcome> {
    const alert = alertOf(step)
    const edit = (field: 'message' | 'description') => request(pathOf(step, field), { [field]: alert[field] }, 'PUT')
    const described = await edit('description')
    const outcome = described.ok ? await edit('message') : described
    return cannotEditStatuses.has(outcome.status) ? request('', alert) : outcome
  }

  function send(step: IncidentStep): Promise<SendOutcome> {
    if (step.action === 'trigger') return request('', alertOf(step))
    if (step.action === 'update') return update(step)
    return request(pathOf(step, step.action === 'acknowledge' ? 'acknowledge' : 'close'), { source: 'etcdscope' })
  }

  let outcome: SendOutcome = sent(null, 'Nothing to send.')
  for (const step of incidentSteps(delivery.notification)) {
    outcome = await send(step)
    if (!outcome.ok) return outcome
  }
  return outcome
}
