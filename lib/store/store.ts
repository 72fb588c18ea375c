import type { CollectorState, StreamTopic } from '../contract'
import type { LeaderTransition } from '../contract/clusters/leaderTransition'
import type { ChangeMark } from '../contract/history/kindIds'
import type { RecordingScope } from '../core/cluster/recordingScope'
import type { TimeSpan } from '../core/time/timeSpan'
import type { CommitTopic } from './commits'
import type { AlertReader } from './interfaces/alerts'
import type { ApiResourceReader, ApiResourceWriter } from './interfaces/apiResources'
import type { AuditReader } from './interfaces/audit'
import type { AuthHistoryReader, AuthHistoryWriter } from './interfaces/authHistory'
import type { ChangeInput, EpochCause, ResyncEnd } from './interfaces/change'
import type { ClusterLifecycleWriter } from './interfaces/clusterLifecycle'
import type { ClusterRef, Ownership } from './interfaces/identity'
import type { IncidentReader } from './interfaces/incidents'
import type { LogReader } from './interfaces/logs'
import type { MemberStateInput, MetricImporter } from './interfaces/metricImport'
import type { NotifyReader } from './interfaces/notify'
import type { OperatorLogReader } from './interfaces/operatorLog'
import type { ProblemReader } from './interfaces/problems'
import type { DefaultsInUse } from './interfaces/purge'
import type { RedactionReader } from './interfaces/redaction'
import type { Repair, RepairWriter } from './interfaces/repair'
import type { ResourceCursorWriter } from './interfaces/resourceCursors'
import type { RetentionReader, RetentionWriter } from './interfaces/retention'
import type {
  ChangeCount,
  ChangeFilter,
  ChangePosition,
  ChangeRow,
  ClusterRow,
  CommitMark,
  CountQuery,
  CountSteps,
  DifferenceRow,
  FoundKey,
  KeyAtRow,
  KeyPage,
  KeyVersion,
  LastChange,
  RevisionAt,
  SeriesPoints,
  UnobservedRow,
  ValueRow,
} from './interfaces/rows'
import type { EncodedScrape, SampleInput, SampleReader, SeriesIds } from './interfaces/samples'
import type { SealReader } from './interfaces/seals'
import type { WorkloadReader, WorkloadWriter } from './interfaces/workloads'

export type * from './interfaces/change'
export type { ClusterRef, Ownership } from './interfaces/identity'
export type { MemberStateInput } from './interfaces/metricImport'
export type { RevisionRange } from './interfaces/repair'
export type { ResourceCursor } from './interfaces/resourceCursors'
export type * from './interfaces/rows'
export type { SampleInput } from './interfaces/samples'

/**
 * The history interface: what the collector writes and what queries read. README.md in this directory describes the
 * file format. Methods may be called concurrently, and int64 values are bigint. Each write is one transaction, except
 * for long jobs such as retention and maintenance, which commit in batches.
 *
 * Both SQLite and PostgreSQL maintain these invariants:
 * - Each change is stored once, keyed by (cluster, epoch, revision, ordinal). A key changes at most once per revision.
 *   The ordinal is the change's position within its revision, because one etcd transaction can change several keys.
 * - `append` commits all changes of a revision together with the cursor, which marks how far recording has got.
 * - Only retention (retention.ts), a purge (purge.ts) and a repair (repair.ts) modify changes. The hash chain records each.
 * - Within an epoch, `atMs` never decreases as the revision increases, so a lookup by time is a binary search.
 */

/** The recording position of an epoch. Every revision up to `revision` is stored or covered by a gap. */
export interface Cursor {
  readonly epoch: number
  readonly revision: bigint
  /** The cluster ID that etcd reported for this epoch, in hex. Null before the first connection. */
  readonly etcdClusterId: string | null
  /** The time of the newest stored change, which is the lower bound for the next one. Null if the epoch is empty. */
  readonly lastAtMs: number | null
  /** Absent if the epoch records the whole cluster. */
  readonly scope?: RecordingScope
  /** The earlier epoch of the same cluster, after a change of scope or a return from another cluster. */
  readonly continues?: number
  /** The continued epoch has the history up to this revision. */
  readonly resumesAfter?: bigint
}

