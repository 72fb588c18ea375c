import type { RepairOutcome } from '../../contract/history/kindIds'
import type { ChangeInput, GapInput } from './change'
import type { ClusterRef, Ownership } from './identity'

/** The second half of a repair, which needs the cluster. The upgrade has done the first (ADR 0250). */

export type RevisionRange = Pick<GapInput, 'fromRevision' | 'toRevision'>

/** Revisions that a repair has touched, as the hash chain states them. */
export interface Repair extends RevisionRange {
  readonly epoch: number
  readonly atMs: number
  readonly outcome: RepairOutcome
}

interface OwnedEpoch {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
}

export interface RepairWriter {
  /** The gaps of a repair whose keys have not been read from the cluster yet, oldest first. */
  unreadGaps(cluster: ClusterRef, epoch: number): Promise<RevisionRange[]>
  /**
   * Stores the changes that such a gap lacks, and removes it. `changes` has every change of its revisions. Returns false
   * and stores nothing if they contradict the stored ones, or if retention has pruned beyond the gap's start.
   */
  fillGap(target: OwnedEpoch, gap: RevisionRange, changes: readonly ChangeInput[]): Promise<boolean>
  /** Notes that the recorded state has been made equal to the cluster's at this revision. */
  markGapsRead(target: OwnedEpoch, revision: bigint): Promise<void>
}
