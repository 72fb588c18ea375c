import { leaderChurnCondition as churn, leaderChurnRule } from '../../contract'
import { moveLeaderCommand } from '../../format/clusterCommands'
import { type BuiltInRule, compared, expression, latest, minute, number, rule, stateMeasure } from './build'

export const leaderRules: readonly BuiltInRule[] = [
  rule(
    'etcdNoLeader',
    expression({
      op: 'unless',
      left: latest('etcd_server_has_leader'),
      right: compared(latest('etcd_server_is_learner'), '==', number(1)),
    }),
    '==',
    [['critical', 0, minute]],
    {
      summary: '{{ cluster }}: {{ labels.member }} has no leader',
      description:
        'The member is running, but has no contact with a leader. Its writes fail, and its watches receive no new events.',
      meaning: 'A running voting member reports that it has no leader.',
      impact:
        'This member cannot serve writes or linearizable reads. If all members are affected, the cluster is unavailable.',
      diagnosis: [
        'If one member is affected, check its peer connections and peer certificates.',
        'If all members are affected, check Members for a lost quorum and for slow disks, which delay heartbeats and votes.',
      ],
      mitigation: [
        'Restore the peer network or restart the failed members. A leader is elected automatically once a majority can communicate.',
      ],
    },
  ),
  rule(
    'etcdHighNumberOfLeaderChanges',
    // Count only unplanned changes. With etcd's own counter, the handovers of a rolling upgrade would fire this rule.
    stateMeasure('recent-leader-changes'),
    '>=',
    [['warning', 4, 5 * minute]],
    {
      summary:
        '{{ cluster }}: {{ value }} leader changes in the last {{ window }} (threshold {{ threshold }}{{ labels.excluded }})',
      description: 'Frequent elections interrupt writes.',
      meaning:
        'The leader has changed many times in a short period. etcdscope excludes planned changes. The rule exported to Prometheus counts all changes.',
      impact: 'Writes pause during each election, and requests in flight can fail.',
      diagnosis: ['Review the leader changes on the alert page or on Members. Each one links to its likely causes.'],
      mitigation: [
        'Fix the most frequent cause, which is usually a slow disk, CPU starvation or an unreliable network.',
      ],
    },
    { enabled: false },
  ),
  rule(
    leaderChurnRule,
    churn.measure,
    churn.comparison,
    churn.thresholds.map(({ severity, value, forMs }) => [severity, value, forMs]),
    {
      summary: '{{ cluster }}: {{ labels.changes }} in the last {{ window }} (threshold {{ threshold }})',
      description:
        'Handovers that were seen to be planned are not counted. Changes of unknown type are{{ labels.cause }}.',
      meaning:
        'The cluster keeps electing new leaders, and maintenance does not explain it. Crashes of the leader count, and so do changes of unknown type, unless they fit one rolling restart, or etcdscope was stopped or overloaded at the time.',
      impact:
        'Writes pause during each election. Clients see timeouts, and Kubernetes controllers can lose their leases.',
      diagnosis: [
        'Review the leader changes on the alert page or on Members. Each one links to its likely causes.',
        'If the same member keeps losing leadership, check its disk latency, CPU and restarts.',
      ],
      mitigation: [
        `Fix the most frequent cause. In the meantime, \`${moveLeaderCommand()}\` moves leadership to a healthy member.`,
        'On a network with high latency, raise `--heartbeat-interval` and `--election-timeout` on all members.',
      ],
    },
  ),
  rule(
    'etcdUnplannedLeaderChange',
    stateMeasure('unplanned-leader-changes', 5 * minute),
    '>=',
    [['info', 1, 0]],
    {
      summary: '{{ cluster }}: {{ labels.latest }} from {{ labels.from }} to {{ labels.to }}',
      description: 'No planned handover was observed.',
      meaning: 'The cluster elected a new leader, and maintenance does not explain it.',
      impact: 'Writes paused until the election finished. A single change rarely causes lasting harm.',
      diagnosis: ['Open the leader change from the alert page to see its likely causes and their evidence.'],
      mitigation: ['No action is needed if the cluster is healthy and the change does not repeat.'],
    },
    { enabled: false },
  ),
]
