import type { ChangeOp, RoutineClass, Significance } from '../../contract'
import type { AuthorFilter } from '../../contract/history/authors'
import type { ChangeMark, EpochKind } from '../../contract/history/kindIds'
import type { RecordingScope } from '../../core/cluster/recordingScope'
import type { AuthorName } from './audit'
import type { ChangeInput, GapInput } from './change'
import type { ClusterRef } from './identity'

/** The result types for reading history. int64 values are bigint, and times are epoch milliseconds. */

export interface KeyVersion {
  readonly key: Uint8Array
  readonly modRevision: bigint
  readonly version: bigint
  readonly value: Uint8Array | null
  readonly fingerprint: Uint8Array | null
  /** 0n without a lease. */
  readonly leaseId: bigint
  readonly isSealed?: true
}

export interface FoundKey {
  readonly key: Uint8Array
  /** Whether the key exists in the current epoch. */
  readonly isLive: boolean
  readonly resource: string | null
  readonly namespace: string | null
  readonly name: string | null
}

/** The newest change of a key at or below a given revision. */
export interface LastChange {
  readonly key: Uint8Array
  readonly revision: bigint
  readonly createRevision: bigint
  readonly version: bigint
  readonly isDelete: boolean
  /** The length of the value in the cluster, regardless of redaction. */
  readonly valueBytes: number
  readonly value: Uint8Array | null
  /** Set if the value is fully or partly redacted. */
  readonly fingerprint: Uint8Array | null
}

export interface EpochRow {
  readonly epoch: number
  readonly etcdClusterId: string | null
  readonly startedMs: number
  readonly reason: string | null
  readonly kind: EpochKind
  readonly fellTo?: bigint
  /** The earlier epoch whose history this one continues. */
  readonly continues?: number
  /** Absent if the epoch records the whole cluster. */
  readonly scope?: RecordingScope
  readonly storedRevision: bigint
  /** The cluster's revision when the recording of this epoch began. Releases before 1.4 did not store it. */
  readonly firstReadThrough?: bigint
  /** Retention has removed the chart counts and workload states before this time. */
  readonly derivedFromMs?: number
  /** Before this time, writes are counted only per ten minutes. */
  readonly fineFromMs?: number
  /** The first revision that is stored or covered by a gap. */
  readonly firstRevision: bigint | null
  readonly firstMs: number | null
  readonly lastMs: number | null
}

export interface GapRow extends GapInput {
  readonly epoch: number
  /** The last time known to precede the gap, and that of the change after it. Null if there is no change on that side. */
  readonly beforeMs: number | null
  readonly afterMs: number | null
}

export interface ClusterRow extends ClusterRef {
  readonly source: 'etcd' | 'apiserver'
  readonly demo: boolean
  /** When the cluster was archived, either by an admin or by its removal from a configuration. */
  readonly archivedMs?: number | null
  /** After a rename, the name that the configuration still uses. */
  readonly renamedFrom?: string | null
  /** See `effectivePolicy`. */
  readonly undecidedClasses?: readonly RoutineClass[]
  /** Why the cluster's Citus worker is unreadable. Epochs and gaps are then unknown. Set only by `clusters()`. */
  readonly storageError?: string
  /** Newest last. Empty only with a `storageError`. */
  readonly epochs: readonly EpochRow[]
  readonly gaps: readonly GapRow[]
  /** These gaps are not in `gaps`, because they can lack only short-lived objects. Absent if there are none. */
  readonly minorGaps?: readonly GapRow[]
  /** The cluster's status document, not validated, and the time when it was written. */
  readonly snapshot: { readonly document: unknown; readonly atMs: number } | null
}

/** A change as stored: {@link ChangeInput} without the value bytes. */
export interface ChangeRow extends Omit<ChangeInput, 'value' | 'marks' | 'seal'> {
  /** Set if the value has placeholders for credentials that an admin can open. */
  readonly isSealed?: true
  /** Set if the filter `edited` has listed the change only because its lines are not indexed. */
  readonly isUnindexed?: true
  readonly marks: readonly ChangeMark[]
  readonly epoch: number
}

