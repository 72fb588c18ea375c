import type { ClusterRef } from './identity'
import type { ValueRow } from './rows'

/** Removing credentials from stored history. docs/adr/0003-hash-chain.md explains the method. */

/** The fields of a stored change that a purge can replace. */
export type PurgedFields = Pick<ValueRow, 'value' | 'fingerprint' | 'summary' | 'marks' | 'holders'>

export type PurgeCandidate = Pick<ValueRow, 'epoch' | 'revision' | 'key' | 'op' | 'resource' | 'leaseId'> & PurgedFields

export interface PurgeOptions {
  /** Returns the new fields of a change, or null to keep it as it is. It is called for each change in order. */
  readonly replace: (change: PurgeCandidate) => Promise<PurgedFields | null>
  /** If false, this is a dry run. */
  readonly apply: boolean
  /** The user name for the operator log. */
  readonly by: string
  readonly signal: AbortSignal
}

export interface TextPurge extends Pick<PurgeOptions, 'apply' | 'signal'> {
  readonly scrub: (text: string, message?: string) => string
  /** Replaces `scrub` for the message of a line whose kind is unknown. */
  readonly scrubUnknown: (text: string) => string
  readonly scrubNote: (text: string) => string
  readonly scrubMessage: (text: string) => string
}

export interface Purger {
  /** Scrubs log lines, their quotes, notes, member URLs and the status messages of workloads. Returns the number of changed texts. */
  purgeLog(cluster: ClusterRef, options: TextPurge & Pick<PurgeOptions, 'by'>): Promise<number>
  /** Rewrites changes in short transactions, so a collector can keep writing. Rejects if verification fails. */
  purge(cluster: ClusterRef, options: PurgeOptions): Promise<void>
  /** Replaces the text `before` with `after` in an alert, its transitions and its notifications. */
  replaceInAlert(alertId: string, before: string, after: string): Promise<void>
  /** Whether retention has removed changes whose values are still stored. */
  hasUnsweptValues(cluster: ClusterRef): Promise<boolean>
  /** Deletes unused values and, on SQLite, rewrites the file. False if the write-ahead log could not be emptied. */
  erase(signal: AbortSignal): Promise<boolean>
  close(): Promise<void>
}
