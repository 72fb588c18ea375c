import type { GapKind } from '../../contract/history/kindIds'
import type { Cursor } from '../../store'
import type { ResyncPage } from '../ingest/storePage'
import type { SessionItem } from './recorder'

/**
 * A source of changes. It only connects to its cluster and reports what it finds. `superviseRecording` handles retries,
 * epochs, gaps and writes for all sources. To add one, implement this interface next to `etcd/` and `apiserver/`.
 */
export interface RecordSource {
  /** Connects to the cluster before a watch starts. Rejects with the cause if the cluster cannot be read. */
  contact(signal: AbortSignal): Promise<SourceContact>
}

/** The state of the cluster at the time of contact, and the operations that resume recording from there. */
export interface SourceContact {
  /** The hex cluster ID, or null if the cluster does not report one. */
  readonly clusterId: string | null
  readonly headRevision: bigint
  /** Whether the cluster continues the history of an ended epoch. Null if there is no evidence either way. */
  hasHistoryOf?(cursor: Cursor): Promise<boolean | null>
  /**
   * Returns the keyspace to read in full if changes after the cursor are unavailable: at the start of an epoch, after a
   * compaction, or if no watch delivers them. Returns null if the watch can deliver all of them.
   */
  missed(cursor: Cursor): Promise<KeyspaceSnapshot | null>
  /**
   * Yields everything after the cursor. If the cluster's history differs from the recorded one, it ends with
   * `restored`, which starts a new epoch. It also ends if changes were missed, which the next `contact` identifies.
   */
  watch(cursor: Cursor, signal: AbortSignal): AsyncIterable<SessionItem>
  /** Whether `missed` and `watch` also accept a cursor that the recording has passed. */
  readonly canReplay?: boolean
  /** Reads the keyspace at the cursor. Rejects with NOT_COVERED if the cluster lacks that part of the recorded history. */
  keysAt?(cursor: Cursor): AsyncIterable<ResyncPage>
}

/** The keyspace at one revision, read after a gap. */
export interface KeyspaceSnapshot {
  readonly revision: bigint
  readonly pages: AsyncIterable<ResyncPage>
  readonly gapKind: GapKind
  /** Why the changes before `revision` are not recorded. */
  readonly gapReason: string
  /** Called after all pages are stored. */
  readonly onStored?: () => Promise<void>
}
