import { recoveryAdvice } from '../../format/recovery/distributions'
import {
  type BuiltInRule,
  both,
  compared,
  expression,
  minute,
  number,
  rule,
  second,
  state,
  stateMeasure,
} from './build'

export const incidentRule = 'etcdIncident'
export const incidentDescription = 'etcdscope has found an incident. Its page has the evidence and the next step.'
export const incidentSummary = '{{ cluster }}: {{ labels.title }}'

export const memberRules: readonly BuiltInRule[] = [
  rule(
    incidentRule,
    stateMeasure('incident-severity'),
    '>=',
    // Wait 10 seconds for evidence to arrive, so that the notification can name the incident's cause.
    [
      ['warning', 1, 10 * second],
      ['critical', 2, 10 * second],
    ],
    {
      summary: incidentSummary,
      description: incidentDescription,
      meaning:
        'Clients see slow or failing requests, or a detector has found a condition that leads to them. Routine compaction and rolling restarts do not count.',
      impact: 'The incident lists the members whose clients are affected. A critical one affects the whole cluster.',
      diagnosis: [
        'Open Incidents, and read the evidence for and against the first cause.',
        "If the cause is unknown, compare the members' metrics before and during the incident, and read etcd's log.",
      ],
      mitigation: ['Follow the next step of the first cause.'],
    },
    // Give each incident its own notification group, so that it does not wait for the previous one's group interval.
    { groupBy: ['incident'] },
  ),
  rule('etcdMembersDown', expression(state('members-down')), '>', [['warning', 0, 20 * minute]], {
    summary: '{{ cluster }}: {{ value }} member(s) down or unreachable',
    description: 'At least one voting member is not responding or is disconnected from its peers.',
    meaning: 'A member has been unreachable for longer than a restart normally takes.',
    impact: 'The cluster tolerates fewer failures. It keeps serving requests while a majority of voting members is up.',
    diagnosis: [
      'Open Members to see which member is down and since when.',
      'Check the etcd process, its log, the host and the network between the members.',
    ],
    mitigation: ['Restart the member or repair its host.', recoveryAdvice.replace],
  }),
  rule('etcdInsufficientMembers', expression(state('quorum-lost')), '>', [['critical', 0, 3 * minute]], {
    summary: '{{ cluster }}: quorum lost, or no member reachable',
    description:
      'Without a quorum, the cluster cannot serve writes or linearizable reads. This alert also fires if etcdscope cannot reach any member.',
    meaning:
      'Fewer than a majority of the current voting members respond and have a leader. Learners and removed members do not count.',
    impact:
      'Writes and linearizable reads fail. In Kubernetes, running Pods continue, but nothing can be scheduled or changed.',
    diagnosis: [
      'Open Members to see which members are down.',
      'Run `etcdctl endpoint health` from another host to rule out a network problem between etcdscope and the cluster.',
    ],
    mitigation: [recoveryAdvice.keepOptions, recoveryAdvice.plan, recoveryAdvice.restore],
  }),
  rule(
    'etcdQuorumAtRisk',
    expression(both(state('failures-tolerated'), compared(state('voting-members'), '>', number(2)))),
    '<',
    [['warning', 1, 3 * minute]],
    {
      summary: '{{ cluster }}: the cluster cannot tolerate another member failure',
      description: 'No spare voting member is left. Members that were added but have not started count as failed.',
      meaning: 'The cluster has no more healthy voting members than it needs for a quorum.',
      impact: 'One more failure or restart stops all writes.',
      diagnosis: ['Open Members and look for members that are down or were added but never started.'],
      mitigation: [
        'Pause upgrades and other maintenance. Do not restart a healthy member.',
        'Recover the failed member, or remove it before you add its replacement.',
      ],
    },
  ),
  // Wait 30 seconds, because after a restore all members report a new cluster ID until etcdscope starts a new epoch.
  rule('etcdClusterIdMismatch', { kind: 'state', state: 'cluster-id-mismatch' }, '>', [['critical', 0, 30 * second]], {
    summary:
      '{{ cluster }}: endpoint {{ labels.endpoint }} belongs to cluster {{ labels.cluster_id }}, expected {{ labels.expected_cluster_id }}',
    description: 'Clients that use this endpoint read and write the data of a different cluster.',
    meaning:
      'An endpoint responds with a different cluster ID. Usually a member lost its data directory and started a new cluster.',
    impact:
      'Clients of this endpoint see empty or different data, and their writes do not reach the original cluster. etcdscope does not record from it.',
    checksFirst: true,
    diagnosis: [
      'Run `etcdctl endpoint status --write-out=fields` against each endpoint and compare the cluster IDs. etcdctl prints them in decimal.',
      'Check the data directory and the `--initial-cluster` flags of that member.',
    ],
    mitigation: [
      'Stop the member and move its data directory to a safe place. It may contain writes that the original cluster lacks.',
      recoveryAdvice.replace,
      "If the endpoint is meant to serve another cluster, remove it from this cluster's endpoints in etcdscope.",
    ],
  }),
  rule('etcdMemberLagging', { kind: 'state', state: 'applied-lag' }, '>', [['warning', 5_000, 2 * minute]], {
    summary: '{{ cluster }}: {{ labels.member }} is {{ value }} Raft entries behind',
    description: 'The member applies entries more slowly than the cluster commits them.',
    meaning: 'The applied index of one member is far behind that of the other members.',
    impact:
      'Serializable reads from this member are stale. With more than 5,000 committed entries unapplied, it rejects writes with "too many requests". A member that falls behind the leader\'s retained log needs a full snapshot, which loads both.',
    diagnosis: [
      "Compare the member's disk latency with that of the other members on Members.",
      'Check its CPU, and look for "took too long" in its log.',
    ],
    mitigation: ['Give the member more CPU or a faster disk, or reduce the write rate.'],
  }),
  rule('etcdHashDivergence', { kind: 'state', state: 'hash-divergence' }, '>', [['critical', 0, 0]], {
    summary: '{{ cluster }}: {{ labels.finding }}',
    description:
      'Two checks found a different revision at the same Raft index, or a different hash at the same revision.',
    meaning: 'The members do not store the same data.',
    impact: 'Clients can get different results depending on the member that serves the request.',
    diagnosis: [
      'Open Members to see which members differ. The alert names a member only if a majority of the voters outvotes it.',
      'Confirm with `etcdctl endpoint hashkv --cluster --rev=REVISION`, using a recent revision.',
    ],
    mitigation: [
      'Run `etcdctl snapshot save FILE` against every running member, and do not stop or replace one before that.',
      'Run `etcdscope recover`. Its steps compare the snapshots with each other and with the recorded history.',
      'If no majority decides, name the member with the right data in `etcdscope recover --intact NAME`.',
      'Add a member again only while a member with the right data leads, because it gets the data of the leader.',
    ],
  }),
]
