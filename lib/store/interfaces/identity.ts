/** Identifies a cluster. `id` is a small, stable number that the store assigns. */
export interface ClusterRef {
  readonly id: number
  readonly name: string
}

/** A lease on collecting a cluster or evaluating alerts. Each write checks `token`, which changes with the owner. */
export interface Ownership {
  readonly owner: string
  readonly token: bigint
}
