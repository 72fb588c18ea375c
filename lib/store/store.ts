import type { CollectorState, StreamTopic } from '../contract'
import type { LeaderTransition } from '../contract/leaderTransition'
import type { RecordingScope } from '../core/recordingScope'
import type { AlertReader } from './alerts'
import type { ApiResourceReader, ApiResourceWriter } from './apiResources'
import type { AuditReader } from './audit'
import type { ChangeInput, GapInput } from './change'
import type { ClusterLifecycleWriter } from './clusterLifecycle'
import type { ClusterRef, Ownership } from './identity'
import type { MemberStateInput, MetricImporter } from './metricImport'
import type { NotifyReader } from './notify'
import type { OperatorLogReader } from './operatorLog'
import type { RedactionReader } from './redaction'
import type { ResourceCursorWriter } from './resourceCursors'
import type { RetentionReader, RetentionWriter } from './retention'
import type {
  ActivityBy,
  ChangeFilter,
  ChangePosition,
  ChangeRow,
  ClusterRow,
  DifferenceRow,
  FoundKey,
  KeyAtRow,
  KeyPage,
  KeyVersion,
  LastChange,
  RevisionAt,
  SeriesPoints,
  ValueRow,
} from './rows'
import type { SampleInput, SampleReader } from './samples'
import type { WorkloadReader, WorkloadWriter } from './workloadStore'

export type * from './change'
export type { ClusterRef, Ownership } from './identity'
export type { MemberStateInput } from './metricImport'
export type * from './rows'
export type { SampleInput } from './samples'

/**
 * The record's interface: what the collector writes and what queries read. It lies in SQLite or in PostgreSQL; callers
 * never see in which. Every method may be called while others run; every write is one
 * transaction. int64 values are bigint.
 *
 * Invariants that every engine keeps:
 * - exactly once: primary key (cluster, epoch, revision, ordinal), and a key changes at most once per revision;
 * - changes and cursor move in one transaction, whole revisions only;
 * - append-only: nothing here updates or deletes a change, except retention (retention.ts) and purge (purge.ts),
 *   which both record it in the hash chain;
 * - within an epoch, `atMs` never decreases as the revision grows, so a time is found by bisection over revisions.
 */

/** Where the record of an epoch stands: everything up to `revision` is stored or inside a gap. */
export interface Cursor {
  readonly epoch: number
  readonly revision: bigint
  /** Hex cluster id that etcd reported for this epoch; null before the first contact. */
  readonly etcdClusterId: string | null
  /** atMs of the newest stored change, the floor for the next one; null when the epoch is empty. */
  readonly lastAtMs: number | null
  /** Absent if the epoch records the whole cluster. */
  readonly scope?: RecordingScope
  /** After a change of scope: the previous epoch has the history up to this revision. */
  readonly resumesAfter?: bigint
}

export interface AppendBatch {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
  /** Ascending by (revision, ordinal); whole revisions only; all above the cursor. */
  readonly changes: readonly ChangeInput[]
  /**
   * Where the record ended for whoever appends. Refused as UNREACHABLE where the database ends earlier, as a standby does
   * that took over without the newest transactions: what lies between has to be read again.
   */
  readonly after?: bigint
  /** The cursor after this batch: the last change's revision, or a genuine progress revision. */
  readonly through: bigint
}

export interface AppendResult {
  readonly appended: number
  readonly cursor: bigint
}

export interface LeaderChangeInput {
  readonly atMs: number
  readonly term: bigint
  readonly fromMemberId: string | null
  readonly fromName: string | null
  readonly toMemberId: string
  readonly toName: string
  readonly leaderlessMs: number
  readonly planned: boolean
  /** Absent in changes stored by earlier versions. */
  readonly transition?: LeaderTransition
  readonly elections: number
  readonly revision: bigint | null
}

/**
 * What the collector knows *now* of a cluster: state, leader, members, alarms, lag. One JSON document, replaced each
 * second; `lib/collector` makes it and `lib/query` checks it with the schema in `lib/contract/snapshot`.
 */
export interface SnapshotInput {
  readonly state: CollectorState
  readonly document: unknown
  readonly atMs: number
  /** False: only numbers moved, which no reader needs to hear of at once. */
  readonly isNews?: boolean
}

