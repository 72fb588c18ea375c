import type { DemoKind } from './objects'

interface KindFacts {
  readonly apiVersion: string
  /** The path below /registry. */
  readonly path: string
  readonly namespaced: boolean
  /** Whether the API server sets metadata.generation for this kind. */
  readonly generation: boolean
}

const rbac = 'rbac.authorization.k8s.io/v1'

/** The storage layout of each kind that the demo uses. */
export const kinds: Readonly<Record<DemoKind, KindFacts>> = {
  Namespace: { apiVersion: 'v1', path: 'namespaces', namespaced: false, generation: false },
  Node: { apiVersion: 'v1', path: 'minions', namespaced: false, generation: false },
  Lease: { apiVersion: 'coordination.k8s.io/v1', path: 'leases', namespaced: true, generation: false },
  Pod: { apiVersion: 'v1', path: 'pods', namespaced: true, generation: true },
  ReplicaSet: { apiVersion: 'apps/v1', path: 'replicasets', namespaced: true, generation: true },
  Deployment: { apiVersion: 'apps/v1', path: 'deployments', namespaced: true, generation: true },
  StatefulSet: { apiVersion: 'apps/v1', path: 'statefulsets', namespaced: true, generation: true },
  ControllerRevision: { apiVersion: 'apps/v1', path: 'controllerrevisions', namespaced: true, generation: false },
  DaemonSet: { apiVersion: 'apps/v1', path: 'daemonsets', namespaced: true, generation: true },
  Job: { apiVersion: 'batch/v1', path: 'jobs', namespaced: true, generation: true },
  CronJob: { apiVersion: 'batch/v1', path: 'cronjobs', namespaced: true, generation: true },
  Service: { apiVersion: 'v1', path: 'services/specs', namespaced: true, generation: false },
  Endpoints: { apiVersion: 'v1', path: 'services/endpoints', namespaced: true, generation: false },
  EndpointSlice: { apiVersion: 'discovery.k8s.io/v1', path: 'endpointslices', namespaced: true, generation: true },
  HorizontalPodAutoscaler: {
    apiVersion: 'autoscaling/v2',
    path: 'horizontalpodautoscalers',
    namespaced: true,
    generation: false,
  },
  ConfigMap: { apiVersion: 'v1', path: 'configmaps', namespaced: true, generation: false },
  Secret: { apiVersion: 'v1', path: 'secrets', namespaced: true, generation: false },
  ServiceAccount: { apiVersion: 'v1', path: 'serviceaccounts', namespaced: true, generation: false },
  Role: { apiVersion: rbac, path: 'roles', namespaced: true, generation: false },
  ClusterRole: { apiVersion: rbac, path: 'clusterroles', namespaced: false, generation: false },
  RoleBinding: { apiVersion: rbac, path: 'rolebindings', namespaced: true, generation: false },
  ClusterRoleBinding: { apiVersion: rbac, path: 'clusterrolebindings', namespaced: false, generation: false },
  PipelineRun: { apiVersion: 'tekton.dev/v1', path: 'tekton.dev/pipelineruns', namespaced: true, generation: true },
  CiliumEndpoint: {
    apiVersion: 'cilium.io/v2',
    path: 'cilium.io/ciliumendpoints',
    namespaced: true,
    generation: false,
  },
}

export function isKind(kind: unknown): kind is DemoKind {
  return typeof kind === 'string' && Object.hasOwn(kinds, kind)
}

/** A custom resource is stored as JSON, below its API group. */
export const isCustom = (kind: DemoKind): boolean => kinds[kind].path.includes('.')

export function keyOf(kind: DemoKind, namespace: string | undefined, name: string): string {
  const { path, namespaced } = kinds[kind]
  return `/registry/${path}/${namespaced ? `${namespace}/` : ''}${name}`
}
