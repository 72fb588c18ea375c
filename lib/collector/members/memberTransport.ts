import type { ClusterMember, MetricFamily, MetricSeries } from '../../etcd'
import type { ConnectionEnd } from '../../etcd/connectionEnd'

/**
 * What the member watch needs of etcd, and no more: `etcdTransport.ts` makes it of lib/etcd, tests make it of nothing.
 * Ids are lower-case hex.
 */

/** What the header of every answer tells, so that anybody who may read a key knows it. */
export interface HeaderAnswer {
  readonly clusterId: string
  readonly memberId: string
  readonly revision: bigint
  readonly raftTerm: bigint
}

/** Null is what the member did not tell this user. */
export interface StatusAnswer extends HeaderAnswer {
  readonly version: string | null
  readonly raftIndex: bigint | null
  /** 0 on servers before 3.4, which do not tell. */
  readonly raftAppliedIndex: bigint | null
  /** Null while the member knows no leader, or does not say which. */
  readonly leader: string | null
  /** It leads or follows somebody. */
  readonly hasLeader: boolean | null
  /** Where it does not tell, the member list does. */
  readonly isLearner: boolean | null
  readonly dbSizeBytes: number | null
  readonly dbSizeInUseBytes: number | null
  /** Only where the server tells it rightly: 3.6.6 and later. */
  readonly quotaBytes: number | null
  /** etcd's own remarks: `etcdserver: no leader`, and each raised alarm. */
  readonly errors: readonly string[] | null
}

/** The name is empty until the member has started once. */
export type ListedMember = ClusterMember

export interface HashAnswer {
  readonly hash: number
  readonly compactRevision: bigint
}

/** A connection to one member of its own, so that one that hangs delays no other. */
export interface MemberSource {
  /** Rejects with PERMISSION_DENIED where only root may ask. */
  status(deadlineMs: number): Promise<StatusAnswer>
  /** Of a read that the member answers alone. */
  header(deadlineMs: number): Promise<HeaderAnswer>
  /** Empty if a different cluster responds. */
  memberList(clusterId: string): Promise<readonly ListedMember[]>
  hashKv(revision: bigint, signal: AbortSignal): Promise<HashAnswer>
  linearizableRead(deadlineMs: number): Promise<void>
  close(): void
}

/** One family of a scrape's text, as lib/etcd parses it; the type that the text claims is not asked. */
export type ScrapedFamily = Pick<MetricFamily, 'name' | 'series'>
export type ScrapedPoint = MetricSeries

export interface MemberTransport {
  connect(endpoint: string): MemberSource
  /** Holds an idle connection and reports how it ended. */
  connectionEnd?(endpoint: string, signal: AbortSignal): Promise<ConnectionEnd>
  scrape(baseUrl: string, signal: AbortSignal): Promise<readonly ScrapedFamily[]>
  /** Of the server at a client URL, asked without a user; null when it does not say. */
  version(baseUrl: string, signal: AbortSignal): Promise<string | null>
}