export interface AppendBatch {
  readonly cluster: ClusterRef
  readonly epoch: number
  readonly ownership: Ownership
  /** Complete revisions above the cursor, sorted by (revision, ordinal). */
  readonly changes: readonly ChangeInput[]
  /**
   * The cursor that the caller expects. If the stored cursor is lower, as after a failover that lost commits, the batch
   * is rejected with UNREACHABLE and the missing revisions must be read again.
   */
  readonly after?: bigint
  /**
   * The cursor after this batch, usually the last change's revision. It is higher if a trusted progress notification of
   * the watch showed that no further changes happened up to that revision.
   */
  readonly through: bigint
}

export interface AppendResult {
  readonly appended: number
  readonly cursor: bigint
}

export interface LeaderChangeInput {
  readonly atMs: number
  /** Set if the change was not observed. It then happened between this time and `atMs`. */
  readonly earliestMs?: number
  readonly term: bigint
  readonly fromMemberId: string | null
  readonly fromName: string | null
  readonly toMemberId: string
  readonly toName: string
  readonly leaderlessMs: number
  readonly planned: boolean
  /** How the leadership passed on. Absent in leader changes that older releases stored. */
  readonly transition?: LeaderTransition
  readonly elections: number
  readonly revision: bigint | null
}

/**
 * The current status of a cluster (state, leader, members, alarms and lag) as one JSON document. Methods and tables
 * call it `snapshot`, but it is unrelated to etcd's snapshots. `lib/collector` normally replaces it every 1 to 2 s, and
 * less often when it is overloaded or records many clusters (ADR 0045). `lib/query` validates it with the schema in
 * `lib/contract/clusters/snapshot.ts`.
 */
export interface StatusDocumentInput {
  readonly state: CollectorState
  readonly document: unknown
  readonly atMs: number
  /** Set it to false if only numbers changed, so that readers are not notified. */
  readonly shouldNotify?: boolean
}

