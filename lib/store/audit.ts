import type { ClusterRef } from './identity'

/** Requests to the apiserver as its audit log tells of them, and which change each made. */

/**
 * One request, without its bodies. The log tells of long ones twice, when they start and when they end: `started` and
 * `complete` of one id are two of these.
 */
export interface AuditRequest {
  readonly id: string
  readonly stage: 'started' | 'complete'
  /** When the apiserver received it. */
  readonly atMs: number
  readonly tookMs: number
  readonly verb: string
  /** Empty: nobody who was known. */
  readonly user: string
  readonly groups: readonly string[]
  /** As whom the user acted, with `kubectl --as`; empty: as themselves. */
  readonly actingAs: string
  /** Addresses, the claimed ones first. */
  readonly from: readonly string[]
  readonly agent: string
  /** As changes call it; empty for a path that is no resource. */
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  /** Of HTTP; 0: not told. */
  readonly code: number
  /** Why it was let in. */
  readonly reason: string
  /** The path of what is no resource; the program that was started in a container. */
  readonly detail: string
  /** What the log itself says of the revision, see lib/audit/claim.ts; empty: nothing. */
  readonly claim: string
  /** The field manager that the API server records for this write. Empty if unknown. */
  readonly manager: string
}

/** docs/guides/auditing.md defines these levels. */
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
  /** One request per user who can have made the change. Empty if the author is unknown. */
  readonly candidates: readonly StoredRequest[]
}

/** Requests that were stored together, and whose changes still have to be attributed. */
export interface OpenPage {
  readonly id: number
  /** When its first and last request ended. */
  readonly firstMs: number
  readonly lastMs: number
  readonly requests: number
}

export const maxClientLoads = 500

export const notableKinds = ['refused', 'session', 'secret'] as const
/** Refused; a shell or a tunnel into a container; a Secret that was read. */
export type NotableKind = (typeof notableKinds)[number]

/** Written by whoever is given audit events: the web process, an import, a collector that follows a file. */
export interface AuditStore {
  /** Stores those that are not there yet, whatever their order. */
  append(cluster: ClusterRef, requests: readonly AuditRequest[]): Promise<{ stored: number; doubles: number }>
  /** Newest first. */
  openPages(cluster: ClusterRef, query: { before: OpenPage | null; limit: number }): Promise<OpenPage[]>
  closePages(pages: readonly OpenPage[]): Promise<void>
  /** Read requests are left out. */
  requestsOf(pages: readonly OpenPage[]): Promise<StoredRequest[]>
  /** The requests that were running at some time in the interval. Read requests are left out. */
  requestsWithin(cluster: ClusterRef, interval: { fromMs: number; toMs: number }): Promise<StoredRequest[]>
  /** Replaces the stored authors of these revisions. */
  saveAttributions(cluster: ClusterRef, epoch: number, attributions: readonly Attribution[]): Promise<void>
  /** Removes pages that hold nothing newer; what they proved stays provable. Answers how many. */
  drop(cluster: ClusterRef, beforeMs: number): Promise<number>
  close(): Promise<void>
}

export interface ChangeAuthor {
  readonly epoch: number
  readonly revision: bigint
  readonly certainty: AuditCertainty
  readonly request: AuditRequest
  /** The requests of the other candidates. */
  readonly alternatives: readonly AuditRequest[]
}

/** Requests of one client for one thing, within some time. */
export interface ClientLoad {
  readonly user: string
  readonly agent: string
  readonly verb: string
  /** With the subresource behind a slash; empty: no resource. */
  readonly resource: string
  /** The list or watch went over all namespaces. */
  readonly everywhere: boolean
  readonly requests: number
  /** Answered with 400 or more, and watches that ended within a minute. */
  readonly failed: number
  readonly tookMs: number
  /** By minute, epoch ms of its start. */
  readonly minutes: readonly (readonly [atMs: number, requests: number])[]
}

export interface AuditReader {
  /** Null: no audit log was ever taken in. */
  auditSpan(cluster: ClusterRef): Promise<{ requests: number; firstMs: number; lastMs: number } | null>
  /** Who made the changes of these revisions, as far as it is known. */
  authorsOf(cluster: ClusterRef, revisions: readonly { epoch: number; revision: bigint }[]): Promise<ChangeAuthor[]>
  /** Newest first, before the position. */
  notableRequests(
    cluster: ClusterRef,
    query: { kind: NotableKind; fromMs: number; toMs: number; limit: number; before: NotablePosition | null },
  ): Promise<(NotablePosition & { readonly request: AuditRequest })[]>
  clientLoads(cluster: ClusterRef, fromMs: number, toMs: number): Promise<ClientLoad[]>
  /** Every page as it was taken in, one behind the other. */
  verifyAudit(cluster: ClusterRef): Promise<{ pages: number; head: string; firstBad: number | null }>
}

export interface NotablePosition {
  readonly atMs: number
  readonly page: number
  readonly place: number
}
