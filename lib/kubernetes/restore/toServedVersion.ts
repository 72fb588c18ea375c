/**
 * Converts an object to an API version that current API servers serve. etcd can store an older version, because the
 * object predates an upgrade or because the storage version must be readable by the previous release.
 */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { convertCrd, preservingUnknownFields } from './convertCrd'
import {
  convertDisruptionBudget,
  convertEndpointSlice,
  convertIngress,
  convertPriorityLevel,
  convertResourceClaim,
  convertResourceClaimTemplate,
  convertResourceSlice,
  convertWebhooks,
  specConverter,
} from './versionConversions'

export interface Served {
  readonly object: JsonObject
  readonly remarks: readonly string[]
}

interface Successor {
  readonly version: string
  /** The first release of Kubernetes that serves `version`. */
  readonly since: string
  /** Absent if both versions have the same schema. */
  readonly convert?: (object: JsonObject) => JsonObject
}

const apps: Successor = { version: 'apps/v1', since: '1.9' }
const batch: Successor = { version: 'batch/v1', since: '1.21' }
const flowControl: Successor = { version: 'flowcontrol.apiserver.k8s.io/v1', since: '1.29' }
const priorityLevel: Successor = { ...flowControl, convert: convertPriorityLevel }
const ingress: Successor = { version: 'networking.k8s.io/v1', since: '1.19', convert: convertIngress }
const policies: Successor = { version: 'admissionregistration.k8s.io/v1', since: '1.30' }
const rbac: Successor = { version: 'rbac.authorization.k8s.io/v1', since: '1.8' }
const resource: Successor = { version: 'resource.k8s.io/v1', since: '1.34' }
const storage = (since: string): Successor => ({ version: 'storage.k8s.io/v1', since })
const webhookConfiguration: Successor = {
  version: 'admissionregistration.k8s.io/v1',
  since: '1.16',
  convert: convertWebhooks,
}

const noLimit = 2_147_483_647
const onDelete = { updateStrategy: { type: 'OnDelete' } }

/** The stable successors of beta versions, keyed by stored version and kind. */
const table: Readonly<Record<string, Readonly<Record<string, Successor>>>> = {
  'admissionregistration.k8s.io/v1beta1': {
    MutatingAdmissionPolicy: { ...policies, since: '1.36' },
    MutatingAdmissionPolicyBinding: { ...policies, since: '1.36' },
    MutatingWebhookConfiguration: webhookConfiguration,
    ValidatingAdmissionPolicy: policies,
    ValidatingAdmissionPolicyBinding: policies,
    ValidatingWebhookConfiguration: webhookConfiguration,
  },
  'apiextensions.k8s.io/v1beta1': {
    CustomResourceDefinition: { version: 'apiextensions.k8s.io/v1', since: '1.16', convert: convertCrd },
  },
  'apiregistration.k8s.io/v1beta1': { APIService: { version: 'apiregistration.k8s.io/v1', since: '1.10' } },
  'apps/v1beta1': {
    ControllerRevision: apps,
    Deployment: { ...apps, convert: specConverter({ revisionHistoryLimit: 2 }, 'rollbackTo') },
    StatefulSet: { ...apps, convert: specConverter(onDelete) },
  },
  'apps/v1beta2': { ControllerRevision: apps, DaemonSet: apps, Deployment: apps, ReplicaSet: apps, StatefulSet: apps },
  'autoscaling/v2beta2': { HorizontalPodAutoscaler: { version: 'autoscaling/v2', since: '1.23' } },
  'batch/v1beta1': { CronJob: batch },
  'batch/v2alpha1': { CronJob: batch },
  'certificates.k8s.io/v1beta1': { CertificateSigningRequest: { version: 'certificates.k8s.io/v1', since: '1.19' } },
  'coordination.k8s.io/v1beta1': { Lease: { version: 'coordination.k8s.io/v1', since: '1.14' } },
  'discovery.k8s.io/v1beta1': {
    EndpointSlice: { version: 'discovery.k8s.io/v1', since: '1.21', convert: convertEndpointSlice },
  },
  'extensions/v1beta1': {
    DaemonSet: { ...apps, convert: specConverter(onDelete, 'templateGeneration') },
    Deployment: {
      ...apps,
      convert: specConverter({ progressDeadlineSeconds: noLimit, revisionHistoryLimit: noLimit }, 'rollbackTo'),
    },
    Ingress: ingress,
    NetworkPolicy: { version: 'networking.k8s.io/v1', since: '1.7' },
    ReplicaSet: apps,
  },
  'flowcontrol.apiserver.k8s.io/v1beta1': { FlowSchema: flowControl, PriorityLevelConfiguration: priorityLevel },
  'flowcontrol.apiserver.k8s.io/v1beta2': { FlowSchema: flowControl, PriorityLevelConfiguration: priorityLevel },
  'flowcontrol.apiserver.k8s.io/v1beta3': { FlowSchema: flowControl, PriorityLevelConfiguration: priorityLevel },
  'networking.k8s.io/v1beta1': {
    IPAddress: { version: 'networking.k8s.io/v1', since: '1.33' },
    Ingress: ingress,
    IngressClass: { version: 'networking.k8s.io/v1', since: '1.19' },
    ServiceCIDR: { version: 'networking.k8s.io/v1', since: '1.33' },
  },
  'node.k8s.io/v1beta1': { RuntimeClass: { version: 'node.k8s.io/v1', since: '1.20' } },
  'policy/v1beta1': { PodDisruptionBudget: { version: 'policy/v1', since: '1.21', convert: convertDisruptionBudget } },
  'rbac.authorization.k8s.io/v1beta1': { ClusterRole: rbac, ClusterRoleBinding: rbac, Role: rbac, RoleBinding: rbac },
  'resource.k8s.io/v1beta1': {
    DeviceClass: resource,
    ResourceClaim: { ...resource, convert: convertResourceClaim },
    ResourceClaimTemplate: { ...resource, convert: convertResourceClaimTemplate },
    ResourceSlice: { ...resource, convert: convertResourceSlice },
  },
  'resource.k8s.io/v1beta2': {
    DeviceClass: resource,
    ResourceClaim: resource,
    ResourceClaimTemplate: resource,
    ResourceSlice: resource,
  },
  'scheduling.k8s.io/v1beta1': { PriorityClass: { version: 'scheduling.k8s.io/v1', since: '1.14' } },
  'storage.k8s.io/v1beta1': {
    CSIDriver: storage('1.18'),
    CSINode: storage('1.17'),
    CSIStorageCapacity: storage('1.24'),
    StorageClass: storage('1.6'),
    VolumeAttachment: storage('1.13'),
    VolumeAttributesClass: storage('1.34'),
  },
}

