import type { Actor } from '../kube/fieldOwnership'
import type { KubeObject } from '../kube/objects'
import { platformNamespace } from '../story/names'

/** The sender of a request, as it appears in an audit log. */
export interface Requester {
  readonly user: string
  readonly groups: readonly string[]
  readonly agent: string
  readonly from: string
}

const release = 'v1.34.2 (linux/amd64) kubernetes/8cc511e'

const account = (namespace: string, name: string, agent: string): Requester => ({
  user: `system:serviceaccount:${namespace}:${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
  agent,
  from: '10.20.0.4',
})

export const person = (name: string, agent: string): Requester => ({
  user: `${name}@shop.example`,
  groups: ['platform', 'system:authenticated'],
  agent,
  from: name === 'ada' ? '192.0.2.17' : '192.0.2.44',
})

export const kubectl = `kubectl/${release}`

const tools: Readonly<Record<string, Requester>> = {
  'argocd-controller': account('argocd', 'argocd-application-controller', 'argocd-application-controller/v3.1.0'),
  'external-secrets': account('external-secrets', 'external-secrets', 'external-secrets/v0.20.1'),
  eventlistenersink: account(platformNamespace, 'build-trigger', 'eventlistenersink/v0.33.0'),
  controller: account('tekton-pipelines', 'tekton-pipelines-controller', 'controller/v1.6.0'),
  'cilium-agent': account('kube-system', 'cilium', 'cilium-agent/v1.18.2'),
  helm: person('ada', 'Helm/3.19.0'),
  'kubectl-edit': person('ben', kubectl),
  'kubectl-set': person('ben', kubectl),
  'kube-scheduler': { ...account('kube-system', '', `kube-scheduler/${release}`), user: 'system:kube-scheduler' },
}

/**
 * The service account of each kind's controller. A status write comes from the controller of the object's kind. Other
 * writes come from the controller of the object's owner, if it has one.
 */
const controllers: Readonly<Record<string, string>> = {
  ReplicaSet: 'replicaset-controller',
  StatefulSet: 'statefulset-controller',
  DaemonSet: 'daemon-set-controller',
  Job: 'job-controller',
  CronJob: 'cronjob-controller',
  Deployment: 'deployment-controller',
  Endpoints: 'endpoint-controller',
  EndpointSlice: 'endpointslice-controller',
  Service: 'endpointslice-controller',
  Node: 'node-controller',
  ServiceAccount: 'service-account-controller',
  ConfigMap: 'root-ca-cert-publisher',
  HorizontalPodAutoscaler: 'horizontal-pod-autoscaler',
}

export function requesterOf({ manager, subresource }: Actor, object: KubeObject): Requester {
  const known = tools[manager]
  if (known !== undefined) return known
  if (manager.startsWith('kubectl')) return person('ada', kubectl)
  if (manager === 'kubelet') {
    const node = nodeOf(object)
    return { user: `system:node:${node}`, groups: ['system:nodes'], agent: `kubelet/${release}`, from: '10.20.0.7' }
  }
  const owner = object.metadata.ownerReferences?.[0]?.kind
  const kind = subresource === 'status' ? object.kind : (owner ?? object.kind)
  const name = controllers[subresource === 'scale' ? 'HorizontalPodAutoscaler' : kind] ?? 'namespace-controller'
  return account('kube-system', name, `kube-controller-manager/${release}`)
}

function nodeOf(object: KubeObject): string {
  const spec: unknown = 'spec' in object ? object.spec : null
  const isScheduled = typeof spec === 'object' && spec !== null && 'nodeName' in spec
  return isScheduled ? String(spec.nodeName) : object.metadata.name
}
