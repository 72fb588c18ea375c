import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isBlocked, type PolicyType, rulesFor } from '../../kubernetes/dependencies/networkPolicy'
import { isSame, labelsOf, objectIn, textsIn } from '../../kubernetes/dependencies/paths'
import { containersOf, entriesOf, podSpecOf, referencesOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { hasLabels, matchesSelector } from '../../kubernetes/dependencies/selectors'
import { type Chain, chainTo, leadingTo, noCause, stateOf } from '../chain'
import { backendProblemOf, originOf } from '../follow'
import { lastBreak, readObjectChange, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { workloadResources } from '../ownership'
import { lastingChanges } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'

/** Explains a failed connection. Kubernetes does not record who calls whom, so these rules need the error's text. */

const maxHosts = 5

export const isConnectionFailure = (message: string): boolean =>
  /timeout|timed out|deadline exceeded|connection refused|no such host|unreachable|could not (connect|resolve)|ECONN|ENOTFOUND/i.test(
    message,
  )

/** Returns the NetworkPolicy changes in (after, at] that restricted the traffic of Pods with these labels. */
export async function tightenedPolicies(
  history: ObjectHistory,
  namespace: string,
  labels: JsonObject,
  direction: PolicyType,
  after: bigint,
  at: bigint,
): Promise<ObjectChange[]> {
  const rulesOf = (policy: JsonObject | null | undefined) => rulesFor(policy ?? null, labels, direction)
  const rulesAt = async (revision: bigint) =>
    (await history.all('networkpolicies', namespace, revision))
      .map(({ object }) => rulesOf(object))
      .filter((one) => one !== null)
  const isOpen = (lists: readonly JsonObject[][]) => lists.length === 0 || lists.flat().some((rule) => isSame(rule, {}))
  if (isOpen(await rulesAt(at))) return []
  const filter = { resources: ['networkpolicies'], namespaces: [namespace], fromRevision: after + 1n, toRevision: at }
  const changes = await Promise.all(
    (await history.changes(filter, 20)).toReversed().map((row) => readObjectChange(history, row)),
  )
  const tightened: ObjectChange[] = []
  // Traffic is allowed if any policy allows it, so compare the rules of all policies before and after the change.
  for (const change of lastingChanges(changes, rulesOf)) {
    const [old, fresh] = [await rulesAt(change.revision - 1n), await rulesAt(change.revision)]
    const isLost = (rule: JsonObject) => !fresh.flat().some((one) => isSame(one, rule))
    if (!isOpen(fresh) && (isOpen(old) || old.flat().some(isLost))) tightened.push(change)
  }
  return tightened
}

/** Finds the change to a NetworkPolicy or a Namespace's labels that blocked the Pod's traffic to the Service. */
async function blockingChange(
  history: ObjectHistory,
  pod: ObjectVersion,
  service: ObjectVersion,
): Promise<ObjectChange | null> {
  const selector = objectIn(service.object, 'spec.selector')
  const lists = await Promise.all(workloadResources.map((one) => history.all(one, service.namespace, pod.revision)))
  const server = lists.flat().find(({ object }) => hasLabels(selector, labelsOf(templateOf(object))))
  if (server === undefined || Object.keys(selector).length === 0) return null
  const keysOf = ({ namespace }: ObjectVersion) =>
    [history.keyOf('namespaces', null, namespace ?? ''), history.keyOf('networkpolicies', namespace)] as const
  const ends = pod.namespace === server.namespace ? [pod] : [pod, server]
  const sources = ends.map(keysOf).flatMap(([key, policies]) => [specOf({ key }), specsUnder(policies)])
  return lastBreak(history, sources, pod.revision, ({ get, under }) => {
    const peerOf = (end: ObjectVersion) => {
      const [namespace, policies] = keysOf(end)
      return { labels: labelsOf(templateOf(end.object)), namespace: get(namespace), policies: under(policies) }
    }
    const [client, target] = [peerOf(pod), peerOf(server)]
    return client.namespace !== null && target.namespace !== null && isBlocked(client, target)
  })
}

/**
 * Blames a Service that failed or was blocked after revision `after`. Only the Services named in the error message,
 * or in the Pod's environment, arguments or ConfigMaps, are checked.
 */
export async function calledServiceCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  message: string,
  after: bigint,
): Promise<Chain> {
  const spec = podSpecOf(pod.object)
  const configs = referencesOf(spec).filter(({ resource }) => resource === 'configmaps')
  const versions = await Promise.all(
    configs.map(({ name }) => history.get('configmaps', pod.namespace, name, pod.revision)),
  )
  const settings = [
    ...['env.value', 'args'].flatMap((path) => textsIn({ containers: containersOf(spec) }, `containers.${path}`)),
    ...versions.flatMap((one) => Object.values(entriesOf(one?.object ?? null))),
  ]
  const text = [message, ...settings].join(' ').slice(0, 20_000)
  const hosts = [
    ...text.matchAll(/\b([a-z][a-z\d-]{0,62})\.([a-z][a-z\d-]{0,62})\.svc\b/g),
    ...text.matchAll(/(?<![\w.-])([a-z][a-z\d-]{0,62})(?:\.([a-z][a-z\d-]{0,62}))?:\d{2,5}\b/g),
    ...text.matchAll(/(?::\/\/|lookup )([a-z][a-z\d-]{0,62})(?![\w.-])/g),
  ]
  for (const [, name = '', namespace = pod.namespace ?? ''] of hosts.slice(0, maxHosts)) {
    // Skip the Pod's own Service. Its missing endpoints are an effect of the failure, not the cause.
    const service = await history.get('services', namespace, name, pod.revision)
    const selector = { matchLabels: objectIn(service?.object, 'spec.selector') }
    if (service !== null && namespace === pod.namespace && matchesSelector(selector, labelsOf(pod.object))) continue
    const outage = await backendProblemOf(history, namespace, name, pod.revision)
    if (outage !== null && outage.since > after) return chainTo(outage)
    const block = service && (await blockingChange(history, pod, service))
    if (block !== null && block.revision > after)
      return leadingTo(
        await originOf(history, block),
        stateOf(pod, block.revision, `may not connect to Service ${namespace}/${name} under the NetworkPolicies`),
      )
  }
  return noCause
}
