import { type BuiltInRule, minute, rule, stateMeasure } from './build'

const failoverPage =
  'Open the leader change from Members, under Leaders and leases. It shows whether etcd had an election or a slow disk just before.'

export const applicationRules: readonly BuiltInRule[] = [
  rule(
    'ApplicationLeaderChurn',
    stateMeasure('unplanned-application-leader-changes', 15 * minute),
    '>=',
    [['warning', 4, 0]],
    {
      summary: '{{ cluster }}: {{ labels.application }} changed its leader {{ value }} times in the last {{ window }}',
      description:
        'The latest change was from {{ labels.from }} to {{ labels.to }}. Planned switchovers are not counted.',
      meaning: 'An application, an election or a Kubernetes Lease keeps changing its leader.',
      impact: 'The application does no work between two leaders.',
      diagnosis: [failoverPage, 'If etcd was healthy, check whether the leader crashes or is starved of CPU.'],
      mitigation: ['Fix the cause. If etcd is often slow for a few seconds, give the application a longer lease.'],
    },
  ),
  rule('ApplicationFailover', stateMeasure('application-failovers', 5 * minute), '>=', [['warning', 1, 0]], {
    summary: '{{ cluster }}: {{ labels.application }} failed over from {{ labels.from }} to {{ labels.to }}',
    description: 'Nobody requested this change of primary.',
    meaning: 'Patroni promoted a replica without a switchover or failover request.',
    impact: 'Connections were dropped. With asynchronous replication, the latest transactions can be lost.',
    diagnosis: [failoverPage, 'Read the Patroni log of the previous primary.'],
    mitigation: ['Check with `patronictl list` that the previous primary has returned as a replica.'],
  }),
  rule('ApplicationNoPrimary', stateMeasure('application-no-primary-seconds'), '>', [['critical', 60, 0]], {
    summary: '{{ cluster }}: {{ labels.application }} has had no primary for {{ value }}',
    description: '{{ labels.message }}',
    meaning: 'No running member of a Patroni cluster holds the leader key.',
    impact:
      'The database probably accepts no writes. With `failsafe_mode`, a primary that has lost etcd may still accept them.',
    diagnosis: [
      'Run `patronictl list`. Check whether the cluster is paused, or whether all replicas lag too far to be promoted.',
    ],
    mitigation: [
      'With `failsafe_mode`, first check on its host that the last primary has stopped. Otherwise, restore its connection to etcd.',
      'Start the primary, or promote a replica with `patronictl failover`.',
      'If the cluster was retired, remove its keys with `patronictl remove CLUSTER`.',
    ],
  }),
  rule('ApplicationNotConverged', stateMeasure('application-unconverged-seconds'), '>', [['warning', 900, minute]], {
    summary: '{{ cluster }}: {{ labels.application }} has not converged for {{ value }}',
    description: '{{ labels.message }}',
    meaning:
      'The actual state of an application has differed from its desired state for a long time. Replication lag is not included.',
    impact: 'A setting may not be in effect, or the application may have too few replicas.',
    diagnosis: ['Open Applications, or Workloads in a Kubernetes cluster, to compare the desired and actual state.'],
    mitigation: ['Restart the members with a pending restart, or bring back the missing ones.'],
  }),
]