/** Consecutive revisions that were written at unknown times within one interval. */
export interface UnobservedRow {
  readonly epoch: number
  readonly fromRevision: bigint
  readonly toRevision: bigint
  readonly fromMs: number
  readonly toMs: number
  /** True if their stored times are those of their receipt, at the end of the interval. Otherwise, they are at its start. */
  readonly isReceipt: boolean
}

/** A point in the order of commits. A revision alone is not one, because a change can be stored below the cursor. */
export interface CommitMark {
  readonly epoch: number
  /** The epoch's cursor, as text so that a mark can be stored as JSON. */
  readonly revision: string
  /** The number of the epoch's newest link with late changes, or 0. */
  readonly lateSeq: number
}

export interface ChangeFilter {
  /** Matches what was committed between two marks. */
  readonly committed?: { readonly after: CommitMark | null; readonly through: CommitMark }
  readonly revisions?: readonly bigint[]
  readonly epoch?: number
  readonly key?: Uint8Array
  /** Bytes that the key must contain. */
  readonly keyPart?: Uint8Array
  /** [from, to) over raw key bytes. */
  readonly keyRange?: { from: Uint8Array; to: Uint8Array }
  /** Leaves out the keys with these prefixes. */
  readonly notUnder?: readonly string[]
  /** Leaves out the creations and deletions of the keys with these prefixes. */
  readonly onlyUpdatesUnder?: readonly string[]
  /** Leaves out the updates of these keys. */
  readonly notUpdatesOf?: readonly Uint8Array[]
  readonly resources?: readonly string[]
  /** Resources to exclude, even if the other conditions match. */
  readonly notResources?: readonly string[]
  /** Also matches Kubernetes object updates that have no field manager, even if `resources` excludes them. */
  readonly orUnnamedWriter?: boolean
  readonly namespaces?: readonly string[]
  readonly name?: string
  readonly managers?: readonly string[]
  /** Matches changes that are attributed to a user whose name, user agent or address contains this text. */
  readonly user?: string
  /** Like `user`, but also matches the field manager. */
  readonly author?: string
  readonly by?: AuthorFilter
  readonly mark?: ChangeMark
  readonly origin?: ChangeInput['origin']
  readonly ops?: readonly ChangeOp[]
  /** Only deletions and the versions without a lease. It has no index, so combine it with `key`. */
  readonly withoutLease?: true
  readonly significances?: readonly Significance[]
  /**
   * Also matches the routine work that would have one of the `significances` as an edit. With a filter by author, its
   * user must be known and pass that filter, or it must have the mark `by-other-account`.
   */
  readonly routine?: 'all' | AuthorFilter | undefined
  /** Case-insensitive substring of key or summary. */
  readonly text?: string
  /**
   * Leaves out most changes that lack one of the terms. The caller must check the others, because the index has the
   * stored text without newer redactions. With `withUnindexed`, the changes whose lines it lacks are listed too.
   */
  readonly edited?: { readonly terms: readonly SearchTerm[]; readonly withUnindexed: boolean }
  readonly fromMs?: number
  readonly toMs?: number
  /** Also matches the changes that were not observed, and can have been written between `fromMs` and `toMs`. It adds `writtenBetween` to the rows. */
  readonly orUnobserved?: boolean
  /** Leaves out what the first read of an epoch found again, although the epoch that it continues has that write. */
  readonly withoutRepeats?: boolean
  readonly fromRevision?: bigint
  readonly toRevision?: bigint
}

export interface SearchTerm {
  /** Texts without white space, of which the key, the resource, the summary or an edited line must contain one. */
  readonly anyOf: readonly string[]
  /** The term is also met if the author contains this text. */
  readonly orAuthor?: string
}

