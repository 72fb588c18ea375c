import type { LeaseTimeToLive } from '../connection/etcd3Responses'
import type { CallOptions, MemberConnection } from '../connection/memberConnection'

export interface LeaseSurvey {
  /** The number of all leases. `leases` contains only the first ones, up to the limit. */
  readonly total: number
  readonly leases: readonly LeaseTimeToLive[]
}

/** Leases are read this many at a time. More would load the member and trigger Node's listener leak warning. */
const concurrency = 8

export async function surveyLeases(
  connection: MemberConnection,
  { limit, ...call }: CallOptions & { readonly limit: number },
): Promise<LeaseSurvey> {
  const ids = await connection.leases(call)
  const wanted = ids.slice(0, limit)
  const leases: LeaseTimeToLive[] = []
  while (wanted.length > 0) {
    const requests = wanted.splice(0, concurrency).map((id) => connection.leaseTimeToLive(id, call))
    leases.push(...(await Promise.all(requests)))
  }
  // A lease that has expired since it was listed has a TTL of -1.
  return { total: ids.length, leases: leases.filter(({ ttlSeconds }) => ttlSeconds >= 0) }
}
