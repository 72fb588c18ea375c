/** Converts objects whose schema changed between a beta version and its stable successor. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { withoutField } from './boundFields'

/** Fills in the old version's defaults, because the new version has different ones. */
const withDefaults = (object: JsonObject, defaults: JsonObject): JsonObject => ({ ...object, ...defaults, ...object })

function mapField(object: JsonObject, name: string, change: (part: JsonObject) => JsonObject): JsonObject {
  const part = object[name]
  return isJsonObject(part) ? { ...object, [name]: change(part) } : object
}

function mapElements(object: JsonObject, name: string, change: (one: JsonObject) => JsonObject): JsonObject {
  const list = object[name]
  if (!Array.isArray(list)) return object
  return { ...object, [name]: list.map((one) => (isJsonObject(one) ? change(one) : one)) }
}

/** `defaults` are the spec defaults of the old version. `removedField` is a spec field that no longer exists. */
export function specConverter(defaults: JsonObject, removedField?: string): (object: JsonObject) => JsonObject {
  return (object) =>
    mapField(removedField === undefined ? object : withoutField(object, ['spec', removedField]), 'spec', (spec) =>
      withDefaults(spec, defaults),
    )
}

export function convertIngress(ingress: JsonObject): JsonObject {
  return mapField(ingress, 'spec', ({ backend, ...spec }) => ({
    ...(isJsonObject(backend) ? { defaultBackend: convertBackend(backend) } : {}),
    ...mapElements(spec, 'rules', (rule) =>
      mapField(rule, 'http', (http) =>
        mapElements(http, 'paths', (path) =>
          withDefaults(mapField(path, 'backend', convertBackend), { pathType: 'ImplementationSpecific' }),
        ),
      ),
    ),
  }))
}

function convertBackend({ serviceName, servicePort, ...backend }: JsonObject): JsonObject {
  if (serviceName === undefined && servicePort === undefined) return backend
  const port = typeof servicePort === 'string' ? { name: servicePort } : { number: servicePort }
  return { ...backend, service: { name: serviceName, port } }
}

export function convertWebhooks(configuration: JsonObject): JsonObject {
  return mapElements(configuration, 'webhooks', (webhook) =>
    withDefaults(webhook, {
      failurePolicy: 'Ignore',
      matchPolicy: 'Exact',
      sideEffects: 'Unknown',
      timeoutSeconds: 30,
      admissionReviewVersions: ['v1beta1'],
    }),
  )
}

/** An empty selector matches no Pods in v1beta1 but all in v1. As in Kubernetes, it becomes one that matches none. */
export function convertDisruptionBudget(budget: JsonObject): JsonObject {
  return mapField(budget, 'spec', (spec) =>
    isJsonObject(spec.selector) && Object.keys(spec.selector).length === 0
      ? { ...spec, selector: { matchExpressions: [{ key: emptySelector, operator: 'Exists' }] } }
      : spec,
  )
}

const emptySelector = 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match'

export function convertPriorityLevel(level: JsonObject): JsonObject {
  return mapField(withoutField(level, ['metadata', 'annotations', zeroSharesAnnotation]), 'spec', (spec) =>
    mapField(spec, 'limited', ({ assuredConcurrencyShares, ...limited }) =>
      assuredConcurrencyShares === undefined
        ? limited
        : { ...limited, nominalConcurrencyShares: assuredConcurrencyShares },
    ),
  )
}

/** In v1beta3, this annotation marks a share of 0 as intentional. v1 does not need it and rejects it. */
const zeroSharesAnnotation = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares'

/** v1 keeps only the node and zone from an endpoint's topology. */
export function convertEndpointSlice(slice: JsonObject): JsonObject {
  return mapElements(slice, 'endpoints', ({ topology, ...endpoint }) => {
    const { 'kubernetes.io/hostname': nodeName, 'topology.kubernetes.io/zone': zone } = isJsonObject(topology)
      ? topology
      : {}
    return withDefaults(endpoint, {
      ...(nodeName === undefined ? {} : { nodeName }),
      ...(zone === undefined ? {} : { zone }),
    })
  })
}

export const convertResourceClaim = (claim: JsonObject) => mapField(claim, 'spec', convertRequests)

export const convertResourceClaimTemplate = (template: JsonObject) =>
  mapField(template, 'spec', (spec) => mapField(spec, 'spec', convertRequests))

function convertRequests(spec: JsonObject): JsonObject {
  return mapField(spec, 'devices', (devices) =>
    mapElements(devices, 'requests', ({ name, firstAvailable, ...exactly }) =>
      firstAvailable === undefined ? { name, exactly } : { name, firstAvailable },
    ),
  )
}

export const convertResourceSlice = (slice: JsonObject) =>
  mapField(slice, 'spec', (spec) =>
    mapElements(spec, 'devices', ({ basic, ...device }) => ({ ...device, ...(isJsonObject(basic) ? basic : {}) })),
  )