export interface ChangePosition {
  readonly epoch: number
  readonly revision: bigint
  readonly ordinal: number
}

export interface KeyAtRow {
  readonly key: Uint8Array
  readonly modRevision: bigint
  readonly createRevision: bigint
  readonly version: bigint
  readonly leaseId: bigint
  readonly valueBytes: number
  /** Set if retention pruned the key's state at this revision. The row then describes an earlier change. */
  readonly unknown?: true
}

export interface KeyPage {
  readonly limit: number
  readonly afterKey: Uint8Array | null
  /** Limits the page to keys in these namespaces. If absent, keys without a namespace are included too. */
  readonly namespaces?: readonly string[]
  /** Also lists the `unknown` keys that have no earlier version left. Their numbers are 0, or those of a deletion. */
  readonly withUnknown?: boolean
}

export interface ValueRow extends ChangeRow {
  /** The decoded value, checked against its hash. Null if it is redacted. */
  readonly value: Uint8Array | null
  /** Set if a newer redaction rule hides the value on reading, although the database still has it in clear text. */
  readonly isMasked?: true
  /** Set if retention removed routine writes between this version and the requested revision. */
  readonly isApproximate?: true
}

/** The state after a revision of an epoch. */
export interface RevisionAt {
  readonly epoch: number
  readonly revision: bigint
}

/** A key whose content differs between two revisions, with its newest change at each. Deletes are included. */
export interface DifferenceRow {
  readonly before: ChangeRow | null
  readonly after: ChangeRow | null
  /** Whether `after` is the key's only change between the two revisions. */
  readonly single: boolean
  /** Set if retention pruned the key's state at either revision, so a difference cannot be determined. */
  readonly unknown?: true
  /**
   * What is still known about an `unknown` row. With `approximate`, `before` and `after` lack only routine writes.
   * With `routine`, the key existed at both revisions, and was not edited between them.
   */
  readonly known?: 'approximate' | 'routine'
  /** Set if the key changed among unobserved writes, around one of the compared times. */
  readonly isUncertain?: true
  /** Names the key of an `unknown` row that has no change left at or before either revision. */
  readonly subject?: Pick<ChangeRow, 'key' | 'resource' | 'namespace' | 'name'>
}

export type ActivityBy = 'resource' | 'namespace' | 'manager' | 'op' | 'key' | 'significance'

/** Counts the writes from `fromMs` until before `toMs`. An edge within a stored total needs the changes of that time. */
export interface CountQuery {
  /** `prefix` groups the keys below `prefix` by their next segment. */
  readonly by: ActivityBy | 'prefix'
  readonly prefix?: Uint8Array | undefined
  readonly fromMs: number
  readonly toMs: number
  /** The writes of each of these intervals are divided evenly over it, or left out. They are disjoint and in order. */
  readonly spread?: readonly { readonly fromMs: number; readonly toMs: number; readonly isLeftOut?: true }[] | undefined
}

export type CountedField = 'resource' | 'namespace' | 'manager'

export interface CountSteps {
  /** Without it, there is one step at the time 0. */
  readonly stepMs?: number
  /** Whether a step includes its end instead of its start, as the window of a rule does. */
  readonly includesEnd?: boolean
  readonly by?: readonly (CountedField | 'author')[]
  /** Counts the changes that fail only the filter's `by`, instead of its matches. */
  readonly isLeftOut?: boolean
}

export interface ChangeCount extends Pick<ChangeRow, 'op' | 'significance'>, Partial<Pick<ChangeRow, CountedField>> {
  /** The candidates for the user. It is empty if none is known. */
  readonly author?: readonly AuthorName[]
  /** The start of the time step, or with `includesEnd` its end. */
  readonly atMs: number
  readonly changes: number
}

export interface SeriesPoints {
  readonly labels: Readonly<Record<string, string>>
  /** Pairs of bucket start time and value. Empty buckets are omitted, and `lib/query` fills them with null. */
  readonly points: readonly (readonly [number, number])[]
}