export interface RecordWriter
  extends MetricImporter,
    ResourceCursorWriter,
    ApiResourceWriter,
    ClusterLifecycleWriter,
    RetentionWriter,
    WorkloadWriter {
  /** Finds or creates the cluster, whose first epoch is 1. Rejects with NOT_FOUND for the old name of a renamed cluster. */
  ensureCluster(name: string, source: 'etcd' | 'apiserver', demo: boolean): Promise<ClusterRef>
  /**
   * Takes or renews the cluster's lease; null while another owner's lease is alive. `isGone` may say that an owner is
   * certainly dead (its process on this machine has ended), so that its lease need not run out first.
   */
  acquire(
    cluster: ClusterRef,
    owner: string,
    ttlMs: number,
    nowMs: number,
    isGone?: (owner: string) => boolean,
  ): Promise<Ownership | null>
  /** Extends the lease without waiting for the cluster's history. False if another collector has taken over. */
  renew(cluster: ClusterRef, ownership: Ownership, ttlMs: number, nowMs: number): Promise<boolean>
  release(cluster: ClusterRef, ownership: Ownership): Promise<void>
  /**
   * Whether secrets are fingerprinted as in the rest of the record, whose first key counts; `check` is made of the key.
   * Always, where the key lies beside the record.
   */
  isKeyOfRecord(check: number): Promise<boolean>
  /** Registers this collector for `ttlMs`, and counts the collectors with the same list of clusters. Always 1 on SQLite. */
  presentCollectors(owner: string, ttlMs: number, nowMs: number, listId?: string): Promise<number>

  cursor(cluster: ClusterRef): Promise<Cursor>
  /** Names the etcd cluster of the present epoch; only while it is unnamed. */
  nameEpoch(cluster: ClusterRef, ownership: Ownership, etcdClusterId: string): Promise<void>
  /** Starts the next epoch (restore or replacement) with cursor 0 and returns it. */
  openEpoch(
    cluster: ClusterRef,
    ownership: Ownership,
    epoch: { etcdClusterId: string; reason: string; atMs: number },
  ): Promise<Cursor>

  /** An epoch has one scope, so this starts the next epoch unless the present one is still empty. */
  changeScope(
    cluster: ClusterRef,
    ownership: Ownership,
    change: { scope: RecordingScope | null; reason: string; atMs: number },
  ): Promise<Cursor>

  /** Appends whole revisions and moves the cursor. Rejects with INTERNAL when the batch breaks an invariant. */
  append(batch: AppendBatch): Promise<AppendResult>

  /**
   * Stores one page of a re-sync: keys as they are at the pinned revision, each at its own mod_revision, and deletes
   * for keys that vanished, at the pinned revision. Rows that the record already has are left alone, so a re-sync
   * that was cut off can simply run again. The cursor does not move. Their `atMs` is what each object tells of its
   * time, and 0 where it tells none; `finishResync` finds the times that fit together.
   */
  appendResync(batch: Omit<AppendBatch, 'through'>): Promise<{ appended: number }>
  /** Ends a re-sync: finds its times, then declares the gap and moves the cursor to `through` in one transaction. */
  finishResync(
    cluster: ClusterRef,
    epoch: number,
    ownership: Ownership,
    end: { through: bigint; gap: GapInput | null },
  ): Promise<void>

  /** Keys alive at the cursor in [fromKey, toKey) in key order; toKey empty = to the end. For the re-sync's merge. */
  liveKeys(
    cluster: ClusterRef,
    epoch: number,
    fromKey: Uint8Array,
    toKey: Uint8Array,
  ): Promise<{ key: Uint8Array; modRevision: bigint; createRevision: bigint; version: bigint }[]>
  /**
   * The keys that changed last at or below the revision, newest first: up to `count` that it left alive and as many that
   * it deleted. Only the newest 500 changes are looked at.
   */
  lastChanged(cluster: ClusterRef, epoch: number, through: bigint, count: number): Promise<LastChange[]>
  /** The newest stored versions of these keys (missing and deleted ones left out), to describe their next change. */
  newest(cluster: ClusterRef, epoch: number, keys: readonly Uint8Array[]): Promise<KeyVersion[]>

  /** Extends each member's open stretch to `atMs`, or starts a new one when state or term moved or observation paused. */
  observeMembers(
    cluster: ClusterRef,
    members: readonly MemberStateInput[],
    atMs: number,
    pausedAfterMs: number,
  ): Promise<void>
  /** Exactly once per (cluster, term, to); a repeat is ignored. */
  recordLeaderChange(cluster: ClusterRef, change: LeaderChangeInput): Promise<void>
  /** The newest recorded one, so that a restarted collector goes on from it. */
  newestLeader(cluster: ClusterRef): Promise<{ term: bigint; memberId: string; lastSeenMs: number } | null>
  /** `isNews` false: they say what the last ones said, and nobody needs to look because of them. */
  writeSamples(cluster: ClusterRef, atMs: number, samples: readonly SampleInput[], isNews?: boolean): Promise<void>
  /** The document of the last snapshot, not validated. Null if none was written. */
  snapshotDocument(cluster: ClusterRef): Promise<unknown>
  writeSnapshot(cluster: ClusterRef, snapshot: SnapshotInput): Promise<void>
  /** Rolls raw samples up and drops those past their keeping time; returns what it did. Cheap to call each minute. */
  maintainSamples(nowMs: number): Promise<{ rolledUp: number; dropped: number }>
  /** Adds to summaries of earlier versions what makes searches quick; once that is done, nothing. */
  maintainSummaries(): Promise<void>
  close(): Promise<void>
}

