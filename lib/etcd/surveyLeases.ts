import type { LeaseTimeToLive } from './etcd3Responses'
import type { CallOptions, MemberConnection } from './memberConnection'

export interface LeaseSurvey {
  /** As many as there are; of more than the limit only the first are asked for their keys. */
  readonly total: number
  readonly leases: readonly LeaseTimeToLive[]
}

/** How many are asked at once: enough to be quick, too few to be felt by the member, or to make Node warn of a leak. */
const together = 8

/** The leases of a cluster with their keys, as they are now. */
export async function surveyLeases(
  connection: MemberConnection,
  { limit, ...call }: CallOptions & { readonly limit: number },
): Promise<LeaseSurvey> {
  const ids = await connection.leases(call)
  const wanted = ids.slice(0, limit)
  const leases: LeaseTimeToLive[] = []
  while (wanted.length > 0) {
    const asked = wanted.splice(0, together).map((id) => connection.leaseTimeToLive(id, call))
    leases.push(...(await Promise.all(asked)))
  }
  // One that ended since it was listed answers with -1.
  return { total: ids.length, leases: leases.filter(({ ttlSeconds }) => ttlSeconds >= 0) }
}
