/** Converts objects whose schema changed between a beta version and its stable successor. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { omitted } from './boundFields'

/** Fills in the old version's defaults, because the new version has different ones. */
const missing = (object: JsonObject, meant: JsonObject): JsonObject => ({ ...object, ...meant, ...object })

function inPart(object: JsonObject, name: string, change: (part: JsonObject) => JsonObject): JsonObject {
  const part = object[name]
  return isJsonObject(part) ? { ...object, [name]: change(part) } : object
}

function inEach(object: JsonObject, name: string, change: (one: JsonObject) => JsonObject): JsonObject {
  const list = object[name]
  if (!Array.isArray(list)) return object
  return { ...object, [name]: list.map((one) => (isJsonObject(one) ? change(one) : one)) }
}

/** `defaults` are the spec defaults of the old version. `removedField` is a spec field that no longer exists. */
export function specOfToday(meant: JsonObject, gone?: string): (object: JsonObject) => JsonObject {
  return (object) =>
    inPart(gone === undefined ? object : omitted(object, ['spec', gone]), 'spec', (spec) => missing(spec, meant))
}

export function ingressOfToday(ingress: JsonObject): JsonObject {
  return inPart(ingress, 'spec', ({ backend, ...spec }) => ({
    ...(isJsonObject(backend) ? { defaultBackend: backendOfToday(backend) } : {}),
    ...inEach(spec, 'rules', (rule) =>
      inPart(rule, 'http', (http) =>
        inEach(http, 'paths', (path) =>
          missing(inPart(path, 'backend', backendOfToday), { pathType: 'ImplementationSpecific' }),
        ),
      ),
    ),
  }))
}

function backendOfToday({ serviceName, servicePort, ...backend }: JsonObject): JsonObject {
  if (serviceName === undefined && servicePort === undefined) return backend
  const port = typeof servicePort === 'string' ? { name: servicePort } : { number: servicePort }
  return { ...backend, service: { name: serviceName, port } }
}

export function webhooksOfToday(configuration: JsonObject): JsonObject {
  return inEach(configuration, 'webhooks', (webhook) =>
    missing(webhook, {
      failurePolicy: 'Ignore',
      matchPolicy: 'Exact',
      sideEffects: 'Unknown',
      timeoutSeconds: 30,
      admissionReviewVersions: ['v1beta1'],
    }),
  )
}

/** An empty selector matched no Pods in v1beta1, but matches all Pods in v1. Kubernetes converts it in the same way. */
export function disruptionBudgetOfToday(budget: JsonObject): JsonObject {
  return inPart(budget, 'spec', (spec) =>
    isJsonObject(spec.selector) && Object.keys(spec.selector).length === 0
      ? { ...spec, selector: { matchExpressions: [{ key: emptySelector, operator: 'Exists' }] } }
      : spec,
  )
}

const emptySelector = 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match'

export function priorityLevelOfToday(level: JsonObject): JsonObject {
  return inPart(omitted(level, ['metadata', 'annotations', zeroMark]), 'spec', (spec) =>
    inPart(spec, 'limited', ({ assuredConcurrencyShares, ...limited }) =>
      assuredConcurrencyShares === undefined
        ? limited
        : { ...limited, nominalConcurrencyShares: assuredConcurrencyShares },
    ),
  )
}

/** In v1beta3, this annotation marks a share of 0 as intentional. v1 does not need it and rejects it. */
const zeroMark = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares'

/** v1 keeps only the node and zone from an endpoint's topology. */
export function endpointSliceOfToday(slice: JsonObject): JsonObject {
  return inEach(slice, 'endpoints', ({ topology, ...endpoint }) => {
    const { 'kubernetes.io/hostname': nodeName, 'topology.kubernetes.io/zone': zone } = isJsonObject(topology)
      ? topology
      : {}
    return missing(endpoint, {
      ...(nodeName === undefined ? {} : { nodeName }),
      ...(zone === undefined ? {} : { zone }),
    })
  })
}

export const resourceClaimOfToday = (claim: JsonObject) => inPart(claim, 'spec', requestsOfToday)

export const resourceClaimTemplateOfToday = (template: JsonObject) =>
  inPart(template, 'spec', (spec) => inPart(spec, 'spec', requestsOfToday))

function requestsOfToday(spec: JsonObject): JsonObject {
  return inPart(spec, 'devices', (devices) =>
    inEach(devices, 'requests', ({ name, firstAvailable, ...exactly }) =>
      firstAvailable === undefined ? { name, exactly } : { name, firstAvailable },
    ),
  )
}

export const resourceSliceOfToday = (slice: JsonObject) =>
  inPart(slice, 'spec', (spec) =>
    inEach(spec, 'devices', ({ basic, ...device }) => ({ ...device, ...(isJsonObject(basic) ? basic : {}) })),
  )
