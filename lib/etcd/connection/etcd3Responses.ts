import type { IAlarmResponse, ILeaseTimeToLiveResponse, IMemberListResponse, IPermission, IResponseHeader } from 'etcd3'
import { hexOfId } from '../../core/int64'
import { withoutUserInfo } from '../../core/text/withoutUserInfo'
import { emptyHeader, type ResponseHeader } from '../wire/header'

/** Converts responses of the `etcd3` library, whose 64-bit integers are decimal strings, to hex IDs and bigints. */

/** A member that was added but never started has an empty name and no client URLs. */
export interface ClusterMember {
  readonly id: string
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  readonly isLearner: boolean
}

export interface MemberListResponse {
  readonly header: ResponseHeader
  readonly members: readonly ClusterMember[]
}

export interface AlarmResponse {
  readonly header: ResponseHeader
  readonly alarms: readonly { readonly memberId: string; readonly type: 'NOSPACE' | 'CORRUPT' | 'UNKNOWN' }[]
}

export interface LeaseTimeToLive {
  readonly id: bigint
  /** -1 once the lease has expired. */
  readonly ttlSeconds: number
  readonly grantedTtlSeconds: number
  readonly keys: readonly Uint8Array[]
}

/** Covers the keys from `key` up to but excluding `rangeEnd`. An empty `rangeEnd` means only `key`. */
export interface KeyPermission {
  readonly type: 'read' | 'write' | 'readwrite'
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}

const hex = (id: string) => hexOfId(BigInt(id))

/** The header is null in a member list response from a gRPC proxy. */
function toHeader(header: IResponseHeader | null): ResponseHeader {
  if (header === null) return emptyHeader
  return {
    clusterId: hex(header.cluster_id),
    memberId: hex(header.member_id),
    revision: BigInt(header.revision),
    raftTerm: BigInt(header.raft_term),
  }
}

export function toMemberList({ header, members }: IMemberListResponse): MemberListResponse {
  return {
    header: toHeader(header),
    members: members.map(({ ID, name, peerURLs, clientURLs, isLearner }) => ({
      id: hex(ID),
      name,
      peerUrls: peerURLs.map(withoutUserInfo),
      clientUrls: clientURLs.map(withoutUserInfo),
      isLearner,
    })),
  }
}

export function toAlarms({ header, alarms }: IAlarmResponse): AlarmResponse {
  return {
    header: toHeader(header),
    alarms: alarms.map(({ memberID, alarm }) => ({
      memberId: hex(memberID),
      type: alarm === 'Nospace' ? 'NOSPACE' : alarm === 'Corrupt' ? 'CORRUPT' : 'UNKNOWN',
    })),
  }
}

export function toLease({ ID, TTL, grantedTTL, keys }: ILeaseTimeToLiveResponse): LeaseTimeToLive {
  return { id: BigInt(ID), ttlSeconds: Number(TTL), grantedTtlSeconds: Number(grantedTTL), keys }
}

export function toPermission({ permType, key, range_end }: IPermission): KeyPermission {
  return { type: permType === 'Read' ? 'read' : permType === 'Write' ? 'write' : 'readwrite', key, rangeEnd: range_end }
}
