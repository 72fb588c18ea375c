import { maxBigInt } from '../../core/int64'
import type { ResponseHeader } from '../../etcd/wire/header'
import { quorumSize } from '../../members/quorum'
import type { MemberTransport } from './memberTransport'
import type { ClusterObservation } from './polling/knownMembers'

/** What the polls show about the cluster's revision. One member's Status shows nothing, because the member can lag. */

/** Reports each linearizable read as soon as it returns, since the rest of its poll can wait for a silent member. */
export function reportingReads(
  transport: MemberTransport,
  nowMs: () => number,
  onRead: (header: ResponseHeader, sentMs: number) => void,
): MemberTransport {
  return {
    ...transport,
    connect(endpoint) {
      const source = transport.connect(endpoint)
      return {
        status: (deadlineMs) => source.status(deadlineMs),
        header: (deadlineMs) => source.header(deadlineMs),
        memberList: (clusterId) => source.memberList(clusterId),
        hashKv: (revision, signal) => source.hashKv(revision, signal),
        close: () => source.close(),
        async linearizableRead(deadlineMs) {
          const sentMs = nowMs()
          const header = await source.linearizableRead(deadlineMs)
          onRead(header, sentMs)
          return header
        },
      }
    },
  }
}

/** The newest revision of a responding majority. It replaces the reads while there is no leader to serve them. */
export function headOfMajority({ members, isPartial }: ClusterObservation) {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const responses = voters.flatMap(({ liveness, status, requestedMs }) =>
    liveness === 'answered' && status !== null && requestedMs !== null ? { ...status, requestedMs } : [],
  )
  if (isPartial || responses.length < quorumSize(voters.length)) return null
  return {
    revision: responses.map(({ revision }) => revision).reduce(maxBigInt, 0n),
    sentMs: Math.min(...responses.map(({ requestedMs }) => requestedMs)),
  }
}
