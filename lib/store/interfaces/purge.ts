import type { ClusterRef } from './identity'
import type { ValueRow } from './rows'

/** Removing credentials from stored history. docs/adr/0023-redaction-and-purge.md explains the method. */

/** The fields of a stored change that a purge can replace. */
export type Replacement = Pick<ValueRow, 'value' | 'fingerprint' | 'summary'>

export type StoredChange = Pick<ValueRow, 'epoch' | 'revision' | 'key' | 'op' | 'resource' | 'leaseId'> & Replacement

export interface PurgeOptions {
  /** Called for each change in order. Null keeps the change as it is. */
  readonly replace: (change: StoredChange) => Promise<Replacement | null>
  /** If false, this is a dry run. */
  readonly apply: boolean
  /** The user name for the operator log. */
  readonly by: string
  readonly signal: AbortSignal
}

export interface Purger {
  /** Replaces changes in short transactions, also while a collector writes. Rejects if the history fails verification. */
  purge(cluster: ClusterRef, options: PurgeOptions): Promise<void>
  /** Replaces a text that an alert quotes, also in its history and its notifications. */
  replaceInAlert(alertId: string, before: string, after: string): Promise<void>
  /** Deletes unused values. On SQLite it also rewrites the file. False if the write-ahead log could not be emptied. */
  erase(signal: AbortSignal): Promise<boolean>
  close(): Promise<void>
}
