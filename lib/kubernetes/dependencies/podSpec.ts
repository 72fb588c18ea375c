import type { JsonObject } from '../decode/decodeObject'
import { billionthsOf } from '../describe/quantity'
import { numberIn, objectIn, objectsIn, textIn, textsIn } from './paths'

/** Reads the Pod template of any workload, including its resource requests and its references to other objects. */

/** Returns the object's Pod template, or null if it has none. For a Pod, returns the Pod itself. */
export function templateOf(object: JsonObject | null): JsonObject | null {
  if (object?.kind === 'Pod') return object
  return objectsIn(object, 'spec.template')[0] ?? objectsIn(object, 'spec.jobTemplate.spec.template')[0] ?? null
}

export const podSpecOf = (object: JsonObject | null): JsonObject => objectIn(templateOf(object), 'spec')

export const containersOf = (spec: JsonObject): JsonObject[] => [
  ...objectsIn(spec, 'initContainers'),
  ...objectsIn(spec, 'containers'),
]

export const replicasOf = (object: JsonObject | null): number =>
  object === null ? 0 : (numberIn(object, 'spec.replicas') ?? numberIn(object, 'spec.parallelism') ?? 1)

export const serviceAccountOf = (spec: JsonObject): string => textIn(spec, 'serviceAccountName') || 'default'

export const amountOf = (quantity: unknown): number => Number(billionthsOf(quantity) ?? 0n) / 1e9

/** Returns one Pod's request or limit. `resource` is a ResourceQuota name, such as `pods`, `cpu` or `limits.memory`. */
export function demandOf(spec: JsonObject, resource: string): number {
  if (resource === 'pods' || resource === 'count/pods') return 1
  const name = resource.replace(/^(requests|limits)\./, '')
  const of = (container: JsonObject) => {
    const limit = objectIn(container, 'resources.limits')[name]
    // If a container sets a limit but no request, Kubernetes uses the limit as the request.
    return amountOf(resource.startsWith('limits.') ? limit : (objectIn(container, 'resources.requests')[name] ?? limit))
  }
  // A sidecar keeps running, so it adds to every container that starts after it.
  let [sidecars, initPeak] = [0, 0]
  for (const container of objectsIn(spec, 'initContainers')) {
    if (container.restartPolicy === 'Always') sidecars += of(container)
    else initPeak = Math.max(initPeak, sidecars + of(container))
  }
  const running = objectsIn(spec, 'containers').reduce((sum, one) => sum + of(one), sidecars)
  // The Pod's own amount replaces the sum. Without an own request, Kubernetes uses its containers', or else its limit.
  const own = objectIn(spec, resource.startsWith('limits.') ? 'resources.limits' : 'resources.requests')[name]
  const total = own === undefined ? Math.max(initPeak, running) || of(spec) : amountOf(own)
  // The overhead of a RuntimeClass does not give an unlimited Pod a limit.
  return total === 0 && resource.startsWith('limits.') ? 0 : total + amountOf(objectIn(spec, 'overhead')[name])
}

export interface Reference {
  readonly resource: string
  readonly name: string
  /** The entry of a ConfigMap or Secret. Null if the whole object is used. */
  readonly entry: string | null
  readonly isOptional: boolean
}

/** The ConfigMaps, Secrets and PersistentVolumeClaims that the Pod's containers and volumes refer to. */
export function referencesOf(spec: JsonObject): Reference[] {
  const containers = { containers: containersOf(spec) }
  const at = (parent: JsonObject, path: string, resource: string) =>
    objectsIn(parent, path).flatMap((source) => {
      const name = textIn(source, 'name') || textIn(source, 'secretName') || textIn(source, 'claimName')
      const entries = [...textsIn(source, 'key'), ...textsIn(source, 'items.key')]
      const isOptional = source.optional === true
      return (entries.length > 0 ? entries : [null]).map((entry) => ({ resource, name, entry, isOptional }))
    })
  return [
    ...at(containers, 'containers.env.valueFrom.configMapKeyRef', 'configmaps'),
    ...at(containers, 'containers.env.valueFrom.secretKeyRef', 'secrets'),
    ...at(containers, 'containers.envFrom.configMapRef', 'configmaps'),
    ...at(containers, 'containers.envFrom.secretRef', 'secrets'),
    ...at(spec, 'volumes.configMap', 'configmaps'),
    ...at(spec, 'volumes.secret', 'secrets'),
    ...at(spec, 'volumes.projected.sources.configMap', 'configmaps'),
    ...at(spec, 'volumes.projected.sources.secret', 'secrets'),
    ...at(spec, 'volumes.persistentVolumeClaim', 'persistentvolumeclaims'),
  ]
}

export const entriesOf = (config: JsonObject | null): JsonObject => ({
  ...objectIn(config, 'data'),
  ...objectIn(config, 'binaryData'),
})
