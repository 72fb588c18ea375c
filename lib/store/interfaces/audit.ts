import { dayMs } from '../../core/time/lengths'
import type { TimeSpan } from '../../core/time/timeSpan'
import type { ClusterRef } from './identity'
import type { BackupCheckWriter } from './incidents'
import type { LogWriter } from './logs'

/** API server requests from the audit log, and the changes attributed to them. */

/**
 * A request without its bodies. A long-running request appears twice with the same ID, once in the stage `started` and
 * once in the stage `complete`.
 */
export interface AuditRequest {
  readonly id: string
  readonly stage: 'started' | 'complete'
  /** When the API server received the request. */
  readonly atMs: number
  readonly tookMs: number
  readonly verb: string
  /** Empty if the user is unknown. */
  readonly user: string
  readonly groups: readonly string[]
  /** The impersonated user (`kubectl --as`). Empty without impersonation. */
  readonly actingAs: string
  /** The source IP addresses. Addresses that are only claimed in forwarding headers come first. */
  readonly from: readonly string[]
  readonly agent: string
  /** The resource name used in changes. Empty for a non-resource URL. */
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  /** The HTTP status code, or 0 if the event has none. */
  readonly code: number
  /** The reason for the authorization decision. */
  readonly reason: string
  /** The path of a non-resource request, or the command that was executed in a container. */
  readonly detail: string
  /** Which revision the request wrote, if known, such as `=1234` (see lib/audit/claim.ts). Otherwise empty. */
  readonly claim: string
  /** The field manager that the API server records for this write. Empty if unknown. */
  readonly manager: string
  /** What denied the request (see lib/audit/denial.ts). Empty if it was not denied, or if that is unknown. */
  readonly denial: string
}

/** The `detail` of a request that stored nothing. */
export const dryRun = 'dry run'
/** The `detail` of a list of Secrets whose selector admits only Helm's records of releases. */
export const helmReleasesOnly = 'Helm releases only'

/** How certain it is that a request caused a change. docs/reference/auditing.md defines the levels. */
export type AuditCertainty = 'exact' | 'likely' | 'oneOf'

export interface StoredRequest {
  readonly page: number
  /** The index within the page. */
  readonly place: number
  readonly request: AuditRequest
}

export interface Attribution {
  readonly revision: bigint
  readonly certainty: AuditCertainty
  /** The requests that may have made the change, one per user. Empty if the author is unknown. */
  readonly candidates: readonly StoredRequest[]
  /** Sets or removes the change's mark `by-other-account`. */
  readonly isByOtherAccount?: boolean
}

/** A page is a batch of requests stored together. It is open until its requests have been matched to changes. */
export interface OpenPage {
  readonly id: number
  /** The end times of the page's first and last request. */
  readonly firstMs: number
  readonly lastMs: number
  readonly requests: number
}

export const maxClientLoads = 500

export const notableKinds = ['refused', 'session', 'secret'] as const
/** A denied request, a shell or tunnel into a container, or a read of a Secret. */
export type NotableKind = (typeof notableKinds)[number]

/** Used by everything that receives audit events or etcd's log: the web process, imports and collectors. */
export interface AuditStore extends LogWriter, BackupCheckWriter {
  /** Stores the requests that are not duplicates. They may arrive in any order. */
  append(
    cluster: ClusterRef,
    requests: readonly AuditRequest[],
    source?: AuditSource,
  ): Promise<{ stored: number; doubles: number }>
  /** Newest first. */
  openPages(cluster: ClusterRef, query: { before: OpenPage | null; limit: number }): Promise<OpenPage[]>
  closePages(cluster: ClusterRef, pages: readonly OpenPage[]): Promise<void>
  /** The requests in these pages, except get, list and watch requests. */
  requestsOf(cluster: ClusterRef, pages: readonly OpenPage[]): Promise<StoredRequest[]>
  /** The requests that were running at some time in the interval, except get, list and watch requests. */
  requestsWithin(cluster: ClusterRef, interval: TimeSpan): Promise<StoredRequest[]>
  /** Replaces the stored authors of these revisions. */
  saveAttributions(cluster: ClusterRef, epoch: number, attributions: readonly Attribution[]): Promise<void>
  /**
   * Empties the pages that end before `beforeMs`, but keeps their hash chain. Returns the number of emptied pages.
   * Authors are kept, except for those from pages that end before `authorsBeforeMs`.
   */
  drop(cluster: ClusterRef, beforeMs: number, authorsBeforeMs?: number, automation?: readonly string[]): Promise<number>
  close(): Promise<void>
}

