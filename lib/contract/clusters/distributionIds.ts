/** The ways of running etcd that have their own recovery steps. `plain` is etcd under any service manager. */
export const distributionIds = [
  'plain',
  'kubeadm',
  'kubespray',
  'k3s',
  'rke2',
  'k0s',
  'talos',
  'openshift',
  'bitnami',
] as const
export type DistributionId = (typeof distributionIds)[number]
