import type { AlertMeasure } from '../../contract'
import { limits } from '../../core/cluster/limits'
import { moveLeaderCommand } from '../../format/clusterCommands'
import {
  aggregated,
  type BuiltInRule,
  both,
  compared,
  divided,
  expression,
  minute,
  number,
  rate,
  rule,
  state,
} from './build'

const failedCodes = 'Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded'
const handled = 'grpc_server_handled_total'
const without = ['grpc_type', 'grpc_code']

type Metric = Extract<AlertMeasure, { kind: 'metric' }>

function metricMeasure(metric: string, agg: Metric['agg'], windowMs: number, across: Metric['across']): Metric {
  return { kind: 'metric', metric, where: [], agg, windowMs, across }
}
const quantile99 = (metric: string) => metricMeasure(metric, 'p99', 5 * minute, 'each')
const calls = aggregated('sum', rate(handled, 5 * minute), { without })
const failedCalls = (windowMs: number) =>
  aggregated('sum', rate(handled, windowMs, [{ name: 'grpc_code', op: '=~', value: failedCodes }]), { without })
/** Requires errors in the last 2 minutes. Otherwise, one burst keeps the 5-minute rate high long enough to fire. */
const stillFailing = compared(failedCalls(2 * minute), '>', number(0))
/** The share of failed requests, for methods that are called more often than `callsPerSecond`. */
const failedShareAbove = (callsPerSecond: number) =>
  expression(
    both(both(divided(failedCalls(5 * minute), calls), stillFailing), compared(calls, '>', number(callsPerSecond))),
  )

const failedRequestsRunbook = {
  impact: 'Clients see errors and retry, which adds load.',
  diagnosis: [
    'Compare the members. If only one is affected, check its host.',
    'Unavailable and DeadlineExceeded indicate elections or a slow disk. ResourceExhausted indicates a full database, oversized requests or a lagging member.',
  ],
  mitigation: [
    'Fix the cause that the error code indicates. If one member is affected, direct clients to the others in the meantime.',
  ],
}

