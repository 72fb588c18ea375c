import type { RetentionClass, RetentionPolicy } from '../contract'
import type { ClusterRef, Ownership } from './identity'

/**
 * Retention: what is no longer kept, and what the record says of it. Invariants that every engine keeps:
 * - the newest change of a live key is never removed, and for every class the whole state at its horizon and after it
 *   stays exact;
 * - what is removed is declared in the transaction that removes it: a stretch of its key, a link of the hash chain;
 * - what does not prove itself against the chain is never removed: evidence stays.
 */

/** Time before which a class is not kept, epoch milliseconds; null: it is kept. */
export type Cutoffs = Readonly<Record<RetentionClass, number | null>>

export interface RetainOptions {
  readonly ownership: () => Ownership
  readonly cutoffs: Cutoffs
  readonly nowMs: () => number
  /** Awaited between two steps, each of which is one short transaction. */
  readonly pause: () => Promise<void>
  readonly signal: AbortSignal
}

export interface Retained {
  readonly removedChanges: number
  readonly removedKeys: number
  /** One sentence: why it stopped before its end; null when it did not. */
  readonly problem: string | null
}

export interface HorizonRow {
  readonly epoch: number
  readonly class: RetentionClass
  readonly revision: bigint
  readonly atMs: number
}

/** Bytes of the database file, and of them in use. */
export interface StoreUsage {
  /** False where space that is freed still counts as used: no size can be reached by removing. */
  readonly tellsFreed?: boolean
  readonly databaseBytes: number
  readonly usedBytes: number
}

export interface RetentionWriter {
  /** Removes what lies before the cutoffs, in short steps. */
  retain(cluster: ClusterRef, options: RetainOptions): Promise<Retained>
  /** Deletes values that no change needs any more; returns their bytes. For all clusters. */
  sweepValues(options: Pick<RetainOptions, 'pause' | 'signal'>): Promise<{ bytes: number; isComplete: boolean }>
  usage(): Promise<StoreUsage>
  /** Every cluster, with the policy that was set in Settings. Both other fields are null without one. */
  screenPolicies(): Promise<{ cluster: ClusterRef; policy: unknown; setMs: number | null }[]>
  /** atMs of the oldest change of each class behind its horizon; null when there is none. */
  oldestOfClasses(cluster: ClusterRef): Promise<Readonly<Record<RetentionClass, number | null>>>
  /** What is in force and what was done last: a JSON document that `lib/query` checks. */
  writeRetentionState(cluster: ClusterRef, state: unknown, atMs: number): Promise<void>
}

/** Changes of one key that were removed, between two that are kept. */
export interface RemovedStretch {
  readonly epoch: number
  /** The kept change behind them. */
  readonly beforeRevision: bigint
  readonly firstRevision: bigint
  readonly lastRevision: bigint
  readonly changes: number
}

export interface RetentionReader {
  horizons(cluster: ClusterRef): Promise<HorizonRow[]>
  /** Stretches of the key, newest first. */
  removedOf(cluster: ClusterRef, key: Uint8Array, limit: number): Promise<RemovedStretch[]>
  /** Present cost of each class, and what cutoffs would free, counted over the whole record in short steps. */
  retentionCost(
    cluster: ClusterRef,
    cutoffs: Cutoffs,
    signal?: AbortSignal,
  ): Promise<Readonly<Record<RetentionClass, ClassCost>>>
  /** What a change of each resource in the range takes on average; from a sample. */
  storedSizes(cluster: ClusterRef, range: { fromMs: number; toMs: number }): Promise<ResourceSize[]>
  usage(): Promise<StoreUsage>
  /** As set on the screen, unchecked. */
  screenPolicy(cluster: ClusterRef): Promise<{ policy: unknown; setMs: number } | null>
  /** As the collector wrote it, unchecked. */
  retentionState(cluster: ClusterRef): Promise<unknown>
}

export interface ResourceSize {
  /** Empty: keys that are of none. */
  readonly resource: string
  readonly bytesEach: number
}

export interface ClassCost {
  readonly changes: number
  /** From the sizes of a sample, indexes included. */
  readonly bytes: number
  readonly oldestMs: number | null
  /** What the cutoffs would remove. */
  readonly freed: { readonly changes: number; readonly bytes: number }
}

/** What people set on the screen: written by the web process. */
export interface RetentionOperator {
  setRetentionPolicy(cluster: ClusterRef, policy: RetentionPolicy, nowMs: number): Promise<void>
}

export const classes: readonly RetentionClass[] = ['heartbeats', 'events', 'status', 'configuration']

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
 * Whether a policy in the configuration file has replaced the one from Settings. The replaced policy must not come back
 * when the cluster is renamed, retired or recorded by another instance. `snapshot` is the collector's last document.
 */
export function isReplacedByFile(setMs: number | null, snapshot: unknown): boolean {
  const { hasFileRetention, since } = Object(snapshot) as { hasFileRetention?: unknown; since?: unknown }
  return hasFileRetention === true && setMs !== null && setMs <= Date.parse(String(since))
}
