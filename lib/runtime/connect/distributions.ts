import type { ApiClient } from '../../apiserver'

export interface Distribution {
  readonly name: string
  /** Matches the server's version, or a Node's labels, annotations or operating system. */
  readonly marker: RegExp
  /** Where etcd runs, if it runs in Pods. */
  readonly pods?: { readonly namespace: string; readonly podSelector: string }
  /** Why the members' metrics cannot be read through a port forward, and what to do instead. */
  readonly advice?: string
}

const staticPods = { namespace: 'kube-system', podSelector: 'component=etcd' }
const managed = "The provider does not expose etcd's members."
const expose = (setting: string) =>
  `etcd does not run in Pods here. To record its members, set ${setting}, and connect again with --metrics-urls.`
/** Kubespray's Nodes look like those of kubeadm, which it uses. */
const onHosts =
  'The members, leader changes and incidents of etcd are not recorded. --metrics-urls or --endpoints adds them. If Kubespray runs etcd on the hosts, set etcd_metrics_port first.'

const distributions: readonly Distribution[] = [
  { name: 'EKS', marker: /"gitVersion":"[^"]*-eks-/, advice: managed },
  { name: 'GKE', marker: /"gitVersion":"[^"]*-gke\./, advice: managed },
  { name: 'AKS', marker: /kubernetes\.azure\.com\/cluster/, advice: managed },
  { name: 'k3s', marker: /\+k3s/, advice: expose('etcd-expose-metrics if k3s uses etcd') },
  { name: 'k0s', marker: /\+k0s/, advice: expose('listen-metrics-urls in spec.storage.etcd.extraArgs') },
  { name: 'Talos', marker: /"osImage":"Talos/, advice: expose('listen-metrics-urls in cluster.etcd.extraArgs') },
  {
    name: 'kOps',
    marker: /kops\.k8s\.io\//,
    advice:
      'kOps runs etcd through etcd-manager. To record its members, set ETCD_LISTEN_METRICS_URLS in manager.env of the etcd cluster named main, and connect again with --metrics-urls.',
  },
  { name: 'RKE2', marker: /\+rke2/, pods: staticPods },
  {
    name: 'OpenShift',
    marker: /node\.openshift\.io/,
    pods: { namespace: 'openshift-etcd', podSelector: 'app=etcd' },
    advice:
      "OpenShift requires a client certificate for etcd's metrics. Connect with --endpoints to record the members.",
  },
  { name: 'kubeadm', marker: /kubeadm\.(alpha\.)?kubernetes\.io/, pods: staticPods, advice: onHosts },
]

/** `evidence` is the server's version and some Nodes, as JSON. */
export const distributionOf = (evidence: string): Omit<Distribution, 'marker'> =>
  distributions.find(({ marker }) => marker.test(evidence)) ?? { name: 'Kubernetes', pods: staticPods }

export async function findDistribution(client: ApiClient, signal: AbortSignal) {
  const read = (path: string, query = {}) => client.json(path, query, signal).catch(() => null)
  return distributionOf(JSON.stringify(await Promise.all([read('/version'), read('/api/v1/nodes', { limit: '1' })])))
}
