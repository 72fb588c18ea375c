import type { Response, Silence } from './observations'

interface Point {
  readonly metric: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

/** The metrics that show which member leads. */
export const leaderMetrics = ['etcd_server_is_leader', 'etcd_server_leader_changes_seen_total']

export const countsHandovers = ({ metric, labels }: Omit<Point, 'value'>) =>
  metric === 'grpc_server_handled_total' && labels.grpc_method === 'MoveLeader' && labels.grpc_code === 'OK'

const peerMetrics: Readonly<Record<string, 'connections' | 'receivedBytes' | 'sentBytes' | 'sendFailures'>> = {
  etcd_network_active_peers: 'connections',
  etcd_network_peer_received_bytes_total: 'receivedBytes',
  etcd_network_peer_sent_bytes_total: 'sentBytes',
  etcd_network_peer_sent_failures_total: 'sendFailures',
}

/**
 * Reads one scrape, with etcd's labels or with the stored ones. Returns null if it does not show the member's role.
 * `isComplete` means that no metric was dropped on the way, so a missing series is a peer that was never reached.
 */
export function readScrape(atMs: number, points: Iterable<Point>, isComplete = false): Response | Silence | null {
  const values = new Map<string, number>()
  const byPeer: Partial<Record<(typeof peerMetrics)[string], Map<string, number>>> = isComplete
    ? { connections: new Map(), receivedBytes: new Map(), sentBytes: new Map() }
    : {}
  let handovers = 0
  for (const point of points) {
    const { metric, labels, value } = point
    const [field, peer] = [peerMetrics[metric], labels.from ?? labels.to ?? labels.From ?? labels.To ?? labels.Remote]
    if (field && peer) byPeer[field] = (byPeer[field] ?? new Map()).set(peer, value)
    else if (countsHandovers(point)) handovers = value
    else values.set(metric, value)
  }
  if (values.get('up') === 0) return { atMs, state: null }
  const [isLeader, hasLeader] = [values.get('etcd_server_is_leader'), values.get('etcd_server_has_leader')]
  if (isLeader === undefined && hasLeader === undefined) return null
  const { connections = null, receivedBytes = null, sentBytes = null, sendFailures = [] } = byPeer
  for (const [peer, count] of sendFailures) sentBytes?.set(peer, count + (sentBytes.get(peer) ?? 0))
  const role = isLeader === 1 ? 'leader' : values.get('etcd_server_is_learner') === 1 ? 'learner' : 'follower'
  return {
    atMs,
    handovers,
    connections,
    receivedBytes,
    sendAttempts: sentBytes,
    state: hasLeader === 0 ? 'no-leader' : role,
    changesSeen: values.get('etcd_server_leader_changes_seen_total') ?? Number.NaN,
    processStart: values.get('process_start_time_seconds') ?? null,
  }
}
