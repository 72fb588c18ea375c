import { Etcd3 } from 'etcd3'

/**
 * The deadline is long, because recording the demo's history can block this process for seconds. A call that timed out
 * in the meantime would be retried, and so run twice.
 */
const deadlineMs = 120_000

/** Returns the index of the leader and every member's ID and status. Rejects if there is no leader. */
export async function findLeader(endpoints: readonly string[]) {
  const statuses = await Promise.all(
    endpoints.map((endpoint) => withClient(endpoint, (client) => client.maintenance.status())),
  )
  const memberIds = statuses.map((status) => status.header.member_id)
  const index = statuses.findIndex((status) => status.leader === status.header.member_id)
  if (index < 0) throw new Error('no member reports itself as the leader')
  return { index, memberIds, statuses }
}

/** Only the leader accepts this request. */
export function moveLeader(endpoints: readonly string[], leader: number, targetID: string): Promise<unknown> {
  return withClient(endpoints[leader] ?? '', (client) => client.maintenance.moveLeader({ targetID }))
}

export async function withClient<T>(endpoint: string, use: (client: Etcd3) => Promise<T>): Promise<T> {
  const client = new Etcd3({ hosts: endpoint, defaultCallOptions: () => ({ deadline: Date.now() + deadlineMs }) })
  try {
    return await use(client)
  } finally {
    client.close()
  }
}