/** Keyed by `apiVersion kind`. */
export const successors: ReadonlyMap<string, Successor> = new Map(
  Object.entries(table).flatMap(([stored, kinds]) =>
    Object.entries(kinds).map(([kind, successor]) => [`${stored} ${kind}`, successor] as const),
  ),
)

/** Remarks for removed versions that have no automatic conversion. */
const unconverted: ReadonlyMap<string, string> = new Map([
  [
    'autoscaling/v2beta1 HorizontalPodAutoscaler',
    'served up to Kubernetes 1.24: kubectl convert --output-version autoscaling/v2 -f FILE (requires kubectl 1.35 or earlier)',
  ],
  ...['extensions/v1beta1', 'policy/v1beta1'].map(
    (version) =>
      [
        `${version} PodSecurityPolicy`,
        'removed in Kubernetes 1.25: label the namespaces for Pod Security Admission instead',
      ] as const,
  ),
])

/** Converts only the schema, as an API server does when it reads an object. */
export function inStableVersion(stored: JsonObject): JsonObject {
  const successor = successors.get(`${stored.apiVersion} ${stored.kind}`)
  return successor === undefined
    ? stored
    : { ...(successor.convert?.(stored) ?? stored), apiVersion: successor.version }
}

/** `live` is the current object. If it is null (deleted), the API server's stricter rules for a create apply. */
export function toServedVersion(stored: JsonObject, live: JsonObject | null = null): Served {
  const id = `${stored.apiVersion} ${stored.kind}`
  const successor = successors.get(id)
  const remark = unconverted.get(id)
  if (successor === undefined) return applyValidationRules(stored, live, remark === undefined ? [] : [remark])
  const { version, since } = successor
  return applyValidationRules(inStableVersion(stored), live, [
    `stored as ${stored.apiVersion}; converted to ${version}, available since Kubernetes ${since}`,
  ])
}

function applyValidationRules(object: JsonObject, live: JsonObject | null, remarks: readonly string[]): Served {
  if (object.kind === 'CustomResourceDefinition') {
    const kept = preservingUnknownFields(object, live)
    return { object: kept.object, remarks: [...remarks, ...kept.remarks] }
  }
  const unsafeWebhooks =
    live === null || webhooksWithSideEffects(live).length === 0 ? webhooksWithSideEffects(object) : []
  if (unsafeWebhooks.length === 0) return { object, remarks }
  const effects = `sideEffects of ${unsafeWebhooks.join(', ')} must be None or NoneOnDryRun, or the apiserver rejects the object`
  return { object, remarks: [...remarks, `${effects}: ask the webhook's maintainer which value applies`] }
}

/** Returns the names of the webhooks that can have side effects during a dry run. */
function webhooksWithSideEffects({ kind, webhooks }: JsonObject): string[] {
  if (!/^(Mutating|Validating)WebhookConfiguration$/.test(String(kind)) || !Array.isArray(webhooks)) return []
  return webhooks
    .filter(isJsonObject)
    .filter(({ sideEffects }) => sideEffects !== 'None' && sideEffects !== 'NoneOnDryRun')
    .map(({ name }) => String(name))
}
