import { probeOf } from './keyRanges'
import type { CallOptions, MemberConnection } from './memberConnection'
import type { ResponseHeader } from './wire/header'

/**
 * Checks health with a read that needs a leader and a quorum. A partitioned member fails it, but still serves Status.
 * The header contains the cluster's true head revision at some point during the call.
 */
export async function linearizableRead(connection: MemberConnection, call?: CallOptions): Promise<ResponseHeader> {
  return (await connection.range(probeOf(connection), call)).header
}
