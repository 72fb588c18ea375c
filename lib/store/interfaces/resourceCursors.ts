import type { ClusterRef, Ownership } from './identity'

export interface ResourceCursor {
  readonly revision: bigint
  /** Set until the first list of the resource. Its changes after `revision` and after this time are missing. */
  readonly missingSinceMs: number | null
  /** Whether a CRD has defined the resource. */
  readonly isCustom: boolean
}

/** An API server source watches each resource separately, so each resource has its own cursor. */
export interface ResourceCursorWriter {
  /** Keyed by resource, such as `deployments.apps`. A missing resource was never read in this epoch. */
  resourceCursors(cluster: ClusterRef, epoch: number): Promise<ReadonlyMap<string, ResourceCursor>>
  /** Replaces all cursors. Every change of a resource up to its cursor must be stored or covered by a gap. */
  saveResourceCursors(
    cluster: ClusterRef,
    epoch: number,
    ownership: Ownership,
    cursors: ReadonlyMap<string, ResourceCursor>,
    /** Keeps the cursors of the other resources. */
    isPartial?: boolean,
  ): Promise<void>
}
