import { describe, expect, it } from 'vitest'
import { isJsonObject, type JsonObject } from '@/lib/kubernetes/decode/decodeObject'
import { fieldsOf, messageOfKind, resolveType, ruleOf } from '@/lib/kubernetes/decode/tables'
import { successors, toServedVersion } from '@/lib/kubernetes/restore/toServedVersion'

/** kubectl rejects a manifest with a field that its API version does not define. */

interface Field {
  readonly shape: 'one' | 'list' | 'map'
  /** Null for a scalar field. */
  readonly message: string | null
}

/** These messages have a custom JSON form, so their fields are not checked. */
const plain = /\.(Time|MicroTime|Quantity|IntOrString|FieldsV1|RawExtension|JSON|ObjectMeta)$/

function fieldsByName(message: string): Map<string, Field> {
  const found = new Map<string, Field>()
  for (const [name, { type, rule, keyType }] of Object.entries(fieldsOf(message) ?? {})) {
    const resolved = resolveType(message, type)
    const inner = resolved === undefined || plain.test(resolved) || fieldsOf(resolved) === undefined ? null : resolved
    const { json = name, inline } = ruleOf(message, name)
    const shape = keyType !== undefined ? 'map' : rule === 'repeated' ? 'list' : 'one'
    if (inline === true && inner !== null) for (const [own, field] of fieldsByName(inner)) found.set(own, field)
    else found.set(json, { shape, message: inner })
  }
  return found
}

/** Builds an object with every field of the message. */
function full(message: string, within: readonly string[] = []): JsonObject {
  const object: JsonObject = {}
  for (const [name, { shape, message: inner }] of fieldsByName(message)) {
    if (inner !== null && within.includes(inner)) continue
    const one = inner === null ? 'x' : full(inner, [...within, message])
    object[name] = shape === 'one' ? one : shape === 'list' ? [one] : { 'kubernetes.io/hostname': one }
  }
  return object
}

function unknownFields(value: unknown, message: string, path = ''): string[] {
  const fields = fieldsByName(message)
  if (!isJsonObject(value)) return [`${path} is not an object`]
  return Object.entries(value).flatMap(([name, inner]) => {
    const field = fields.get(name)
    const at = `${path}.${name}`
    if (field === undefined) return [at]
    if (field.message === null) return []
    const { message: next } = field
    const each = field.shape === 'one' ? [inner] : Object.values(inner as object)
    return each.flatMap((one) => unknownFields(one, next, at))
  })
}

describe('an object in a version that has a successor', () => {
  // The decoding tables lack these versions. CRDs are tested separately, because their schema is recursive.
  const unsupported = ['autoscaling/v2beta2 HorizontalPodAutoscaler', 'batch/v2alpha1 CronJob']
  const supported = [...successors.keys()].filter(
    (id) => !unsupported.includes(id) && !id.endsWith('CustomResourceDefinition'),
  )

  it.each(supported)("converts %s to an object with only the successor's fields", (id) => {
    const [apiVersion = '', kind = ''] = id.split(' ')
    const stored = { apiVersion, kind, ...full(messageOfKind(apiVersion, kind) ?? '') }
    const { apiVersion: version, kind: _, status: __, ...content } = toServedVersion(stored).object
    expect(version).not.toBe(apiVersion)
    const message = messageOfKind(String(version), kind)
    expect(message).toBeDefined()
    expect(unknownFields(content, message ?? '')).toEqual([])
  })
})

const converted = (apiVersion: string, kind: string, content: object, live: object | null = null) => {
  const { object, remarks } = toServedVersion(
    { apiVersion, kind, ...content },
    live === null ? null : { apiVersion, kind, ...live },
  )
  const { apiVersion: _, kind: __, ...rest } = object
  return { rest, remarks }
}

