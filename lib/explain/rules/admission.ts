import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { labelsOf, objectIn, textIn } from '../../kubernetes/dependencies/paths'
import { podSpecOf, serviceAccountOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { deniedRequestIn } from '../../kubernetes/dependencies/rbac'
import { type Chain, leadingTo, noCause, stateOf, suspectsOf, unproven } from '../chain'
import { deletionOf } from '../follow'
import { specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { admissionPolicyCause } from './admissionPolicy'
import { limitRangeCause, requiredResourcesCause } from './limitRange'
import { permissionCause } from './permissions'
import { podSecurityCause } from './podSecurity'
import { policyOrTemplate } from './policy'
import { quotaCause } from './quota'
import { brokenReferenceCause } from './references'
import type { PodRejection } from './rejection'
import { webhookFailureCause } from './webhookFailure'
import { interceptionStart, intercepts, webhookEdits, webhooksOf, workloadParts } from './webhookMatch'

/** Explains why the API server rejects the objects that a workload creates. The error message selects the rule. */

type Rule = (history: ObjectHistory, rejection: PodRejection, names: readonly string[]) => Promise<Chain>

const rules: readonly (readonly [RegExp, Rule])[] = [
  [/failed calling webhook "([^"]+)"/, failingWebhook],
  [/admission webhook "([^"]+)" denied/, denyingWebhook],
  [/ValidatingAdmissionPolicy '([^']+)'(?: with binding '([^']+)')?/, admissionPolicyCause],
  [/violates PodSecurity/, podSecurityCause],
  [/exceeded quota: ([^,]+)/, quotaCause],
  [/failed quota: ([^:]+)/, requiredResourcesCause],
  [
    /usage per (?:Container|Pod|PersistentVolumeClaim)|limit to request ratio|less than or equal to \S+ limit/,
    limitRangeCause,
  ],
  [/serviceaccount "([^"]+)" not found/, missing('serviceaccounts', serviceAccountOf)],
  [/no PriorityClass with name (\S+)/, missing('priorityclasses', (spec) => textIn(spec, 'priorityClassName'))],
  [/RuntimeClass "([^"]+)" not found/, missing('runtimeclasses', (spec) => textIn(spec, 'runtimeClassName'))],
  [
    /namespace (\S+) because it is being terminated/,
    (history, { onset }, [name]) => deletionOf(history, history.keyOf('namespaces', null, name), onset.revision),
  ],
  [/cannot \w+ resource/, forbidden],
  [/is invalid/, (history, rejection) => policyOrTemplate(history, rejection, {})],
  [/request did not complete within/, slowWebhooks],
]

/** Extracts the part of a rejection message that stays the same across retries, unlike Pod names and amounts. */
export const obstacleIn = (message: string): string =>
  rules.map(([pattern]) => pattern.exec(message)?.[0]).find(Boolean) ?? ''

export async function admissionCause(history: ObjectHistory, rejection: PodRejection): Promise<Chain> {
  for (const [pattern, rule] of rules) {
    const match = pattern.exec(rejection.message)
    if (match !== null) return rule(history, rejection, match.slice(1))
  }
  return noCause
}

function missing(resource: string, nameIn: (spec: JsonObject) => string): Rule {
  return (history, { workload, onset }, [name = '']) => {
    const namespace = resource === 'serviceaccounts' ? workload.namespace : null
    const refers = (object: JsonObject) => nameIn(podSpecOf(object)) === name
    return brokenReferenceCause(history, specOf(workload), refers, { resource, namespace, name }, onset.revision)
  }
}

async function forbidden(history: ObjectHistory, { message, onset }: PodRejection): Promise<Chain> {
  const request = deniedRequestIn(message)
  return request === null ? noCause : permissionCause(history, request, onset.revision)
}

async function findWebhook(history: ObjectHistory, { workload, onset }: PodRejection, name: string | undefined) {
  await history.canSee('validatingwebhookconfigurations', null)
  const found = (await webhooksOf(history, ['mutating', 'validating'], onset.revision)).find(
    ({ webhook }) => webhook.name === name,
  )
  const admitted = {
    resources: workloadParts,
    namespace: workload.namespace,
    labels: labelsOf(templateOf(workload.object)),
  }
  return { found, admitted }
}

async function denyingWebhook(
  history: ObjectHistory,
  rejection: PodRejection,
  [name]: readonly string[],
): Promise<Chain> {
  const { found, admitted } = await findWebhook(history, rejection, name)
  if (found === undefined) return policyOrTemplate(history, rejection, { isExternal: true })
  const at = rejection.onset.revision
  // The CA bundle and the timeout are left out. They affect whether a call succeeds, but not the webhook's decision.
  const settings = (webhook: JsonObject) => [
    webhook.matchConditions,
    { ...objectIn(webhook, 'clientConfig'), caBundle: '' },
  ]
  return policyOrTemplate(history, rejection, {
    isExternal: true,
    start: await interceptionStart(history, found, admitted, [], at),
    edits: (after) => webhookEdits(history, found, after, at, settings),
  })
}

/** The timeouts of webhooks can add up to that of the request, even if their failures are ignored. The error names none. */
async function slowWebhooks(history: ObjectHistory, rejection: PodRejection): Promise<Chain> {
  const { admitted } = await findWebhook(history, rejection, undefined)
  const failure = { message: rejection.message, after: rejection.admitted ?? 0n, at: rejection.onset.revision }
  const namespace = await history.get('namespaces', null, admitted.namespace ?? '', failure.at)
  const chains = await Promise.all(
    (await webhooksOf(history, ['mutating', 'validating'], failure.at))
      .filter(({ webhook }) => intercepts(webhook, admitted, namespace?.object ?? null))
      .map((found) => webhookFailureCause(history, found, admitted, failure)),
  )
  return unproven(chains.flatMap((chain) => suspectsOf(chain, 'It affects a webhook that the request waits for.')))
}

async function failingWebhook(
  history: ObjectHistory,
  rejection: PodRejection,
  [name]: readonly string[],
): Promise<Chain> {
  const { found, admitted } = await findWebhook(history, rejection, name)
  if (found === undefined) return noCause
  const at = rejection.onset.revision
  const cause = await webhookFailureCause(history, found, admitted, {
    message: rejection.message,
    after: rejection.admitted ?? 0n,
    at,
  })
  return leadingTo(cause, stateOf(found.configuration, at, `rejects requests, because webhook ${name} fails`))
}
