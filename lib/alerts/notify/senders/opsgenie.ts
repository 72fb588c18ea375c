import { alertUrl, type Sender } from '../channels/decryptedChannel'
import { messageText, truncate } from '../message/messageText'
import { postJson } from '../network/postJson'
import { notSent, type SendOutcome, sent } from '../sendOutcome'
import { type IncidentStep, incidentSteps } from './incident'

const apiUrl = 'https://api.opsgenie.com'
const messageLimit = 130
const descriptionLimit = 15_000
const priorities = { critical: 'P1', warning: 'P3', info: 'P5' } as const

/** Uses the Alert API v2, which identifies open alerts by their alias. */
export const sendOpsgenie: Sender<'opsgenie'> = async (channel, delivery, network) => {
  const { apiKey, url = apiUrl } = channel.target
  if (apiKey === undefined) return notSent('The API key is not set.')
  const { title, parts, omitted } = messageText(channel, delivery)
  const { alerts, groupLabels } = delivery.notification
  const [first] = alerts
  const description = [...parts, ...(omitted === 0 ? [] : [`and ${omitted} more`])].join('\n\n')
  const alertOf = ({ key, severity }: IncidentStep) => ({
    message: truncate(title, messageLimit),
    alias: key,
    description: truncate(description, descriptionLimit),
    priority: priorities[severity],
    source: 'etcdscope',
    entity: first?.cluster ?? '',
    tags: ['etcdscope', severity],
    details: { ...groupLabels, ...(first === undefined ? {} : { url: alertUrl(delivery.externalUrl, first) }) },
  })
  let outcome: SendOutcome = sent(null, 'Nothing to send.')
  for (const step of incidentSteps(delivery.notification)) {
    const isNew = step.action === 'trigger'
    const verb = step.action === 'acknowledge' ? 'acknowledge' : 'close'
    outcome = await postJson(
      {
        url: `${url.replace(/\/+$/, '')}/v2/alerts${isNew ? '' : `/${step.key}/${verb}?identifierType=alias`}`,
        headers: { authorization: `GenieKey ${apiKey}` },
        body: JSON.stringify(isNew ? alertOf(step) : { source: 'etcdscope' }),
      },
      network,
    )
    if (!outcome.ok) return outcome
  }
  return outcome
}
