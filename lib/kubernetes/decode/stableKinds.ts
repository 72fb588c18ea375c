import { builtInResources } from './builtInResources'
import { plurals } from './typedResource'

/** The stored kinds that every supported API server serves. The groups are in the order of its discovery. */
const kindsByVersion: Readonly<Record<string, string>> = {
  v1:
    'ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolumeClaim PersistentVolume Pod PodTemplate ' +
    'ReplicationController ResourceQuota Secret ServiceAccount Service',
  'apiregistration.k8s.io/v1': 'APIService',
  'apps/v1': 'ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet',
  'autoscaling/v2': 'HorizontalPodAutoscaler',
  'batch/v1': 'CronJob Job',
  'certificates.k8s.io/v1': 'CertificateSigningRequest',
  'networking.k8s.io/v1': 'IngressClass Ingress IPAddress NetworkPolicy ServiceCIDR',
  'policy/v1': 'PodDisruptionBudget',
  'rbac.authorization.k8s.io/v1': 'ClusterRoleBinding ClusterRole RoleBinding Role',
  'storage.k8s.io/v1': 'CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment VolumeAttributesClass',
  'admissionregistration.k8s.io/v1':
    'MutatingWebhookConfiguration ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration',
  'apiextensions.k8s.io/v1': 'CustomResourceDefinition',
  'scheduling.k8s.io/v1': 'PriorityClass',
  'coordination.k8s.io/v1': 'Lease',
  'node.k8s.io/v1': 'RuntimeClass',
  'discovery.k8s.io/v1': 'EndpointSlice',
  'resource.k8s.io/v1': 'DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice',
  'flowcontrol.apiserver.k8s.io/v1': 'FlowSchema PriorityLevelConfiguration',
}

export const stableKinds = Object.entries(kindsByVersion).flatMap(([apiVersion, kinds]) =>
  kinds.split(' ').flatMap((kind) => {
    const names = [kind.toLowerCase(), ...plurals(kind.toLowerCase())]
    return [...builtInResources.values()]
      .filter(({ resource }) => names.includes(resource))
      .map(({ resource, group, namespaced }) => ({ group, apiVersion, kind, plural: resource, namespaced }))
  }),
)

const workloads =
  'Pod ReplicationController Service DaemonSet Deployment ReplicaSet StatefulSet HorizontalPodAutoscaler CronJob Job'

export function categoriesOf({ group, kind }: { readonly group: string; readonly kind: string }): string[] {
  if (/^(apiregistration|admissionregistration|apiextensions)\.k8s\.io$/.test(group)) return ['api-extensions']
  return workloads.split(' ').includes(kind) ? ['all'] : []
}
