import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isBlocked, type PolicyType, rulesFor } from '../../kubernetes/dependencies/networkPolicy'
import { isSame, labelsOf, objectIn, objectsIn, textsIn } from '../../kubernetes/dependencies/paths'
import { containersOf, entriesOf, podSpecOf, referencesOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { hasLabels } from '../../kubernetes/dependencies/selectors'
import { type Chain, chainTo, leadingTo, noCause, stateOf } from '../chain'
import { backendProblemOf, originOf } from '../follow'
import { lastBreak, readObjectChange, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { workloadResources } from '../ownership'
import { lastingChanges } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'

/** Explains a failed connection. Kubernetes does not record who calls whom, so the rules look for names of Services. */

const maxServices = 30
const maxSettingsLength = 100_000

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
export async function blockingChange(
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

export const wordsIn = (text: string): Set<string> => new Set(text.match(/[\w-]+/g))

/** The Services that a message or a Pod's settings name, including those deleted after revision `after`. */
export async function namedServices(
  history: ObjectHistory,
  pod: ObjectVersion,
  message: string,
  after: bigint,
): Promise<ObjectVersion[]> {
  const { namespace, revision } = pod
  const spec = podSpecOf(pod.object)
  const settings = ['env.value', 'args', 'command'].flatMap((path) =>
    containersOf(spec).flatMap((one) => textsIn(one, path)),
  )
  for (const { resource, name, entry } of referencesOf(spec)) {
    const entries = entriesOf(
      (resource === 'configmaps' && (await history.get(resource, namespace, name, revision))?.object) || null,
    )
    settings.push(String(entry === null ? Object.values(entries) : entries[entry]))
  }
  const text = [message, ...settings].join(' ').slice(0, maxSettingsLength)
  const hosts = [...new Set(text.match(/[\w.-]+/g))].map((host) => host.split('.'))
  const deletions = {
    resources: ['services'],
    namespaces: [namespace ?? ''],
    ops: ['delete'] as const,
    fromRevision: after,
  }
  const local = [
    ...(await history.all('services', namespace, revision)),
    ...(await history.changes(deletions, maxServices)),
  ]
  const names = new Set(local.map(({ name }) => name))
  // The forms are SERVICE, SERVICE.NAMESPACE, POD.SERVICE and [POD.]SERVICE.NAMESPACE.svc, the last being certain.
  const keys = [
    ...hosts.filter((parts) => parts.indexOf('svc') >= 2).map((parts) => parts.slice(parts.indexOf('svc') - 2)),
    ...hosts.filter((parts) => parts.length <= 2 && names.has(parts.at(-1) ?? '')).map((parts) => parts.slice(-1)),
    ...hosts.filter((parts) => parts.length === 2 && parts.every((part) => /^[a-z]/.test(part))),
  ].map(([name, home = namespace]) => history.keyOf('services', home, name))
  const services = await Promise.all(
    [...new Set(keys)].slice(0, maxServices).map((key) => history.lastAt(key, revision)),
  )
  // The Pod's own Service is skipped. Its missing endpoints are an effect of the failure, not the cause.
  const isOwn = (service: ObjectVersion) =>
    service.namespace === namespace &&
    objectsIn(service.object, 'spec.selector').some((selector) => hasLabels(selector, labelsOf(templateOf(pod.object))))
  return services.filter((one) => one !== null).filter((one) => !isOwn(one))
}

/** Blames a Service that failed or was blocked after revision `after`, if the Pod reports that it cannot reach it. */
export async function calledServiceCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  message: string,
  after: bigint,
): Promise<Chain> {
  const addresses = wordsIn(message.match(/(:\/\/|lookup )[\w.-]+|(?<![\w.-])[\w.-]+(:\d|\.svc)/g)?.join(' ') ?? '')
  const withoutSettings = { ...pod, object: { ...pod.object, spec: {} } }
  for (const service of isConnectionFailure(message)
    ? await namedServices(history, withoutSettings, message, after)
    : []) {
    const { namespace, name } = service
    if (!addresses.has(name)) continue
    const outage = await backendProblemOf(history, namespace ?? '', name, pod.revision)
    if (outage !== null && outage.since > after) return chainTo(outage)
    const block = await blockingChange(history, pod, service)
    if (block !== null && block.revision > after)
      return leadingTo(
        await originOf(history, block),
        stateOf(pod, block.revision, `may not connect to Service ${namespace}/${name} under the NetworkPolicies`),
      )
  }
  return noCause
}