export interface ChangeAuthor {
  readonly epoch: number
  readonly revision: bigint
  readonly certainty: AuditCertainty
  readonly request: AuditRequest
  /** The requests of other users who may have made the change instead. */
  readonly alternatives: readonly AuditRequest[]
}

export type AuthorName = Pick<AuditRequest, 'user' | 'actingAs' | 'agent'>

/** Replaces the name of a person when it expires. */
export const unnamedUser = 'a person'

/** The part of a {@link ChangeAuthor} that is kept after its requests have expired. */
export interface NamedAuthor extends Pick<ChangeAuthor, 'epoch' | 'revision' | 'certainty'> {
  readonly candidates: readonly [AuthorName, ...AuthorName[]]
}

/** The audit log does not cover a longer time without any event. */
export const maxAuditSilenceMs = 300_000
/** A connected log that has been silent for this long is taken to be turned off. */
export const auditAbandonedAfterMs = 7 * dayMs

/** A connected log is expected to go on, but an imported file is not. The default is `connected`. */
export type AuditSource = 'connected' | 'imported'

/** The time from the first to the last event of a log. */
export interface AuditPeriod extends TimeSpan {
  readonly connected: boolean
}

/** The requests of one client for one verb and resource within a time range. */
export interface ClientLoad {
  readonly user: string
  readonly agent: string
  readonly verb: string
  /** Includes the subresource after a slash. Empty for non-resource requests. */
  readonly resource: string
  /** Whether the list or watch covered all namespaces. */
  readonly everywhere: boolean
  readonly requests: number
  /** The number of responses with status 400 or above, plus the watches that ended within a minute. */
  readonly failed: number
  readonly tookMs: number
  /** The request count of each minute, with the minute's start time. */
  readonly minutes: readonly (readonly [atMs: number, requests: number])[]
}

export interface AuditReader {
  /** Null if no audit events are stored. Requests that retention has deleted do not count. */
  auditSpan(cluster: ClusterRef): Promise<{ requests: number; firstMs: number; lastMs: number } | null>
  /** The time of the newest event, even if it has expired. Null if the cluster has never had one. */
  lastAuditMs(cluster: ClusterRef): Promise<number | null>
  /** Sorted by their start. Imported periods can overlap connected ones. */
  auditPeriods(cluster: ClusterRef): Promise<AuditPeriod[]>
  /** The times around the range that have events, oldest first. Times whose authors were removed do not count. */
  auditCoverage(cluster: ClusterRef, range: TimeSpan): Promise<TimeSpan[]>
  /** Omits changes whose requests have expired. */
  authorsOf(cluster: ClusterRef, revisions: readonly { epoch: number; revision: bigint }[]): Promise<ChangeAuthor[]>
  authorNames(cluster: ClusterRef, revisions: readonly { epoch: number; revision: bigint }[]): Promise<NamedAuthor[]>
  /** Newest first, starting before the given position. */
  notableRequests(
    cluster: ClusterRef,
    query: { kind: NotableKind; fromMs: number; toMs: number; limit: number; before: NotablePosition | null },
  ): Promise<(NotablePosition & { readonly request: AuditRequest })[]>
  clientLoads(cluster: ClusterRef, fromMs: number, toMs: number): Promise<ClientLoad[]>
  /** Verifies the hash chain of the stored pages. */
  verifyAudit(cluster: ClusterRef): Promise<{ pages: number; head: string; firstBad: number | null }>
}

export interface NotablePosition {
  readonly atMs: number
  readonly page: number
  readonly place: number
}
