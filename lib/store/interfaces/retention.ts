import type { ChangeOp, RetentionClass, RetentionPolicy, RoutineClass, Significance, SpaceUse } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef, Ownership } from './identity'

/**
 * Retention sorts changes into classes, such as heartbeats. It prunes each class up to a revision, called its horizon.
 * - The newest change of an existing key is never removed. The state of each class stays exact from its horizon on.
 * - The version before an edit stays until the horizon of configuration passes that edit.
 * - The first known version of a key and a routine write that is rare stay as long as configuration.
 * - The transaction that removes changes also records a pruned range for the key and a link in the hash chain.
 * - Changes that fail verification against the chain are never removed, because they are evidence.
 */

/** For each class, the time in epoch milliseconds before which changes are pruned. Null keeps them all. */
export type Cutoffs = Readonly<Record<RetentionClass, number | null>> & {
  /** The same for chart counts and workload states. */
  readonly derived?: number
  /** The same for ten-second counts, and for the derived rows of pruned keys that never failed. Both merge audit pages. */
  readonly details?: number
  /** Removes more than the other cutoffs allow, for the size limit. */
  readonly step?: RemovalStep
}

/** What the size limit can remove. `rare` is the routine work that is kept because it does not repeat. */
export type RemovalKind = RetentionClass | 'derived' | 'rare'

/** The size limit shortens periods, and never removes what a policy keeps forever. */
export function mayRemove(policy: RetentionPolicy, kind: RemovalKind): boolean {
  if (kind === 'derived') return [policy.heartbeatsMs, policy.eventsMs, policy.statusMs].every((ms) => ms !== null)
  return policy[`${kind === 'rare' ? 'configuration' : kind}Ms`] !== null
}

export interface RemovalStep {
  readonly kind: RemovalKind
  readonly atMs: number
  /** The changes to remove. They are given as revisions, because any number of changes can have the same time. */
  readonly range?: { readonly epoch: number; readonly after: bigint; readonly through: bigint }
}

export interface SizedStep extends RemovalStep {
  /** A high estimate of the space that the step frees. */
  readonly bytes: number
}

export interface RemovalRequest {
  readonly kind: RemovalKind
  readonly previous: RemovalStep | null
  readonly bytes: number
  readonly untilMs: number
}

/** A change that is not stored as an edit. */
export interface ExpiringWrite {
  readonly op: ChangeOp
  readonly key: Uint8Array
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
  readonly significance: Significance
  readonly isLeased: boolean
  /** Whether the write added a lease to a permanent key, or removed one. */
  readonly changesLease: boolean
  readonly manager: string | null
  /** The author, if an audit log names one. */
  readonly user: string | null
  /**
   * `found`: the key's creation was not recorded. `pruned`: all its earlier versions have been removed. `thinned`: the
   * previous version has been removed, and `before` is the last kept one.
   */
  readonly history: 'known' | 'found' | 'pruned' | 'thinned'
  /** A value is null if it is redacted or does not exist. */
  readonly before: Uint8Array | null
  readonly after: Uint8Array | null
}

/**
 * `expires` and `first` say that a write expires with its class, or with configuration. Any other write expires with
 * its class only if many others have its `id`, and its `author` if that is known. With `mayBeBulk`, the writes of one hour
 * are not enough, because a single command can have made them.
 */
export type WriteSeries = 'expires' | 'first' | RepeatableWrite
export interface RepeatableWrite {
  readonly id: string
  readonly author?: string | undefined
  readonly mayBeBulk?: boolean
  /** What a run was given, by field. Some series vary a field in each run, and others never do. */
  readonly inputs?: ReadonlyMap<string, string>
}
export type SeriesOf = (write: ExpiringWrite) => WriteSeries

export interface RetainOptions {
  readonly ownership: () => Ownership
  readonly cutoffs: Cutoffs
  /** The cluster's `automation` setting. The writes of other users are kept as long as configuration. */
  readonly automation?: readonly string[] | undefined
  /** The cluster's `routine` setting. */
  readonly routine?: Readonly<Record<string, boolean>> | undefined
  /** The store cannot decode values. Without this function, every change expires with its class. */
  readonly createSeriesOf?: (routine: RetainOptions['routine']) => SeriesOf
  readonly nowMs: () => number
  /** Awaited between batches. Each batch is one short transaction. */
  readonly pause: () => Promise<void>
  readonly signal: AbortSignal
}

export interface RetentionResult {
  /** Set if an earlier run removed changes, but ended before it had freed their values. */
  readonly hasUnsweptValues?: true
  readonly removedChanges: number
  readonly removedKeys: number
  /** The reason why retention stopped early. Null if it finished. */
  readonly problem: string | null
}

export interface HorizonRow {
  readonly epoch: number
  readonly class: RetentionClass
  readonly revision: bigint
  readonly atMs: number
}

/** The size of the database and the part of it that is in use. */
export interface StoreUsage {
  /** False if deleting rows does not lower `usedBytes`. A size limit then cannot be enforced by pruning. */
  readonly tellsFreed?: boolean
  readonly databaseBytes: number
  readonly usedBytes: number
}

