import { keyText, showLine } from '@/app/_client/keyName'
import type { Change } from '@/lib/contract'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'

/** Display names for objects, such as "Deployment checkout shop". A plain key is displayed as it is. */

/** The kinds that `kindLabelOfResource` cannot derive from their resource name. */
const irregular: Readonly<Record<string, string>> = {
  apiservices: 'APIService',
  certificatesigningrequests: 'CertificateSigningRequest',
  clusterrolebindings: 'ClusterRoleBinding',
  clusterroles: 'ClusterRole',
  configmaps: 'ConfigMap',
  controllerrevisions: 'ControllerRevision',
  cronjobs: 'CronJob',
  csidrivers: 'CSIDriver',
  csinodes: 'CSINode',
  csistoragecapacities: 'CSIStorageCapacity',
  customresourcedefinitions: 'CustomResourceDefinition',
  daemonsets: 'DaemonSet',
  endpoints: 'Endpoints',
  endpointslices: 'EndpointSlice',
  flowschemas: 'FlowSchema',
  horizontalpodautoscalers: 'HPA',
  ingressclasses: 'IngressClass',
  ipaddresses: 'IPAddress',
  leasecandidates: 'LeaseCandidate',
  limitranges: 'LimitRange',
  masterleases: 'API server lease',
  mutatingwebhookconfigurations: 'MutatingWebhookConfiguration',
  networkpolicies: 'NetworkPolicy',
  persistentvolumeclaims: 'PersistentVolumeClaim',
  persistentvolumes: 'PersistentVolume',
  poddisruptionbudgets: 'PodDisruptionBudget',
  podtemplates: 'PodTemplate',
  priorityclasses: 'PriorityClass',
  prioritylevelconfigurations: 'PriorityLevelConfiguration',
  replicasets: 'ReplicaSet',
  replicationcontrollers: 'ReplicationController',
  resourcequotas: 'ResourceQuota',
  rolebindings: 'RoleBinding',
  runtimeclasses: 'RuntimeClass',
  serviceaccounts: 'ServiceAccount',
  servicecidrs: 'ServiceCIDR',
  statefulsets: 'StatefulSet',
  storageclasses: 'StorageClass',
  validatingadmissionpolicies: 'ValidatingAdmissionPolicy',
  validatingadmissionpolicybindings: 'ValidatingAdmissionPolicyBinding',
  validatingwebhookconfigurations: 'ValidatingWebhookConfiguration',
  volumeattachments: 'VolumeAttachment',
}

/** Converts `deployments` to `Deployment`. A custom resource without a discovered kind keeps its plural name. */
export function kindLabelOfResource(resource: string): string {
  const known = irregular[resource]
  if (known !== undefined) return known
  if (resource.includes('.') || resource.includes('/')) return resource.split('.')[0] ?? resource
  const singular = resource.endsWith('sses') ? resource.slice(0, -2) : resource.replace(/ies$/, 'y').replace(/s$/, '')
  return singular.charAt(0).toUpperCase() + singular.slice(1)
}

export interface ObjectNameParts {
  /** Null for a plain key. */
  readonly kind: string | null
  readonly name: string
  readonly where: string | null
}

type Named = Pick<Change, 'resource' | 'kind' | 'namespace' | 'name' | 'key' | 'keyBase64'>

export function objectNameParts(change: Named): ObjectNameParts {
  if (change.resource === null || change.name === null)
    return { kind: null, name: showLine(keyText(change)), where: null }
  const where = change.namespace === null ? null : showLine(change.namespace)
  return { kind: change.kind ?? showLine(kindLabelOfResource(change.resource)), name: showLine(change.name), where }
}

/** Formats a title such as "Deployment shop/checkout". */
export function objectTitle(change: Named): string {
  const { kind, name, where } = objectNameParts(change)
  return kind === null ? name : `${kind} ${where === null ? '' : `${where}/`}${name}`
}

const plainTypes: Partial<Record<Change['significance'], string>> = { spec: 'config', metadata: 'event' }

/** Labels the significance of a change. Plain keys use "config" and "event" instead of "spec" and "metadata". */
export const significanceLabel = (change: Pick<Change, 'resource' | 'name' | 'significance'>): string =>
  (isKubernetesObject(change) ? null : plainTypes[change.significance]) ?? change.significance