it.each<[string, string, object, object]>([
  [
    'networking.k8s.io/v1beta1',
    'Ingress',
    {
      spec: {
        backend: { serviceName: 'rest', servicePort: 80 },
        rules: [
          { host: 'a.example', http: { paths: [{ path: '/', backend: { serviceName: 'web', servicePort: 'http' } }] } },
        ],
      },
    },
    {
      spec: {
        defaultBackend: { service: { name: 'rest', port: { number: 80 } } },
        rules: [
          {
            host: 'a.example',
            http: {
              paths: [
                {
                  path: '/',
                  pathType: 'ImplementationSpecific',
                  backend: { service: { name: 'web', port: { name: 'http' } } },
                },
              ],
            },
          },
        ],
      },
    },
  ],
  [
    'admissionregistration.k8s.io/v1beta1',
    'ValidatingWebhookConfiguration',
    { webhooks: [{ name: 'a.example.com', sideEffects: 'None', timeoutSeconds: 5 }] },
    {
      webhooks: [
        {
          name: 'a.example.com',
          sideEffects: 'None',
          timeoutSeconds: 5,
          failurePolicy: 'Ignore',
          matchPolicy: 'Exact',
          admissionReviewVersions: ['v1beta1'],
        },
      ],
    },
  ],
  [
    'policy/v1beta1',
    'PodDisruptionBudget',
    { spec: { selector: {}, minAvailable: 1 } },
    {
      spec: {
        selector: {
          matchExpressions: [{ key: 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match', operator: 'Exists' }],
        },
        minAvailable: 1,
      },
    },
  ],
  ['policy/v1beta1', 'PodDisruptionBudget', { spec: { minAvailable: 1 } }, { spec: { minAvailable: 1 } }],
  [
    'flowcontrol.apiserver.k8s.io/v1beta2',
    'PriorityLevelConfiguration',
    { spec: { type: 'Limited', limited: { assuredConcurrencyShares: 5 } } },
    { spec: { type: 'Limited', limited: { nominalConcurrencyShares: 5 } } },
  ],
  [
    'flowcontrol.apiserver.k8s.io/v1beta3',
    'PriorityLevelConfiguration',
    {
      metadata: { name: 'a', annotations: { 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares': '' } },
      spec: { limited: { nominalConcurrencyShares: 0 } },
    },
    { metadata: { name: 'a' }, spec: { limited: { nominalConcurrencyShares: 0 } } },
  ],
  [
    'discovery.k8s.io/v1beta1',
    'EndpointSlice',
    {
      endpoints: [
        {
          addresses: ['10.0.0.1'],
          topology: { 'kubernetes.io/hostname': 'node-1', 'topology.kubernetes.io/zone': 'a' },
        },
        { addresses: ['10.0.0.2'], nodeName: 'node-2', topology: { 'kubernetes.io/hostname': 'other' } },
        { addresses: ['10.0.0.3'] },
      ],
    },
    {
      endpoints: [
        { addresses: ['10.0.0.1'], nodeName: 'node-1', zone: 'a' },
        { addresses: ['10.0.0.2'], nodeName: 'node-2' },
        { addresses: ['10.0.0.3'] },
      ],
    },
  ],
  [
    'extensions/v1beta1',
    'Deployment',
    { spec: { replicas: 1, revisionHistoryLimit: 3, rollbackTo: { revision: 2 } } },
    { spec: { replicas: 1, revisionHistoryLimit: 3, progressDeadlineSeconds: 2_147_483_647 } },
  ],
  [
    'resource.k8s.io/v1beta1',
    'ResourceClaim',
    {
      spec: {
        devices: {
          requests: [
            { name: 'a', deviceClassName: 'gpu' },
            { name: 'b', firstAvailable: [{ name: 'c' }] },
          ],
        },
      },
    },
    {
      spec: {
        devices: {
          requests: [
            { name: 'a', exactly: { deviceClassName: 'gpu' } },
            { name: 'b', firstAvailable: [{ name: 'c' }] },
          ],
        },
      },
    },
  ],
])('preserves the meaning of %s %s', (apiVersion, kind, stored, expected) => {
  expect(converted(apiVersion, kind, stored).rest).toEqual(expected)
})

it.each<[string, string, object, object | null, RegExp[]]>([
  [
    'storage.k8s.io/v1beta1',
    'VolumeAttributesClass',
    {},
    null,
    [/^stored as storage.k8s.io\/v1beta1; converted to storage.k8s.io\/v1, available since Kubernetes 1.34$/],
  ],
  ['policy/v1beta1', 'PodSecurityPolicy', {}, null, [/^removed in Kubernetes 1.25: label/]],
  ['apps/v1', 'Deployment', {}, null, []],
  ['constructor', 'name', {}, null, []],
  [
    'admissionregistration.k8s.io/v1',
    'MutatingWebhookConfiguration',
    {
      webhooks: [
        { name: 'a', sideEffects: 'Unknown' },
        { name: 'b', sideEffects: 'NoneOnDryRun' },
      ],
    },
    null,
    [/^sideEffects of a must be None or NoneOnDryRun/],
  ],
  [
    'admissionregistration.k8s.io/v1',
    'MutatingWebhookConfiguration',
    { webhooks: [{ name: 'a', sideEffects: 'Unknown' }] },
    { webhooks: [{ name: 'a', sideEffects: 'Some' }] },
    [],
  ],
])('adds the expected remarks for %s %s %j with live object %j', (apiVersion, kind, stored, live, expected) => {
  const { remarks } = converted(apiVersion, kind, stored, live)
  expect(remarks).toEqual(expected.map((remark) => expect.stringMatching(remark)))
})
