import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { labelsOf, objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { entriesOf, podSpecOf, referencesOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { hasLabels } from '../../kubernetes/dependencies/selectors'
import { type Chain, chainTo, noCause, type ObjectFinding, problem, rootOf, suspectsOf, unproven } from '../chain'
import { originOf } from '../follow'
import { lastBreakOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { soleCause, suspecting, suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'
import { dependencyFinding } from './dependencies'
import { isConnectionFailure, tightenedPolicies } from './network'
import { recentDenials } from './permissions'
import { backendFinding } from './service'
import { type Admitted, interceptionStart, webhookEdits } from './webhookMatch'

/** Explains why the API server cannot call a webhook: its backend is down, or its configuration or certificate changed. */

interface Failure {
  readonly message: string
  /** A revision at which the webhook still worked. */
  readonly after: bigint
  readonly at: bigint
}

/** If a webhook's last failed call is older than this, the webhook may have recovered. */
const failingMs = 300_000

export async function webhookFailureCause(
  history: ObjectHistory,
  found: { readonly configuration: ObjectVersion; readonly webhook: JsonObject },
  admitted: Admitted | null,
  { message, after, at }: Failure,
): Promise<Chain> {
  const [namespace = '', name = ''] = ['namespace', 'name'].map((field) =>
    textIn(found.webhook, `clientConfig.service.${field}`),
  )
  const start = await interceptionStart(history, found, admitted, ['failurePolicy'], at)
  const backend = name === '' ? null : await backendFinding(history, namespace, name, at)
  if (backend !== null) {
    const outage = await chainTo(backend)
    // The Service may have been down already, and a later edit made the webhook depend on it.
    const moved = await lastBreakOf(history, specOf(found.configuration), at, (object) =>
      textsIn(object, 'webhooks.clientConfig.service.name').includes(name),
    )
    const latest = moved !== null && moved.revision > (start?.revision ?? 0n) ? moved : start
    return latest !== null && latest.revision > (rootOf(outage)?.revision ?? backend.since)
      ? originOf(history, latest)
      : outage
  }
  // Remove the quoted webhook name and URL. The URL's "?timeout=" would otherwise match the timeout test below.
  const error = message.replace(/"[^"]*"/g, '')
  const isCertificate = /x509|certificate/.test(error)
  const settings = (webhook: JsonObject) => [
    { ...objectIn(webhook, 'clientConfig'), ...(!isCertificate && { caBundle: '' }) },
    /deadline|[Tt]imeout/.test(error) && webhook.timeoutSeconds,
  ]
  const since = maxBigInt(after, start?.revision ?? 0n)
  const edits = await webhookEdits(history, found, since, at, settings)
  const selector = objectIn((await history.get('services', namespace, name, at))?.object, 'spec.selector')
  const server =
    Object.keys(selector).length === 0
      ? undefined
      : (await history.all('deployments', namespace, at)).find(({ object }) =>
          hasLabels(selector, labelsOf(templateOf(object))),
        )
  const chain = await soleCause(history, [
    start !== null && start.revision > after ? start : null,
    ...edits,
    ...(server && isCertificate ? await certificateEdits(history, server, since, at) : []),
    ...(server && isConnectionFailure(error)
      ? await tightenedPolicies(history, namespace, labelsOf(templateOf(server.object)), 'Ingress', since, at)
      : []),
  ])
  // A backend can become slow or unreachable, and a certificate can expire, without any change.
  const isProven = rootOf(chain)?.revision === start?.revision || (isCertificate && !/expired/.test(error))
  return isProven ? chain : unproven(suspectsOf(chain, 'It changed how the API server reaches the webhook.'))
}

/** Finds changes to the backend's certificate. A new certificate may not match the webhook's CA bundle. */
async function certificateEdits(history: ObjectHistory, server: ObjectVersion, after: bigint, at: bigint) {
  const keys = referencesOf(podSpecOf(server.object))
    .filter(({ resource }) => resource === 'secrets')
    .map(({ name }) => history.keyOf('secrets', server.namespace, name))
  const edits = keys.map((key) => suspectsIn(history, key, after, at, (secret) => entriesOf(secret)['tls.crt']))
  return (await Promise.all(edits)).flat()
}

/** Reports a webhook whose backend is down, or whose calls fail. Only the audit log shows the failed calls. */
export async function webhookFinding(
  history: ObjectHistory,
  configuration: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const outage = await dependencyFinding(history, configuration, at)
  if (outage !== null) return outage
  for (const webhook of objectsIn(configuration.object, 'webhooks')) {
    const fields = ['clientConfig', 'failurePolicy']
    const failed = (await recentDenials(history)).filter(({ denial }) => denial === `FailedWebhook ${webhook.name}`)
    const edit =
      failed.length === 0 ? null : await interceptionStart(history, { configuration, webhook }, null, fields, at)
    // Ignore failures from before the last edit. That edit, or a recovery of the backend, may have fixed them.
    const first = failed.findLast(({ atMs }) => atMs >= (edit?.atMs ?? 0))
    const [last] = failed
    if (first === undefined || last === undefined || history.now.atMs - last.atMs > failingMs) continue
    const similar = { resources: [last.resource], namespaces: last.namespace === '' ? [] : [last.namespace] }
    if ((await history.changes({ ...similar, ops: ['create'], fromMs: last.atMs + last.tookMs }, 1)).length > 0)
      continue
    const since = maxBigInt(await history.revisionBefore(first, 0), edit?.revision ?? 0n)
    const service = objectIn(webhook, 'clientConfig.service')
    if (
      service.name !== undefined &&
      (await backendFinding(history, textIn(service, 'namespace'), textIn(service, 'name'), since)) !== null
    )
      continue
    // The audit log does not keep the error, so an edit is suspected only if it came just before the first failure.
    // The creation of a webhook is not blamed, because a new webhook often fails until its backend has started.
    const cause = async () =>
      edit?.before && first.atMs - edit.atMs <= failingMs
        ? unproven(suspecting([edit], [4, 'It changed the webhook just before the first failed call.']))
        : noCause
    return problem(
      configuration,
      since,
      'WebhookUnavailable',
      `rejects requests, because webhook ${webhook.name} fails`,
      cause,
    )
  }
  return null
}
