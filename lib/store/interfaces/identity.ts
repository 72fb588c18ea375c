/** Identifies a cluster. `id` is a small, stable number that the store assigns. */
export interface ClusterRef {
  readonly id: number
  readonly name: string
}

/** A lease on collecting a cluster or on evaluating alerts. Every write checks the fencing token. */
export interface Ownership {
  readonly owner: string
  readonly token: bigint
}
