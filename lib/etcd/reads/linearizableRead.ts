import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import type { ResponseHeader } from '../wire/header'
import { probeOf } from './keyRanges'

/**
 * Checks health with a read that needs a leader and a quorum. Unlike Status, this read fails on a partitioned member.
 * The header contains a revision that was the cluster's newest at some point during the call.
 */
export async function linearizableRead(connection: MemberConnection, call?: CallOptions): Promise<ResponseHeader> {
  return (await connection.range(probeOf(connection), call)).header
}
