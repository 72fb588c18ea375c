import type { ClusterRef } from './identity'
import type { ValueRow } from './rows'
import type { RolloutFailure, StoredInsight } from './workloads'

/** Removing credentials from stored history. docs/adr/0003-hash-chain.md explains the method. */

/** The fields of a stored change that a purge can replace. */
export type PurgedFields = Pick<ValueRow, 'value' | 'fingerprint' | 'summary' | 'marks' | 'holders'> & {
  /** Null deletes the seal. If it is absent, the seal stays. */
  readonly seal?: Uint8Array | null | undefined
}

export type PurgeCandidate = Pick<
  ValueRow,
  'epoch' | 'revision' | 'ordinal' | 'key' | 'op' | 'resource' | 'name' | 'leaseId' | 'atMs' | 'valueBytes'
> &
  PurgedFields

export interface PurgeOptions {
  /** Returns the new fields of a change, or null to keep it as it is. It is called in the order of the changes. */
  readonly replace: (change: PurgeCandidate) => Promise<PurgedFields | null>
  /**
   * Whether more than the defaults can apply to a key. `example` is a value of the same resource. The changes of other
   * keys are skipped if this version has recorded them with all defaults, or has purged them.
   */
  readonly mayMatch?: ((key: Uint8Array, example: Uint8Array | null) => boolean) | undefined
  /** Called at the end. Returns the defaults of which `replace` has removed every finding. */
  readonly appliedDefaults?: () => DefaultsInUse
  readonly onProgress?: (share: number) => void
  /** The new names of objects, by `idOfName`. A name stays if it is written again during the purge. */
  readonly renames?: ReadonlyMap<string, string>
  /** If false, this is a dry run. */
  readonly apply: boolean
  /** The user name for the operator log. */
  readonly by: string
  readonly signal: AbortSignal
}

export const purgedMessage = 'The message was purged.'

export interface WorkloadVersion {
  readonly epoch: number
  readonly keyId: number
  readonly revision: bigint
}

/** Returns the status messages that a workload has quoted, as the current redaction rules allow them. */
export interface MessageMasker {
  maskDetail(workload: WorkloadVersion, insight: StoredInsight): Promise<string>
  maskFailure(workload: Omit<WorkloadVersion, 'revision'>, failure: RolloutFailure): Promise<string | null>
}

export interface MessagePurge extends Pick<PurgeOptions, 'apply' | 'signal' | 'by'> {
  readonly messages: MessageMasker
}

export interface TextPurge extends Pick<PurgeOptions, 'apply' | 'signal'> {
  readonly scrub: (text: string, message?: string) => string
  /** Replaces `scrub` for the message of a line whose kind is unknown. */
  readonly scrubUnknown: (text: string) => string
  readonly scrubNote: (text: string) => string
}

export interface Purger {
  /** Scrubs log lines, their quotes, notes and member URLs. Returns the number of changed texts. */
  purgeLog(cluster: ClusterRef, options: TextPurge & Pick<PurgeOptions, 'by'>): Promise<number>
  /** Scrubs the status messages in insights and rollouts. Returns the number of changed rows. */
  purgeMessages(cluster: ClusterRef, options: MessagePurge): Promise<number>
  /** Rewrites changes in short transactions, so a collector can keep writing. Rejects if verification fails. */
  purge(cluster: ClusterRef, options: PurgeOptions): Promise<void>
  /** Deletes texts that earlier releases stored for alerts. */
  purgeEarlierTexts(cluster: ClusterRef, ids: readonly number[], by: string): Promise<void>
  /** Whether retention has removed changes whose values are still stored. */
  hasUnsweptValues(cluster: ClusterRef): Promise<boolean>
  /** Deletes unused values and, on SQLite, rewrites the file. False if the write-ahead log could not be emptied. */
  erase(signal: AbortSignal): Promise<boolean>
  close(): Promise<void>
}

export interface DefaultsInUse {
  /** Every default redaction is on. */
  readonly defaults: boolean
  /** The detector of credentials is on. */
  readonly credentials: boolean
}