// ---------------------------------------------------------------------------------------------------------- reading

export interface RecordReader
  extends AlertReader,
    ApiResourceReader,
    AuditReader,
    NotifyReader,
    OperatorLogReader,
    RedactionReader,
    RetentionReader,
    SampleReader,
    WorkloadReader {
  readonly engine: 'sqlite' | 'postgresql'
  sizeBytes(): Promise<number>
  /** Why nothing can be stored at present (a full disk), as one sentence; null while it can. Costs a small write. */
  writeTrouble(alsoCheck?: 'locks'): Promise<string | null>
  clusters(): Promise<ClusterRow[]>
  cluster(name: string): Promise<ClusterRow | null>

  /** The newest revision with atMs <= `atMs`; null when the epoch starts later. By bisection. */
  revisionAt(cluster: ClusterRef, epoch: number, atMs: number): Promise<bigint | null>
  /** atMs of the newest change at or below the revision. */
  timeOf(cluster: ClusterRef, epoch: number, revision: bigint): Promise<number | null>

  changes(
    cluster: ClusterRef,
    filter: ChangeFilter,
    page: { order: 'asc' | 'desc'; limit: number; after: ChangePosition | null },
  ): Promise<ChangeRow[]>
  /** Keys alive at the revision in [from, to), key order, after `afterKey`. */
  keysAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    range: { from: Uint8Array; to: Uint8Array },
    page: KeyPage,
  ): Promise<KeyAtRow[]>
  /** The same range grouped by the part up to and including the next delimiter; leaves as their own keys. */
  treeAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    prefix: Uint8Array,
    delimiter: number,
    page: KeyPage,
  ): Promise<({ prefix: Uint8Array; count: number; valueBytes: number } | KeyAtRow)[]>
  /**
   * The newest change of the key at or below the revision, its value included; null when there is none. Rejects with
   * NOT_COVERED where retention has removed what it was. Calls side by side share their ways to the database.
   */
  valueAt(cluster: ClusterRef, epoch: number, key: Uint8Array, revision: bigint): Promise<ValueRow | null>
  /** The newest hash of the cluster's chain, in hex and not verified. Null if nothing is recorded. */
  chainHead(cluster: ClusterRef): Promise<string | null>
  /** What a change from `differences` wrote; null for a delete, and where only a fingerprint is kept. */
  valueWritten(cluster: ClusterRef, change: ChangeRow): Promise<Uint8Array | null>
  /**
   * Keys in [from, to) whose existence or content differs between two revisions, key order. Equal content is no
   * difference, whatever happened in between. Bounded: a page may end before its limit is reached. `fromKey` is where
   * it begins, `nextKey` where the next one does; null when the range is done.
   */
  differences(
    cluster: ClusterRef,
    between: { from: RevisionAt; to: RevisionAt },
    range: { from: Uint8Array; to: Uint8Array },
    page: { limit: number; fromKey: Uint8Array | null },
  ): Promise<{ rows: DifferenceRow[]; nextKey: Uint8Array | null }>
  history(
    cluster: ClusterRef,
    key: Uint8Array,
    page: { limit: number; after: ChangePosition | null },
  ): Promise<ChangeRow[]>

  /** Counts (or value bytes) per bucket for the `top` labels by total, the rest under null. */
  activity(
    cluster: ClusterRef,
    query: { metric: 'changes' | 'bytes'; by: ActivityBy; fromMs: number; toMs: number; stepMs: number; top: number },
  ): Promise<{ series: { label: string | null; points: [number, number][] }[]; labels: number }>
  ledger(
    cluster: ClusterRef,
    query: { by: Exclude<ActivityBy, 'op' | 'significance'>; fromMs: number; toMs: number; limit: number },
  ): Promise<{ label: string; changes: number; bytes: number; meaningless: number }[]>

  /**
   * Keys that have all of these words, in lower case, or are of one of the resources that a word stands for: the ones
   * that live, and of these the shortest, before the others. Bounded: not every key of a large cluster that matches.
   */
  findKeys(
    cluster: ClusterRef,
    terms: readonly { text: string; resources: readonly string[] }[],
    options: { namespaces?: readonly string[] },
  ): Promise<FoundKey[]>

  /**
   * Keys of these resources that have a name, up to `limit` of each resource. With `liveAt`, only
   * those that exist then, out of the newest 20,000 of each resource.
   */
  namedKeys(
    cluster: ClusterRef,
    resources: readonly string[],
    options: { limit: number; liveAt?: RevisionAt },
  ): Promise<{ key: Uint8Array; resource: string | null }[]>

  /** Live keys and their bytes at two revisions of an epoch, by label: each label that has any at either. */
  growth(
    cluster: ClusterRef,
    between: { by: 'resource' | 'namespace'; epoch: number; from: bigint; to: bigint },
  ): Promise<{ label: string; keys: number; bytes: number; keysBefore: number; bytesBefore: number }[]>

  metricNames(cluster: ClusterRef): Promise<{ metric: string; kind: 'gauge' | 'counter' | 'histogram' }[]>
  /** One value a bucket and series, aggregated from raw samples or roll-ups, whichever fits the step. */
  series(
    cluster: ClusterRef,
    query: {
      metric: string
      /** Only series that have all of these labels. */
      labels?: Readonly<Record<string, string>>
      /** Each of these labels must have one of its values. */
      matches?: readonly { readonly name: string; readonly values: readonly string[] }[]
      /** One series per member. A counter is 0 wherever the metric was scraped and no series matches. */
      byMember?: boolean
      fromMs: number
      toMs: number
      stepMs: number
      /** Gauges: avg, min, max, last, sum. Counters: rate (per second), sum. Histograms: p50, p90, p99, rate, avg. */
      agg: 'avg' | 'min' | 'max' | 'last' | 'sum' | 'rate' | 'p50' | 'p90' | 'p99'
    },
  ): Promise<SeriesPoints[]>
  memberStates(
    cluster: ClusterRef,
    fromMs: number,
    toMs: number,
  ): Promise<(MemberStateInput & { fromMs: number; toMs: number })[]>
  leaderChanges(cluster: ClusterRef, fromMs: number, toMs: number): Promise<LeaderChangeInput[]>

  /**
   * Checks the record of a cluster as it is when this begins: every link of its hash chain follows from the one
   * before and from the stored changes, versions of each key count without holes outside gaps, nothing stands above
   * the cursor. `signal` stops it early. `knownHead` (hex) is a head that was written down earlier: while it is still
   * in the chain, nothing up to it was taken away.
   */
  verify(
    cluster: ClusterRef,
    signal?: AbortSignal,
    knownHead?: string,
  ): Promise<{
    checkedChanges: number
    checkedValues: number
    /** `toRevision` differs from `revision` when only the stretch is known; `key` when the very change is. */
    firstBad: {
      epoch: number
      revision: bigint
      toRevision: bigint
      key: Uint8Array | null
      reason: string
    } | null
    /** Null if nothing was purged. */
    purged: { changes: number; lastMs: number } | null
    /** `head` is the newest link's hash in hex. `holdsKnownHead` is null when none was given. */
    chain: { links: number; head: string; holdsKnownHead: boolean | null }
  }>

  /**
   * What moved: one row a cluster and topic, with a sequence that grows with every write of that topic. The sequence
   * is one for the whole database (max + 1 at each write), so that its greatest value is a cursor over all topics.
   * `version()` is cheap (no table read) and differs soon after any process has committed since the last call.
   */
  version(): number
  /** Resolves when `version()` is no longer `seen`, after `ms` at the latest, or on abort. Waiting costs next to nothing. */
  nextCommit(seen: number, ms: number, signal: AbortSignal): Promise<void>
  pulses(): Promise<{ cluster: string; topic: StreamTopic; seq: number; cursor: string }[]>
  close(): Promise<void>
}

/** The reader for code that does not follow commits. */
export type AsyncReader = Omit<RecordReader, 'engine' | 'version' | 'nextCommit'>
