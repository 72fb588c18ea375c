import type { NamedMember } from '../../core/cluster/memberName'
import type { ClusterMember, MetricFamily, MetricSeries } from '../../etcd'
import type { ConnectionEnd } from '../../etcd/connection/connectionEnd'
import type { ResponseHeader } from '../../etcd/wire/header'

/** The etcd operations that the member watch needs, implemented in `etcdTransport.ts`. IDs are lower-case hex. */

/** A member's status. A field is null if etcd does not disclose it to the configured user. */
export interface MemberStatus extends ResponseHeader {
  readonly version: string | null
  readonly raftIndex: bigint | null
  /** 0 before etcd 3.4, which does not report it. */
  readonly raftAppliedIndex: bigint | null
  /** Null if the member has no leader or does not identify it. */
  readonly leader: string | null
  /** The member is the leader or follows one. */
  readonly hasLeader: boolean | null
  /** Null if unknown. In that case, the `isLearner` flag from the member list applies. */
  readonly isLearner: boolean | null
  readonly dbSizeBytes: number | null
  readonly dbSizeInUseBytes: number | null
  /** Set only from etcd 3.6.6 on, which reports it correctly. */
  readonly quotaBytes: number | null
  /** etcd's own error strings: `etcdserver: no leader`, and one per active alarm. */
  readonly errors: readonly string[] | null
}

/** The name is empty until the member has started once. */
export type ListedMember = ClusterMember & NamedMember

export interface HashResult {
  readonly hash: number
  readonly compactRevision: bigint
}

/** A dedicated connection to one member, so that a hanging member does not delay the others. */
export interface MemberSource {
  /** Rejects with PERMISSION_DENIED if Status requires the root role. */
  status(deadlineMs: number): Promise<MemberStatus>
  /** Returns the header of a serializable read, which involves no other member. */
  header(deadlineMs: number): Promise<ResponseHeader>
  /** Empty if a different cluster responds. */
  memberList(clusterId: string): Promise<readonly ListedMember[]>
  hashKv(revision: bigint, signal: AbortSignal): Promise<HashResult>
  linearizableRead(deadlineMs: number): Promise<ResponseHeader>
  close(): void
}

/** A metric family as lib/etcd parses it. The declared type is ignored. */
export type ScrapedFamily = Pick<MetricFamily, 'name' | 'series'>
export type ScrapedPoint = MetricSeries

export interface MemberTransport {
  /** Closes the connections that scrapes keep open. */
  close?(): void
  connect(endpoint: string): MemberSource
  /** Holds an idle connection and reports how it ended. */
  connectionEnd?(endpoint: string, signal: AbortSignal): Promise<ConnectionEnd>
  scrape(baseUrl: string, signal: AbortSignal): Promise<readonly ScrapedFamily[]>
  /** Reads the server version at a client URL without authentication. Null if it is not reported. */
  version(baseUrl: string, signal: AbortSignal): Promise<string | null>
}
