import type { QueryParams } from '@/app/_client/api'
import { activeStreamsMetric } from '@/lib/contract/plain'
import { memberMetrics, ROUND_TRIP_EVERY_MS, warnThresholdSeconds } from '../members/memberMetrics'

export type MetricQuery = Pick<QueryParams<'series'>, 'metric' | 'match'> & {
  readonly agg: NonNullable<QueryParams<'series'>['agg']>
}

export interface MetricPanel {
  /** The value of the `panel` URL parameter. */
  readonly id: string
  readonly group: string
  readonly title: string
  /** A one-line description of normal values. */
  readonly normal: string
  /** Null for the panel that counts recorded leader changes. */
  readonly query: MetricQuery | null
  /** The warning threshold of the built-in rules. */
  readonly warnsAt?: number
  /** etcd's sampling interval, if it is longer than the scrape interval. */
  readonly everyMs?: number
  /** The ID of the rule template that "Create alert" opens. Without it, the new rule uses the panel's query. */
  readonly template?: string
  /** Explains why the metric may have no data. */
  readonly missing?: string
}

type Row = readonly [id: string, title: string, query: MetricQuery | null, normal: string, more?: Partial<MetricPanel>]

const rate = (metric: string, match?: string): MetricQuery => ({ metric, agg: 'rate', match })
const max = (metric: string, match?: string): MetricQuery => ({ metric, agg: 'max', match })
const p99 = (metric: string, match?: string): MetricQuery => ({ metric, agg: 'p99', match })

const unary = 'grpc_type=unary'
/** The codes that etcd's own dashboard counts as server failures. */
const failed = 'grpc_code=Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded'

const groups: Readonly<Record<string, readonly Row[]>> = {
  Cluster: [
    ['up', 'Up', { metric: 'up', agg: 'min' }, 'Expected: 100% while the member responds.'],
    [
      'has-leader',
      'Up: has a leader',
      { metric: 'etcd_server_has_leader', agg: 'min' },
      'Expected: 100% for every member that is up.',
    ],
    [
      'elections',
      'Leader elections per day',
      null,
      'Changes observed in the previous 24 hours. Expect none outside maintenance.',
      { template: 'leader-changes' },
    ],
    [
      'db-size',
      'DB size',
      max(memberMetrics.dbSize),
      'It levels off with compaction and should stay below 80% of the quota.',
      { template: 'database-full' },
    ],
  ],
  Disk: [
    [
      'wal-fsync',
      'Disk sync duration: WAL fsync p99',
      p99(memberMetrics.fsync),
      'Expected: < 10 ms on a suitable disk.',
      { warnsAt: warnThresholdSeconds.fsync },
    ],
    [
      'backend-commit',
      'Disk sync duration: backend commit p99',
      p99(memberMetrics.commit),
      'Expected: < 25 ms on a suitable disk.',
      { warnsAt: warnThresholdSeconds.commit },
    ],
    [
      'slow-applies',
      'Slow applies',
      rate('etcd_server_slow_apply_total'),
      'Expected: 0. It counts requests that take over 100 ms to apply.',
    ],
    [
      'db-in-use',
      'Space in use',
      max(memberMetrics.dbInUse),
      'The part of the DB size that defragmentation cannot reclaim.',
    ],
  ],
  Requests: [
    [
      'rpc-rate',
      'RPC rate',
      rate('grpc_server_started_total', unary),
      'It follows the client load. Streams are not counted.',
    ],
    [
      'rpc-failures',
      'RPC rate: failed',
      rate('grpc_server_handled_total', `${unary},${failed}`),
      'Expected: 0, except during an election.',
    ],
    [
      'request-latency',
      'Request latency p99',
      p99('grpc_server_handling_seconds', unary),
      'Expected: < 150 ms.',
      { missing: 'etcd reports it only when it runs with --metrics=extensive.' },
    ],
    [
      'read-latency',
      'Request latency: linearizable read',
      max('etcdscope_linearizable_read_seconds'),
      'Expected: a few milliseconds. etcdscope measures it with a read of its own.',
    ],
    [
      'watch-streams',
      'Active streams: watch',
      max(activeStreamsMetric, 'grpc_service=etcdserverpb.Watch'),
      'Expected: steady. Constant growth means that a client leaks streams.',
    ],
    [
      'lease-streams',
      'Active streams: lease',
      max(activeStreamsMetric, 'grpc_service=etcdserverpb.Lease'),
      'Expected: about one for each client that keeps a lease alive.',
    ],
  ],
  Raft: [
    [
      'proposals-committed',
      'Raft proposals: committed',
      rate('etcd_server_proposals_committed_total'),
      'Expected: the same on all members.',
    ],
    [
      'proposals-applied',
      'Raft proposals: applied',
      rate('etcd_server_proposals_applied_total'),
      'Expected: the same as the commit rate.',
    ],
    [
      'proposals-pending',
      'Raft proposals: pending',
      max(memberMetrics.pending),
      'Expected: near 0. It rises when the disk or network is slow.',
    ],
    [
      'proposals-failed',
      'Raft proposals: failed',
      rate('etcd_server_proposals_failed_total'),
      'Expected: 0, except during an election.',
    ],
  ],
  Network: [
    [
      'client-in',
      'Client traffic in',
      rate('etcd_network_client_grpc_received_bytes_total'),
      'It follows the size of writes.',
    ],
    [
      'client-out',
      'Client traffic out',
      rate('etcd_network_client_grpc_sent_bytes_total'),
      'It follows reads and watches. Spikes are large list requests.',
    ],
    [
      'peer-rtt',
      'Peer round trip time p99',
      p99(memberMetrics.roundTrip),
      'Expected: < 50 ms.',
      {
        warnsAt: warnThresholdSeconds.roundTrip,
        everyMs: ROUND_TRIP_EVERY_MS,
        missing: 'etcd measures it every 30 seconds, in clusters of several members.',
      },
    ],
    [
      'peer-in',
      'Peer traffic in',
      rate('etcd_network_peer_received_bytes_total'),
      'Expected: highest on followers, which receive every write.',
    ],
    [
      'peer-out',
      'Peer traffic out',
      rate('etcd_network_peer_sent_bytes_total'),
      'Expected: highest on the leader, which sends every write to each follower.',
    ],
  ],
  Process: [
    ['cpu', 'CPU', rate(memberMetrics.cpu), 'Expected: well below the CPU limit. 100% is one core.'],
    [
      'memory',
      'Memory',
      max('process_resident_memory_bytes'),
      'It grows with the database size and the number of watchers.',
    ],
    [
      'watchers',
      'Watchers',
      max('etcd_debugging_mvcc_watcher_total'),
      'Expected: steady. Watchers move to other members when one restarts.',
    ],
    [
      'file-descriptors',
      'File descriptors',
      max('process_open_fds'),
      'Expected: about one per connection, and far below the process limit.',
    ],
  ],
}

export const metricPanels: readonly MetricPanel[] = Object.entries(groups).flatMap(([group, rows]) =>
  rows.map(([id, title, query, normal, more]) => ({ id, group, title, query, normal, ...more })),
)