export interface RetentionWriter {
  /** Prunes changes older than the cutoffs, in short transactions. */
  retain(cluster: ClusterRef, options: RetainOptions): Promise<RetentionResult>
  /**
   * Brings the counts, sizes and marks of deleted keys up to date, and by default the sums of periods. They make reads
   * faster, and change no answer.
   */
  takeCensus(
    cluster: ClusterRef,
    ownership: Ownership,
    pause: () => Promise<void>,
    signal: AbortSignal,
    withSums?: boolean,
  ): Promise<void>
  /** Deletes values that no change in any cluster refers to, and returns their size. */
  sweepValues(
    options: Pick<RetainOptions, 'pause' | 'signal'> & {
      /** Limits the sweep to this cluster. It has no effect if the database shares values between clusters. */
      readonly cluster?: ClusterRef | undefined
    },
  ): Promise<{ bytes: number; isComplete: boolean }>
  usage(): Promise<StoreUsage>
  /** Every cluster with the policy that was set in the UI. `policy` and `setMs` are null if none was set. */
  uiPolicies(): Promise<
    { cluster: ClusterRef; policy: unknown; setMs: number | null; undecided: RoutineClass[] | null }[]
  >
  /** Stores which classes are still undecided. It takes an ID, because on Citus the row is not among the cluster's tables. */
  setUndecidedClasses(clusterId: number, classes: readonly RoutineClass[]): Promise<void>
  /** Finds the next oldest data of a kind that takes about `bytes`, or less. Null if none is older than `untilMs`. */
  nextRemoval(cluster: ClusterRef, request: RemovalRequest): Promise<SizedStep | null>
  /**
   * A low estimate of the space that pruning up to this time would free. `routine` includes the counts of charts, and
   * `configuration` includes routine changes.
   */
  removableBytes(clusters: readonly ClusterRef[], beforeMs: number, what: 'routine' | 'configuration'): Promise<number>
  retentionState: RetentionReader['retentionState']
  /** Stores the effective policy and the last run's result as a JSON document, which `lib/query` validates. */
  writeRetentionState(cluster: ClusterRef, state: unknown, atMs: number): Promise<void>
}

/** A range of one key's changes that was pruned between two retained changes. */
export interface PrunedRange {
  readonly epoch: number
  /** The revision of the retained change that follows the range. */
  readonly beforeRevision: bigint
  readonly firstRevision: bigint
  readonly lastRevision: bigint
  readonly changes: number
}

export interface RetentionReader {
  horizons(cluster: ClusterRef): Promise<HorizonRow[]>
  /** The key's pruned ranges, newest first. */
  prunedRanges(cluster: ClusterRef, key: Uint8Array, limit: number): Promise<PrunedRange[]>
  /** The size of each class, and the space that the cutoffs would free. It scans the history up to the cutoffs. */
  retentionCost(
    cluster: ClusterRef,
    cutoffs: Cutoffs,
    signal?: AbortSignal,
  ): Promise<Readonly<Record<RetentionClass, ClassCost>>>
  /** The average stored size of a change of each resource in the range, estimated from a sample. */
  storedSizes(cluster: ClusterRef, range: TimeSpan): Promise<ResourceSize[]>
  /** Rises with each purge, which alters stored values. A cache of what values contain must depend on it. */
  purgeCount(cluster: ClusterRef): Promise<number>
  usage(): Promise<StoreUsage>
  /** Divides the used space of the whole database. Empty if the database cannot measure its tables. */
  usedSpace(): Promise<{ use: SpaceUse; bytes: number }[]>
  /** The policy that was set in the UI, not validated. */
  uiPolicy(cluster: ClusterRef): Promise<{ policy: unknown; setMs: number } | null>
  /** The document from `writeRetentionState`, not validated. */
  retentionState(cluster: ClusterRef): Promise<unknown>
}

export interface ResourceSize {
  /** Empty for keys that belong to no resource. */
  readonly resource: string
  readonly bytesEach: number
}

export interface ClassCost {
  readonly changes: number
  /** Estimated from a sample. Includes indexes. */
  readonly bytes: number
  readonly oldestMs: number | null
  /** What the cutoffs would remove. */
  readonly freed: { readonly changes: number; readonly bytes: number }
}

/** Stores the policy that a user sets in the UI. */
export interface RetentionOperator {
  setRetentionPolicy(cluster: ClusterRef, policy: RetentionPolicy, nowMs: number): Promise<void>
}

export function cutoffsOf(policy: RetentionPolicy, nowMs: number): Cutoffs {
  const before = (keptMs: number | null) => (keptMs === null ? null : Math.max(0, nowMs - keptMs))
  return {
    heartbeats: before(policy.heartbeatsMs),
    events: before(policy.eventsMs),
    status: before(policy.statusMs),
    configuration: before(policy.configurationMs),
  }
}

/**
 * Whether a policy in the configuration file has replaced the UI policy that was set at `setMs`.
 * A replaced UI policy must not apply again when the cluster is renamed, archived or recorded by another instance.
 * `snapshot` is the cluster's status document.
 */
export function isReplacedByFile(setMs: number | null, snapshot: unknown): boolean {
  const { hasFileRetention, since } = Object(snapshot) as { hasFileRetention?: unknown; since?: unknown }
  return hasFileRetention === true && setMs !== null && setMs <= Date.parse(String(since))
}