export const performanceRules: readonly BuiltInRule[] = [
  rule(
    'etcdHighNumberOfFailedGRPCRequests',
    // Require more than 3 calls in 5 minutes. Otherwise, one denied call, such as etcdscope's HashKV, fires the rule.
    failedShareAbove(0.01),
    '>',
    [
      ['warning', 0.01, 10 * minute],
      ['critical', 0.05, 5 * minute],
    ],
    {
      summary: '{{ cluster }}: {{ value }} of {{ labels.grpc_method }} requests are failing on {{ labels.member }}',
      description: 'Requests to {{ labels.grpc_service }} are ending with server errors.',
      meaning:
        'Many requests for one gRPC method end with a server error. Methods with 3 or fewer requests in 5 minutes, or without a failure in 2 minutes, are ignored.',
      ...failedRequestsRunbook,
    },
  ),
  rule(
    'etcdHighNumberOfFailedGRPCRequestsOpenShift',
    failedShareAbove(2),
    '>',
    [
      ['warning', 0.01, 10 * minute],
      ['critical', 0.05, 5 * minute],
    ],
    {
      summary: '{{ cluster }}: {{ value }} of {{ labels.grpc_method }} requests are failing on {{ labels.member }}',
      description: 'Requests to {{ labels.grpc_service }} are ending with server errors.',
      meaning:
        "This is OpenShift's variant of etcdHighNumberOfFailedGRPCRequests. It ignores methods with 2 or fewer requests per second. Enable only one of the two rules.",
      ...failedRequestsRunbook,
    },
    { enabled: false },
  ),
  rule(
    'etcdGRPCRequestsSlow',
    expression({
      op: 'quantile',
      quantile: 0.99,
      metric: 'grpc_server_handling_seconds',
      where: [
        { name: 'grpc_method', op: '!=', value: 'Defragment' },
        { name: 'grpc_type', op: '=', value: 'unary' },
      ],
      windowMs: 5 * minute,
      by: ['member', 'member_id', 'grpc_service', 'grpc_method'],
    }),
    '>',
    [['critical', 0.15, 10 * minute]],
    {
      summary: '{{ cluster }}: p99 latency of {{ labels.grpc_method }} on {{ labels.member }} is {{ value }}',
      description: 'Unary gRPC requests are slow.',
      meaning: 'Unary gRPC requests are slow. Only members that run with `--metrics=extensive` report this latency.',
      impact: 'Clients such as the Kubernetes API server slow down or time out.',
      diagnosis: [
        'Check WAL fsync and backend commit latency on Members. If they are high too, the disk is the cause.',
        "Otherwise, check the member's CPU and look for large range requests in its log.",
      ],
      mitigation: ['Move etcd to a faster disk, or throttle the client that sends the expensive requests.'],
    },
  ),
  rule(
    'etcdMemberCommunicationSlow',
    quantile99('etcd_network_peer_round_trip_time_seconds'),
    '>',
    [['warning', limits.roundTripSeconds.warning, 10 * minute]],
    {
      summary: '{{ cluster }}: p99 round-trip time from {{ labels.member }} to {{ labels.to }} is {{ value }}',
      description: 'Slow communication between members delays writes and can trigger elections.',
      meaning: 'The round-trip time between two members is high.',
      impact: 'Writes take longer, and late heartbeats can trigger elections.',
      diagnosis: [
        'Check the peer round-trip times on Members to see whether one link or one host is affected.',
        'Check for packet loss, a saturated link and CPU starvation on the slow member.',
      ],
      mitigation: ['Repair the network, or prioritize peer traffic over client traffic.'],
    },
  ),
  rule(
    'etcdHighNumberOfFailedProposals',
    metricMeasure('etcd_server_proposals_failed_total', 'rate', 15 * minute, 'each'),
    '>',
    [['warning', 5, 15 * minute]],
    {
      summary: '{{ cluster }}: Raft proposals are failing on {{ labels.member }} at {{ value }}',
      description: 'Writes are timing out or arriving while there is no leader.',
      meaning: 'A member cannot get its writes committed through Raft.',
      impact: 'Clients of this member see failed writes.',
      diagnosis: ['Check Members for leader changes, a lost quorum or slow disks at the same time.'],
      mitigation: ['Restore the quorum, or fix the cause of the elections.'],
    },
  ),
  rule(
    'etcdHighFsyncDurations',
    quantile99('etcd_disk_wal_fsync_duration_seconds'),
    '>',
    [
      ['warning', limits.fsyncSeconds.warning, 10 * minute],
      ['critical', limits.fsyncSeconds.critical, 10 * minute],
    ],
    {
      summary: '{{ cluster }}: p99 WAL fsync latency on {{ labels.member }} is {{ value }}',
      description: 'Writes wait for the write-ahead log. A healthy disk stays below 10 ms.',
      meaning: 'The member is slow to flush its write-ahead log to disk.',
      impact: 'Writes slow down. A leader with a slow disk can miss heartbeats and lose leadership.',
      diagnosis: [
        'Run `iostat -x 1` on the host. Look for other processes that use the disk, IOPS throttling or a failing device.',
      ],
      mitigation: [
        'Stop the competing I/O, or move etcd to a dedicated SSD.',
        `If the member is the leader, run \`${moveLeaderCommand()}\` to move leadership to a member with a healthy disk.`,
      ],
    },
  ),
  rule(
    'etcdHighCommitDurations',
    quantile99('etcd_disk_backend_commit_duration_seconds'),
    '>',
    [['warning', limits.commitSeconds.warning, 10 * minute]],
    {
      summary: '{{ cluster }}: p99 backend commit latency on {{ labels.member }} is {{ value }}',
      description: 'Commits to the database file are slow. A healthy disk stays below 25 ms.',
      meaning: 'The member is slow to commit changes to its database file.',
      impact: 'Requests to this member slow down, and the member can fall behind.',
      diagnosis: [
        'Check WAL fsync latency on Members. If it is high too, the disk is the cause.',
        'Otherwise, look for large values on Revisions, and for a fragmented database after many deletions.',
      ],
      defragments: true,
      mitigation: ['Move etcd to a faster disk, or defragment the member if much of its database is unused.'],
    },
  ),
  rule(
    'etcdSlowWatchers',
    metricMeasure('etcd_debugging_mvcc_slow_watcher_total', 'min', 2 * minute, 'each'),
    '>',
    [['warning', 0, 5 * minute]],
    {
      summary: '{{ cluster }}: at least {{ value }} watcher(s) on {{ labels.member }} cannot keep up',
      description: 'Clients are reading watch events more slowly than etcd produces them.',
      meaning:
        'Watchers have stayed behind for several minutes. A short catch-up after a client starts does not count.',
      impact: 'The affected clients act on stale data, and pending events use memory on the member.',
      diagnosis: [
        'Look for an overloaded client, such as a Kubernetes API server.',
        'Check Revisions for bursts of writes.',
      ],
      mitigation: ['Give the slow client more resources, or reduce the write rate.'],
    },
  ),
  rule(
    'etcdLeaseStorm',
    metricMeasure('etcd_debugging_lease_granted_total', 'rate', 5 * minute, 'max'),
    '>',
    [['warning', 50, 5 * minute]],
    {
      summary: '{{ cluster }}: leases are being granted at {{ value }}',
      description: 'A client may be creating new leases instead of renewing an existing one.',
      meaning: 'Clients are creating leases at an unusually high rate.',
      impact: 'Each grant and each expiry is a Raft write, which adds disk load and latency.',
      diagnosis: [
        'Open Leases under Members to see the attached keys, and Revisions to see which keys are written most.',
      ],
      mitigation: ['Change the client to reuse one lease and keep it alive.'],
    },
  ),
  rule(
    'etcdWriterDominates',
    expression(
      both(
        state('writer-share', 15 * minute),
        compared(aggregated('max', rate('etcd_mvcc_put_total', 15 * minute)), '>', number(20)),
        [],
      ),
    ),
    '>',
    [['info', 0.8, 15 * minute]],
    {
      summary: '{{ cluster }}: {{ labels.manager }} accounts for {{ value }} of the bytes written',
      description: 'One field manager produces most of the write volume on a busy cluster.',
      meaning: 'One field manager writes most of the data while the cluster handles more than 20 puts per second.',
      impact: 'The database grows faster, and watchers have more events to process.',
      diagnosis: [
        'Open Revisions to see what the manager writes. Repeated writes that change nothing indicate a hot loop.',
      ],
      mitigation: ['Fix or throttle the controller. If the load is expected, raise the threshold.'],
    },
  ),
]
