import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { conditionIn, isGone, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { chainTo, type ObjectFinding, problem, rootOf } from '../chain'
import { originOf } from '../follow'
import { lastBreakOf, onsetOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import type { ObjectVersion } from '../version'
import { brokenReferenceCause, type Dependency } from './references'
import { serviceFinding } from './service'

/** Explains an object that only routes to others, such as an Ingress or a webhook, by checking its targets. */

interface Named extends Dependency {
  readonly label: string
}

function service(reference: JsonObject, home: string | null): Named {
  const name = textIn(reference, 'name')
  // An Ingress names the port in an object. The other kinds give its number.
  const [port] =
    typeof reference.port === 'number'
      ? [reference.port]
      : objectsIn(reference, 'port').map((one) => one.number || one.name)
  const hasPort = (target: JsonObject | null) =>
    port === undefined ||
    textIn(target, 'spec.type') === 'ExternalName' ||
    objectsIn(target, 'spec.ports').some((one) => one.port === port || one.name === port)
  const label = `Service ${name}${port === undefined ? '' : ` with port ${port}`}`
  return {
    resource: 'services',
    namespace: textIn(reference, 'namespace') || home,
    name,
    label,
    isUnusable: (target) => isGone(target) || !hasPort(target),
  }
}

const named =
  (resource: string, kind: string, namespace: string | null) =>
  (name: string): Named => ({ resource, namespace, name, label: `${kind} ${name}` })
const servicesAt =
  (...paths: string[]) =>
  (object: JsonObject, namespace: string | null) =>
    paths
      .flatMap((path) => objectsIn(object, path))
      .filter(({ kind }) => (kind ?? 'Service') === 'Service')
      // The AWS load balancer controller uses this port name for an action, which has no Service.
      .filter((one) => textIn(one, 'port.name') !== 'use-annotation')
      .map((one) => service(one, namespace))

const webhook = { reason: 'WebhookUnavailable', of: servicesAt('webhooks.clientConfig.service') }
const route = { reason: 'BackendUnavailable', of: servicesAt('spec.rules.backendRefs') }

const dependencies: Readonly<
  Record<string, { reason: string; of(object: JsonObject, namespace: string | null): Named[] }>
> = {
  mutatingwebhookconfigurations: webhook,
  validatingwebhookconfigurations: webhook,
  customresourcedefinitions: { ...webhook, of: servicesAt('spec.conversion.webhook.clientConfig.service') },
  apiservices: { reason: 'APIUnavailable', of: servicesAt('spec.service') },
  'httproutes.gateway.networking.k8s.io': route,
  'grpcroutes.gateway.networking.k8s.io': route,
  ingresses: {
    reason: 'BackendUnavailable',
    of: (object, namespace) => [
      ...servicesAt('spec.defaultBackend.service', 'spec.rules.http.paths.backend.service')(object, namespace),
      ...textsIn(object, 'spec.tls.secretName').map(named('secrets', 'Secret', namespace)),
      ...textsIn(object, 'spec.ingressClassName').map(named('ingressclasses', 'IngressClass', null)),
    ],
  },
  rolebindings: {
    reason: 'RoleMissing',
    of: (object, namespace) =>
      textsIn(object, 'roleRef.name').map(
        textIn(object, 'roleRef.kind') === 'Role'
          ? named('roles', 'Role', namespace)
          : named('clusterroles', 'ClusterRole', null),
      ),
  },
  clusterrolebindings: {
    reason: 'RoleMissing',
    of: (object) => textsIn(object, 'roleRef.name').map(named('clusterroles', 'ClusterRole', null)),
  },
}

export const dependenciesOf = ({ resource, object, namespace }: ObjectVersion): Named[] =>
  dependencies[resource]?.of(object, namespace).slice(0, 20) ?? []

export async function dependencyFinding(
  history: ObjectHistory,
  version: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const rule = dependencies[version.resource]
  if (rule === undefined) return null
  for (const dependency of dependenciesOf(version)) {
    const { resource, namespace, name, label, isUnusable = isGone } = dependency
    const target = await history.get(resource, namespace, name, at)
    const refers = (object: JsonObject | null) =>
      object !== null &&
      rule.of(object, version.namespace).some((one) => one.label === label && one.namespace === namespace)
    if (isUnusable(target?.object ?? null)) {
      if (!(await history.canSee(resource, namespace))) continue
      const chain = await brokenReferenceCause(history, specOf(version), refers, dependency, at)
      const last = chain.steps.at(-1)
      // Report a missing IngressClass only if it once existed. Controllers accept a class name without such an object.
      const isCreation = last === undefined || (await history.at(last.key, last.revision - 1n)) === null
      if (resource === 'ingressclasses' && isCreation) continue
      const since = last?.revision ?? (await onsetOf(history, version, refers)).revision
      return problem(version, since, rule.reason, `refers to ${label}, which does not exist`, async () => chain)
    }
    const outage = target?.resource === 'services' ? await serviceFinding(history, target, at) : null
    if (outage === null) continue
    const reference = await lastBreakOf(history, specOf(version), at, refers)
    const since = reference !== null && reference.revision > outage.since ? reference.revision : outage.since
    const cause = async () => {
      const chain = await chainTo(outage)
      const isRedirected = reference?.before && reference.revision > (rootOf(chain)?.revision ?? outage.since)
      return isRedirected ? originOf(history, reference) : chain
    }
    return { ...problem(version, since, rule.reason, `cannot reach Service ${name}`, cause), state: outage.state }
  }
  const isUnavailable = (object: JsonObject) => conditionIn(object, 'Available', 'False') !== undefined
  if (version.resource !== 'apiservices' || !isUnavailable(version.object)) return null
  const summary = `is unavailable: ${textIn(conditionIn(version.object, 'Available', 'False'), 'message')}`
  return problem(version, (await onsetOf(history, version, isUnavailable)).revision, rule.reason, summary)
}
