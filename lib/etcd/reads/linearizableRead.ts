import type { CallOptions, MemberConnection } from '../connection/memberConnection'
import type { ResponseHeader } from '../wire/header'
import { probeOf } from './keyRanges'

/**
 * Checks health with a read that needs a leader and a quorum. A partitioned member fails it, but still serves Status.
 * The header contains the cluster's true head revision at some point during the call.
 */
export async function linearizableRead(connection: MemberConnection, call?: CallOptions): Promise<ResponseHeader> {
  return (await connection.range(probeOf(connection), call)).header
}