export interface StoreWriter
  extends MetricImporter,
    ResourceCursorWriter,
    RepairWriter,
    ApiResourceWriter,
    AuthHistoryWriter,
    ClusterLifecycleWriter,
    RetentionWriter,
    WorkloadWriter {
  /** Finds or creates the cluster, whose first epoch is 1. Rejects with NOT_FOUND for a renamed cluster's old name. */
  ensureCluster(name: string, source: 'etcd' | 'apiserver', demo: boolean): Promise<ClusterRef>
  /**
   * Takes or renews the cluster's lease, a database row that lets only one collector write the cluster's history.
   * Returns null while another owner's lease is valid. If `isGone` reports that the other owner was a process on this
   * machine and has exited, the lease is taken without waiting for it to expire.
   */
  acquire(
    cluster: ClusterRef,
    owner: string,
    ttlMs: number,
    nowMs: number,
    isGone?: (owner: string) => boolean,
  ): Promise<Ownership | null>
  /** Extends the lease without waiting for history writes. Returns false if another collector has taken over. */
  renew(cluster: ClusterRef, ownership: Ownership, ttlMs: number, nowMs: number): Promise<boolean>
  release(cluster: ClusterRef, ownership: Ownership): Promise<void>
  /**
   * Notes the fingerprint key that is in use, by a short hash. Returns the hash of the database's first key, and whether
   * another key was noted last.
   */
  noteFingerprintKey(check: number): Promise<{ first: number; isNew: boolean }>
  /** Keeps the next key from being taken for the first one, if something was recorded before a key was noted. */
  noteLostFingerprintKey(): Promise<void>
  /** Notes the ID of the key under which the collector seals, so that a purge can use the same one. */
  noteSealKey(id: number): Promise<void>
  /**
   * Notes which default redactions the changes from now on pass, so that reads and purges know which they can skip.
   * Returns true once if the history so far can have credentials that are now recognized.
   */
  noteDefaults(cluster: ClusterRef, inUse: DefaultsInUse): Promise<boolean>
  /** Encrypts the seals that need one of the other keys with the first one, and returns their number. */
  renewSeals(cluster: ClusterRef, secretKeys: readonly Uint8Array[]): Promise<number>
  /**
   * Marks this collector as running for the next `ttlMs`. Returns the number of running collectors with the same
   * `listId`, which identifies their list of clusters. Always 1 on SQLite.
   */
  heartbeatCollector(owner: string, ttlMs: number, nowMs: number, listId?: string): Promise<number>

  cursor(cluster: ClusterRef): Promise<Cursor>
  /** The cursors of all epochs, oldest first. */
  cursors(cluster: ClusterRef): Promise<Cursor[]>
  /** Lets the current epoch, which must be empty, continue an earlier one. Returns its cursor. */
  continueEpoch(cluster: ClusterRef, ownership: Ownership, earlier: Pick<Cursor, 'epoch' | 'revision'>): Promise<Cursor>
  /** Sets `firstReadThrough` of the current epoch, unless it is set. */
  beginFirstRead(cluster: ClusterRef, ownership: Ownership, through: bigint): Promise<void>
  /** Sets the etcd cluster ID of the current epoch, unless it already has one. */
  setEpochClusterId(cluster: ClusterRef, ownership: Ownership, etcdClusterId: string): Promise<void>
  /** Starts the next epoch after etcd was restored or replaced. Returns its cursor, which is at revision 0. */
  openEpoch(
    cluster: ClusterRef,
    ownership: Ownership,
    epoch: EpochCause & { etcdClusterId: string | null; atMs: number },
  ): Promise<Cursor>

  /** Sets which keys are recorded. An epoch has one scope, so a new epoch starts unless the current one is empty. */
  changeScope(
    cluster: ClusterRef,
    ownership: Ownership,
    change: { scope: RecordingScope | null; reason: string; atMs: number },
  ): Promise<Cursor>

  /** Appends complete revisions and advances the cursor. Rejects with INTERNAL if the batch violates an invariant. */
  append(batch: AppendBatch): Promise<AppendResult>

  /**
   * Stores one page of a resync, which reads all keys again at one revision. The cursor does not move.
   * - A key that exists is stored at its own mod_revision.
   * - A key that has vanished is stored as a delete at the revision of the read.
   * - Changes that are already stored are skipped, so an interrupted resync can run again.
   *
   * Set the `atMs` of each change in `batch.changes` to the timestamp found in the object, or to 0 if it has none.
   * These times are provisional: `finishResync` corrects them.
   */
  appendResync(batch: Omit<AppendBatch, 'through'>): Promise<{ appended: number }>
  /**
   * Ends a resync. Fills in and adjusts the times of its changes, so that they never decrease as the revision
   * increases. One transaction then stores those times, records the gap and moves the cursor to `through`.
   */
  finishResync(cluster: ClusterRef, epoch: number, ownership: Ownership, end: ResyncEnd): Promise<void>

  /**
   * The live (not deleted) keys of each span, in key order. A resync compares them with the keys that it reads from
   * the cluster. Small spans share one round trip.
   */
  liveKeys(cluster: ClusterRef, epoch: number, spans: readonly KeySpan[]): Promise<LiveKey[][]>
  /** For each key, the nearest other stored keys that have the prefix. Deleted keys count too. */
  keysAround(cluster: ClusterRef, wanted: readonly { key: Uint8Array; prefix: Uint8Array }[]): Promise<Uint8Array[][]>
  /**
   * The most recently changed keys as of revision `through`, newest first. Scans the last 500 changes up to and
   * including that revision, and keeps the newest change of each key. Returns up to `count` live keys and up to `count`
   * deleted keys. It stops at a gap whose keys have not been read, because that can hide a key's newest change.
   */
  lastChanged(cluster: ClusterRef, epoch: number, through: bigint, count: number): Promise<LastChange[]>
  /**
   * The newest stored version of each key. The collector compares an incoming change with it to describe what changed.
   * Omits unknown and deleted keys. With `through`, it ignores later revisions.
   */
  newest(cluster: ClusterRef, epoch: number, keys: readonly Uint8Array[], through?: bigint): Promise<KeyVersion[]>

  /**
   * Records a poll by extending each member's state interval. A new interval starts if the state, term or name has
   * changed, or if the previous poll was more than `pausedAfterMs` ago.
   */
  observeMembers(
    cluster: ClusterRef,
    members: readonly MemberStateInput[],
    atMs: number,
    pausedAfterMs: number,
  ): Promise<void>
  /** Stored once per cluster, term and new leader. Duplicates are ignored. It replaces that leader's change at `replacedMs`. */
  recordLeaderChange(cluster: ClusterRef, change: LeaderChangeInput, replacedMs?: number): Promise<void>
  /** The last recorded leader, from which a restarted collector continues. */
  newestLeader(cluster: ClusterRef): Promise<{ term: bigint; memberId: string; lastSeenMs: number } | null>
  /** Set `shouldNotify` to false if the samples equal the previous ones, so that readers are not notified. */
  writeSamples(
    cluster: ClusterRef,
    atMs: number,
    samples: readonly SampleInput[] | EncodedScrape,
    shouldNotify?: boolean,
  ): Promise<SeriesIds>
  /** What `acceptRole` stored. It takes an ID, because on Citus the row is not among the cluster's tables. */
  roleAcceptedMs(clusterId: number): Promise<number | null>
  /** The stored alert rules, not validated. The collector reads them to find additional metrics to collect. */
  ruleDocuments(): Promise<unknown[]>
  /** The status document that `writeStatusDocument` last stored, not validated. Null if none was written. */
  snapshotDocument(cluster: ClusterRef): Promise<unknown>
  writeStatusDocument(cluster: ClusterRef, snapshot: StatusDocumentInput): Promise<void>
  /** Rolls up raw samples and deletes expired ones. It is cheap enough to call every minute. */
  maintainSamples(nowMs: number): Promise<{ rolledUp: number; dropped: number }>
  close(): Promise<void>
}

