import type { ClusterRef } from './identity'
import type { ChangePosition } from './rows'

/** Maintains the column blocks of a history (ADR 0280). Any number of callers can do that at the same time. */

export interface StoredBlock {
  readonly epoch: number
  readonly fromRevision: bigint
  readonly toRevision: bigint
  readonly stamp: number
}

export interface EditedWords extends Omit<ChangePosition, 'epoch'> {
  /** The words of the lines that the change added, changed or removed, separated by white space. */
  readonly words: string
}

export interface BlockStore {
  /**
   * Does one short step: it builds a missing block, or merges small ones. Before it merges, it returns each block that
   * lacks the words of its edits, newest first. The caller must then pass that block to `saveEditedWords`.
   */
  maintainBlocks(cluster: ClusterRef): Promise<StoredBlock | 'busy' | 'done'>
  /**
   * `edits` are in the order of their revisions, and the other changes stay unindexed. It stores nothing if a change of
   * the block was altered meanwhile.
   */
  saveEditedWords(cluster: ClusterRef, block: StoredBlock, edits: readonly EditedWords[]): Promise<void>
  close(): Promise<void>
}
