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
  // The key layouts that many applications share.
  'app/elections': 'Election',
  'app/instances': 'Service instance',
  'app/leaders': 'Leader key',
  'app/locks': 'Lock',
}

/** Converts `deployments` to `Deployment`. A custom resource without a discovered kind keeps its plural name. */
export function kindLabelOfResource(resource: string): string {
  const known = irregular[resource]
  if (known !== undefined) return known
  if (resource.includes('.') || resource.includes('/')) return resource.split('.')[0] ?? resource
  const singular = resource.endsWith('sses') ? resource.slice(0, -2) : resource.replace(/ies$/, 'y').replace(/s$/, '')
  return singular.charAt(0).toUpperCase() + singular.slice(1)
}