/** What a feed needs to know to rule out a change without reading it. */
export type ChangeKind = Pick<ChangeRow, 'resource' | 'namespace' | 'significance'> & {
  readonly marks: readonly ChangeMark[]
}

export interface StoreReader
  extends AlertReader,
    ApiResourceReader,
    AuditReader,
    AuthHistoryReader,
    IncidentReader,
    ProblemReader,
    LogReader,
    NotifyReader,
    OperatorLogReader,
    RedactionReader,
    SealReader,
    RetentionReader,
    SampleReader,
    WorkloadReader {
  readonly engine: 'sqlite' | 'postgresql'
  sizeBytes(): Promise<number>
  /**
   * Returns why the database cannot be written, such as a full disk, or null if it can. Performs a small test write.
   * With `alsoCheck` set to 'locks', it also reports a lock with which another transaction blocks writes. That check
   * waits up to 5 seconds for the lock, so request handlers must not use it.
   */
  writeError(alsoCheck?: 'locks'): Promise<string | null>
  clusters(): Promise<ClusterRow[]>
  cluster(name: string): Promise<ClusterRow | null>

  /**
   * The newest revision at or before `atMs`. Null if the epoch starts later. Pruned revisions have the time of the kept
   * one before them. With `of`, they have the times of the workloads' transitions.
   */
  revisionAt(cluster: ClusterRef, epoch: number, atMs: number, of?: 'workloads'): Promise<bigint | null>
  /** The time of the newest change at or below the revision. */
  timeOf(cluster: ClusterRef, epoch: number, revision: bigint): Promise<number | null>
  /** The unobserved revisions that can have been written within a span, oldest first, up to `limit` of each epoch. */
  unobserved(cluster: ClusterRef, span: TimeSpan, limit: number): Promise<UnobservedRow[]>

  /**
   * With `withoutSummaries`, every summary is null. They are most of the cost of changes that lie far apart. A filter
   * by `text` needs them.
   */
  changes(
    cluster: ClusterRef,
    filter: ChangeFilter,
    page: { order: 'asc' | 'desc'; limit: number; after: ChangePosition | null; withoutSummaries?: boolean },
  ): Promise<ChangeRow[]>
  /** The distinct kinds of the changes that were committed between two marks. Null if they are too many to scan. */
  changeKinds(cluster: ClusterRef, committed: { after: CommitMark; through: CommitMark }): Promise<ChangeKind[] | null>
  /** Counts the matching changes per time step. The filter cannot have `text` or `edited`. */
  countChanges(cluster: ClusterRef, filter: ChangeFilter, steps: CountSteps): Promise<ChangeCount[]>
  /** The keys in [from, to) that exist at the revision, in key order, starting after `afterKey`. */
  keysAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    range: { from: Uint8Array; to: Uint8Array },
    page: KeyPage,
  ): Promise<KeyAtRow[]>
  /** Lists one level of the key tree under `prefix`, like a directory listing with `delimiter` as the separator. */
  treeAt(
    cluster: ClusterRef,
    epoch: number,
    revision: bigint,
    prefix: Uint8Array,
    delimiter: number,
    page: KeyPage,
  ): Promise<({ prefix: Uint8Array; count: number; valueBytes: number } | KeyAtRow)[]>
  /**
   * The key's newest change at or below the revision with its value, or null if there is none. Rejects with NOT_COVERED
   * if retention has pruned that state. With `orLastKept`, it returns the last kept version instead if only routine
   * writes were removed since. Concurrent calls share round trips.
   */
  valueAt(
    cluster: ClusterRef,
    epoch: number,
    key: Uint8Array,
    revision: bigint,
    options?: { orLastKept?: boolean; withoutSummary?: boolean },
  ): Promise<ValueRow | null>
  /** The newest commit of changes. */
  commitMark(cluster: ClusterRef): Promise<CommitMark>
  /** The newest hash of the cluster's chain, in hex and not verified. Null if nothing is recorded. */
  chainHead(cluster: ClusterRef): Promise<string | null>
  /** The value of a change that `differences` returned. Null for a delete and for a fully redacted value. */
  valueWritten(cluster: ClusterRef, change: ChangeRow): Promise<Uint8Array | null>
  /**
   * The keys in [from, to) whose existence or content differs between two revisions, in key order. A key that changed
   * and then changed back is left out. If retention has pruned a key's state at either revision, its row is marked
   * `unknown`. A key that changed within one of the `uncertain` ranges is always returned, and marked `isUncertain`.
   *
   * Pass the returned `nextKey` as `fromKey` to read the next page. Any page can have fewer than `limit` rows, so
   * continue until `nextKey` is null.
   *
   * With `withoutTexts`, the rows have no summaries and holders, which saves reading the values to redact them.
   */
  differences(
    cluster: ClusterRef,
    between: {
      from: RevisionAt
      to: RevisionAt
      uncertain?: readonly Pick<UnobservedRow, 'epoch' | 'fromRevision' | 'toRevision'>[]
    },
    range: { from: Uint8Array; to: Uint8Array },
    page: { limit: number; fromKey: Uint8Array | null; withoutTexts?: boolean },
  ): Promise<{ rows: DifferenceRow[]; nextKey: Uint8Array | null }>
  history(
    cluster: ClusterRef,
    key: Uint8Array,
    page: { limit: number; after: ChangePosition | null },
  ): Promise<ChangeRow[]>

  /**
   * Changes or bytes per time step, grouped by `by`, such as by namespace. Each of the `top` largest groups gets a
   * series. The other groups are summed in one series whose label is null. `labels` is the total number of groups.
   * `isPruned` marks a key that has lost changes to retention.
   */
  activity(
    cluster: ClusterRef,
    query: CountQuery & { metric: 'changes' | 'bytes'; stepMs: number; top: number },
  ): Promise<{ series: { label: string | null; points: [number, number][]; isPruned?: true }[]; labels: number }>
  /**
   * Groups the changes in the time range by `by`, and returns the groups with the most written bytes. `label` is the
   * group's name. `meaningless` counts the group's changes whose significance is `heartbeat` or `none`.
   */
  topWriters(
    cluster: ClusterRef,
    query: CountQuery & { limit: number },
  ): Promise<{ label: string; changes: number; bytes: number; meaningless: number }[]>

  /**
   * Finds keys that match all terms. A key matches a term if it contains its folded text or its exact bytes, or belongs
   * to one of its resources. Live keys are preferred, and then shorter ones.
   * If many keys match, only some are returned.
   */
  findKeys(
    cluster: ClusterRef,
    terms: readonly { text: string; bytes?: Uint8Array | null; resources: readonly string[] }[],
    options: { namespaces?: readonly string[] },
  ): Promise<FoundKey[]>

  /**
   * Up to `limit` keys of each resource. Only keys with an object name are returned, and deleted keys are included.
   *
   * `liveAt` restricts the result in three ways:
   * - A key must exist at that revision.
   * - A key must have no namespace. The option is for finding the keys of applications and of cluster-scoped objects,
   *   and a key with a namespace is neither.
   * - Only the newest 20,000 keys of each resource are checked. There can be far more, because applications create a
   *   key each time they acquire a lock.
   */
  namedKeys(
    cluster: ClusterRef,
    resources: readonly string[],
    options: { limit: number; liveAt?: RevisionAt },
  ): Promise<{ key: Uint8Array; resource: string | null }[]>

  /**
   * The number and size of live keys at two revisions, for each resource or namespace that has keys at either.
   * `isPruned` is set if retention removed the version that one of its keys had at either.
   */
  growth(
    cluster: ClusterRef,
    between: { by: 'resource' | 'namespace'; epoch: number; from: bigint; to: bigint },
  ): Promise<{ label: string; keys: number; bytes: number; keysBefore: number; bytesBefore: number; isPruned?: true }[]>

  metricNames(cluster: ClusterRef): Promise<{ metric: string; kind: 'gauge' | 'counter' | 'histogram' }[]>
  /** One value per bucket and series, aggregated from the raw samples or rollups that suit the step. */
  series(
    cluster: ClusterRef,
    query: {
      metric: string
      /** Only series that have all of these labels. */
      labels?: Readonly<Record<string, string>>
      /** Only series in which each of these labels has one of the listed values. */
      matches?: readonly { readonly name: string; readonly values: readonly string[] }[]
      /** Sums each member's series into one. A counter is 0 where the member was scraped but no series matches. */
      byMember?: boolean
      fromMs: number
      toMs: number
      stepMs: number
      /** Gauges: avg, min, max, last, sum. Counters: rate (per second), sum. Histograms: p50, p90, p99, rate, avg. */
      agg: 'avg' | 'min' | 'max' | 'last' | 'sum' | 'rate' | 'p50' | 'p90' | 'p99'
    },
  ): Promise<SeriesPoints[]>
  memberStates(cluster: ClusterRef, fromMs: number, toMs: number): Promise<(MemberStateInput & TimeSpan)[]>
  /** `orUnobserved` adds the changes that were seen after the range, but can have happened in it. */
  leaderChanges(
    cluster: ClusterRef,
    fromMs: number,
    toMs: number,
    options?: { readonly orUnobserved: boolean },
  ): Promise<LeaderChangeInput[]>

  /**
   * Verifies a cluster's history:
   * - Every link of the hash chain must match the previous link and the stored changes.
   * - Each key's versions must be consecutive outside gaps.
   * - No change may be above the cursor, except those of an unfinished resync.
   * - The blocks and the marks of deleted keys must agree with the changes, and authors with the stored requests.
   *
   * `knownHead` is an earlier result of `chainHead`, in hex. If the chain still contains that hash, the history up to
   * that link was not truncated or rewritten.
   */
  verify(
    cluster: ClusterRef,
    signal?: AbortSignal,
    knownHead?: string,
    onProgress?: (share: number) => Promise<void>,
  ): Promise<{
    checkedChanges: number
    checkedValues: number
    checkedAuthors: number
    /** Authors whose name or request has expired. */
    uncheckedAuthors: number
    /** `toRevision` differs from `revision` if only a range is known. `key` is set if the exact change is known. */
    firstBad: { epoch: number; revision: bigint; toRevision: bigint; key: Uint8Array | null; reason: string } | null
    /** Null if nothing was purged. */
    purged: { changes: number; lastMs: number } | null
    repairs: readonly Repair[]
    /**
     * `head` is the newest link's hash in hex. `holdsKnownHead` is null when none was given. `mayBePruned` is set if
     * that head is missing, and an earlier release has replaced links without keeping their digests.
     */
    chain: { links: number; head: string; holdsKnownHead: boolean | null; mayBePruned?: boolean }
  }>

  /**
   * Calls `listener` with the changed topics after a commit of this instance. The server's poll also announces the
   * commits of other processes. Returns a function that stops the calls.
   */
  onCommit(listener: (topics: readonly StreamTopic[]) => void): () => void
  /**
   * The change counter (`seq`) of each cluster and topic, which rises when a commit changes the topic's data. All
   * counters take their values from one sequence. A reader therefore only has to remember the highest `seq` that it has
   * seen: any counter above that has changed since.
   */
  changeCounters(): Promise<{ cluster: string; topic: StreamTopic; seq: number; cursor: string }[]>
  /** A number for each topic, which changes with every commit to it. The server polls them. */
  topicCounters(): Promise<{ topic: CommitTopic; seq: number }[]>
  close(): Promise<void>
}

/** The reader without `engine` and `onCommit`, which leaves only methods that return promises. */
export type AsyncReader = Omit<StoreReader, 'engine' | 'onCommit'>

/** The keys in [fromKey, toKey). An empty `toKey` means no upper bound. */
export interface KeySpan {
  readonly fromKey: Uint8Array
  readonly toKey: Uint8Array
}

export interface LiveKey {
  readonly key: Uint8Array
  readonly modRevision: bigint
  readonly createRevision: bigint
  readonly version: bigint
}
