import { type BuiltInRule, minute, rule, stateMeasure } from './build'

export const recordingRules: readonly BuiltInRule[] = [
  rule(
    'etcdscopeSourceUnreachable',
    stateMeasure('source-reachable'),
    '<',
    [['critical', 1, 2 * minute]],
    {
      summary: '{{ cluster }}: recording has stopped',
      description: 'etcdscope is not recording this cluster, so other alerts for it may not fire.',
      meaning: "The cluster is unreachable, the cluster rejects etcdscope's requests, or no collector is running.",
      impact:
        'Other rules may have no data. Revisions that etcd compacts before recording resumes are lost from the history.',
      diagnosis: [
        'Read the exact cause in the notification, on Overview or in the output of `etcdscope status`.',
        'Run `etcdscope check` to test each step of the connection.',
      ],
      mitigation: [
        'Fix the network, certificate or credentials named in the cause, or start the collector. Recording resumes automatically.',
      ],
    },
    { missingData: 'fire' },
  ),
  rule('etcdscopeMembersUnobserved', stateMeasure('members-unobserved'), '>', [['warning', 0, minute]], {
    summary: '{{ cluster }}: cannot observe {{ value }} member(s) any more: {{ labels.cause }}',
    description:
      'etcdMembersDown, etcdInsufficientMembers, etcdNoLeader and the alerts on metrics cannot fire for {{ labels.members }}. Without the log of etcd, neither can etcdUnexplainedLeaderChurn.',
    meaning:
      'etcdscope still reaches the cluster, but has lost sight of members that it used to observe. This does not mean that they have failed.',
    impact:
      'Alerts on the health, leadership, database and latency of these members cannot fire. Changes are still recorded.',
    diagnosis: [
      'Read the cause in the notification or on Members.',
      'Check the permission for `pods/portforward`, the addresses in `metricsUrls`, or Prometheus and its scrapes.',
    ],
    mitigation: [
      'Restore the access that the cause names.',
      'To stop observing the members, remove `metricsPods`, `metricsUrls` or `prometheus` from the cluster. For a saved connection, run `etcdscope connect` again.',
    ],
  }),
  rule(
    'etcdscopeWatchdog',
    stateMeasure('source-reachable'),
    '>=',
    [['info', 0, 0]],
    {
      summary: '{{ cluster }}: etcdscope is evaluating rules and sending notifications',
      description: 'This alert always fires. If its notifications stop, etcdscope or its database has failed.',
      meaning: 'This alert always fires, as a heartbeat for an external monitor.',
      impact: 'None while it fires. If its notifications stop, no other alert is sent either.',
      diagnosis: ['If the notifications stop, check that etcdscope is running and can write to its database.'],
      mitigation: ["Send it to a dead man's switch through a channel with a short repeat interval."],
    },
    { enabled: false, missingData: 'fire' },
  ),
  rule('etcdscopeSizeLimitReached', stateMeasure('size-limit-reached'), '>', [['warning', 0, 0]], {
    summary: "{{ cluster }}: etcdscope's size limit {{ labels.effect }}",
    description: '{{ labels.reason }}',
    meaning: "etcdscope's database exceeds `retention.maxDatabaseSize`, and removing routine data is not enough.",
    impact:
      'What is kept forever stays, so the disk can fill. If configuration has a retention period, its oldest changes are removed a day after the first alert, provided that this meets the limit.',
    diagnosis: ['Read the result of the last retention run in Settings.'],
    mitigation: [
      'Raise `retention.maxDatabaseSize`, and enlarge the volume if necessary.',
      'To let the limit remove configuration changes, set `retention.configuration` to a period.',
      'To keep a copy of the changes, run `etcdscope export-changes`.',
    ],
  }),
  rule(
    'etcdscopeRecordingBehind',
    stateMeasure('recording-lag-seconds'),
    '>',
    [
      ['warning', 60, 2 * minute],
      ['critical', 600, 2 * minute],
    ],
    {
      summary: '{{ cluster }}: recording is {{ value }} behind',
      description: 'Revisions that etcd compacts before they are recorded are lost from the history.',
      meaning: 'The newest changes in the cluster have not been recorded yet.',
      impact:
        'The dashboard and alerts on changes are delayed. If etcd compacts the missing revisions first, the history has a gap.',
      diagnosis: [
        'Check the recording status on Overview.',
        "Check the collector's log and CPU, and the free space and latency of its database.",
      ],
      mitigation: [
        'Give the collector more CPU or faster storage. A longer compaction interval in etcd gives it more time to catch up.',
      ],
    },
  ),
  rule('etcdscopeRecordingGap', stateMeasure('gap-revisions', 15 * minute), '>', [['warning', 0, 0]], {
    summary: '{{ cluster }}: up to {{ value }} revision(s) missing from the history',
    description: '{{ labels.reason }}',
    meaning:
      'etcdscope could not read a range of revisions, usually because etcd compacted them while recording was stopped. A gap of single Kubernetes resources counts only if a change could not be recovered, other than one of an Event or a Lease. Each gap has its own alert.',
    impact: 'The individual changes in the gap cannot be recovered. The history after the gap is complete.',
    diagnosis: ['Open Settings > Integrity to see the range and the cause of the gap.'],
    mitigation: ['Keep etcdscope running continuously, or configure etcd to keep more history before it compacts.'],
  }),
]
