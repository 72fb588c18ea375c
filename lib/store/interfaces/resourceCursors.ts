import type { ClusterRef, Ownership } from './identity'

/** An API server source watches each resource separately, so each resource has its own cursor. */
export interface ResourceCursorWriter {
  /** Keyed by resource, such as `deployments.apps`. A missing resource was never read in this epoch. */
  resourceCursors(cluster: ClusterRef, epoch: number): Promise<ReadonlyMap<string, bigint>>
  /** Replaces all cursors. Every change of a resource up to its cursor must be stored or covered by a gap. */
  saveResourceCursors(
    cluster: ClusterRef,
    epoch: number,
    ownership: Ownership,
    cursors: ReadonlyMap<string, bigint>,
  ): Promise<void>
}
