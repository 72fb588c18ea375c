import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isSame, labelsOf, objectIn, objectsIn, textsIn } from '../../kubernetes/dependencies/paths'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { lastBreak, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { suspectsIn } from '../suspects'
import type { ObjectVersion } from '../version'

/** The creation of an object that a webhook may intercept. */
export interface Admitted {
  readonly resources: readonly string[]
  readonly namespace: string | null
  readonly labels: JsonObject
}

/** The resources that controllers create for a workload. */
export const workloadParts = ['pods', 'replicasets', 'jobs', 'persistentvolumeclaims']

export const coversCreation = (rule: JsonObject, resources: readonly string[] = workloadParts): boolean =>
  textsIn(rule, 'operations').some((one) => one === '*' || one === 'CREATE') &&
  textsIn(rule, 'resources').some((one) => one === '*' || one === '*/*' || resources.includes(one))

export function intercepts(webhook: JsonObject, admitted: Admitted, namespace: JsonObject | null): boolean {
  return (
    objectsIn(webhook, 'rules').some((rule) => coversCreation(rule, admitted.resources)) &&
    matchesSelector(objectIn(webhook, 'namespaceSelector'), labelsOf(namespace)) &&
    matchesSelector(objectIn(webhook, 'objectSelector'), admitted.labels)
  )
}

/** Finds the change since which the webhook has intercepted `admitted` and has had its current values of `fields`. */
export function interceptionStart(
  history: ObjectHistory,
  { configuration, webhook }: { readonly configuration: ObjectVersion; readonly webhook: JsonObject },
  admitted: Admitted | null,
  fields: readonly string[],
  at: bigint,
) {
  const namespace = { key: history.keyOf('namespaces', null, admitted?.namespace ?? '') }
  return lastBreak(history, [specOf(configuration), specOf(namespace)], at, ({ get }) =>
    objectsIn(get(configuration.key), 'webhooks').some(
      (one) =>
        one.name === webhook.name &&
        fields.every((field) => isSame(one[field], webhook[field])) &&
        // The namespace counts as matching before it exists, so that its creation is not blamed.
        (admitted === null || get(namespace.key) === null || intercepts(one, admitted, get(namespace.key))),
    ),
  )
}

/** Returns the unreverted changes in (after, at] to the webhook settings that `settingsOf` selects. */
export function webhookEdits(
  history: ObjectHistory,
  { configuration, webhook }: { readonly configuration: ObjectVersion; readonly webhook: JsonObject },
  after: bigint,
  at: bigint,
  settingsOf: (webhook: JsonObject) => unknown,
) {
  return suspectsIn(history, configuration.key, after, at, (object) =>
    settingsOf(objectsIn(object, 'webhooks').find(({ name }) => name === webhook.name) ?? {}),
  )
}

export async function webhooksOf(history: ObjectHistory, types: readonly string[], at: bigint) {
  const lists = await Promise.all(types.map((type) => history.all(`${type}webhookconfigurations`, null, at)))
  return lists
    .flat()
    .flatMap((configuration) =>
      objectsIn(configuration.object, 'webhooks').map((webhook) => ({ configuration, webhook })),
    )
}
