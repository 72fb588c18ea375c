/** Removes the random ID that a controller appends to its host name in a Lease's holder identity. */
export const shortHolder = (holder: string | null): string | null =>
  holder?.replace(/_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, '') ?? null

interface LeaseName {
  readonly namespace: string | null
  readonly name: string | null
}

export const isApiServerLease = ({ name }: LeaseName) => /^(kube-)?apiserver-/.test(name ?? '')

/** The Leases of kubelets and API servers are reacquired after a restart, but are not used for elections. */
export const isElectionLease = (lease: LeaseName) => lease.namespace !== 'kube-node-lease' && !isApiServerLease(lease)

/** Returns `namespace/name`, as alerts and incidents call a Lease. */
export const leaseNameOf = ({ namespace, name }: LeaseName) => [namespace, name].filter(Boolean).join('/')
