import type { Grant } from '../../contract'
import type { ClusterRef } from './identity'

/** Renaming, archiving and deleting clusters (ADR 0029). */

/** The cluster names of one configuration. */
export interface ClusterList {
  /** Equal for equal sets of names. */
  readonly id: string
  readonly names: readonly string[]
}

export interface ClusterLifecycleWriter {
  /**
   * Archives the clusters that this configuration no longer lists, and brings back those that it lists again.
   * `previousId` is null at startup. Resolves to false while a listed cluster has not been created yet.
   */
  applyClusterList(list: ClusterList, previousId: string | null): Promise<boolean>
  /** Erases the rows of deleted clusters in short transactions, and returns how many clusters it finished. */
  eraseDeletedClusters(pause: () => Promise<void>, signal: AbortSignal): Promise<number>
}

/** Each method returns notes about what the admin still has to change by hand. */
export interface ClusterOperator {
  /**
   * Stored grants, rules, silences and channels follow the cluster. Rejects if anyone would gain access to it.
   * `isArchived` is false if a configuration may still list the old name. `groups` are the file's grants.
   */
  renameCluster(
    cluster: ClusterRef,
    name: string,
    context: { readonly isArchived: boolean; readonly groups: readonly Grant[] },
  ): Promise<string[]>
  /** Rejects while a running instance lists the cluster. */
  archiveCluster(cluster: ClusterRef): Promise<string[]>
  /** Hides the cluster and frees its name. A collector erases the rows. Rejects while a running instance lists it. */
  deleteCluster(cluster: ClusterRef): Promise<string[]>
}
