import { kubectl, unknownContext } from '../../format/clusterCommands'
import { aggregated, type BuiltInRule, compared, expression, hour, minute, number, rule, state } from './build'

export const auditRules: readonly BuiltInRule[] = [
  rule(
    'ConfigurationChanged',
    {
      kind: 'changes',
      where: {
        resources: ['configmaps', 'deployments', 'daemonsets', 'statefulsets'],
        namespaces: ['kube-system'],
        // The API server rewrites its own ConfigMaps at every start.
        notManagers: ['kube-apiserver'],
        significances: ['spec'],
        routine: false,
      },
      by: ['resource', 'namespace', 'name'],
      windowMs: 5 * minute,
    },
    '>',
    [['info', 0, 0]],
    {
      summary:
        '{{ cluster }}: {{ labels.resource }} {{ labels.namespace }}/{{ labels.name }} changed: {{ labels.summary }}',
      description: 'Changed by {{ labels.author }} at revision {{ labels.revision }}.',
      meaning:
        'A ConfigMap or workload in kube-system was changed. Create a similar rule to watch other resources, namespaces or fields.',
      impact: 'Changes in kube-system can affect DNS, networking and other services of the whole cluster.',
      diagnosis: ['Open the object in History to see the diff and its author.'],
      mitigation: ['If the change was not intended, download the previous version from History and apply it.'],
    },
  ),
  rule(
    'ConfigurationDrift',
    { kind: 'state', state: 'hand-edits-in-effect' },
    '>',
    [['warning', 0, 15 * minute]],
    {
      summary: '{{ cluster }}: {{ labels.resource }} {{ labels.object }} differs from what {{ labels.tool }} applied',
      description: 'Hand edits in effect: {{ value }}. The latest: {{ labels.latest }}',
      meaning:
        'An object that Helm, Argo CD or Flux manages was edited or deleted by hand, and that is still in effect.',
      impact: 'The next release can undo the edit or fail with a conflict, and a rebuilt cluster will lack it.',
      diagnosis: ['Open Drift under Workloads, or run `etcdscope drift`, to see the fields and their authors.'],
      mitigation: ['Put the change into the chart or the repository and release it, or roll the edit back.'],
    },
    // Most clusters have old hand edits, which would all fire at once.
    { enabled: false, groupBy: ['namespace'] },
  ),
  rule(
    'SecretNotRotated',
    expression(aggregated('count', compared(state('secret-age-days'), '>', number(365)))),
    '>',
    [['info', 0, hour]],
    {
      summary: '{{ cluster }}: {{ value }} Secret(s) not rotated for a year',
      description: 'The content of these Secrets is older than 365 days. Helm release Secrets are excluded.',
      meaning: 'The content of at least one Secret has not changed for more than 365 days.',
      impact: 'A leaked credential may stay valid until it is rotated.',
      diagnosis: ['Preview a new rule on the state `secret-age-days` to list each Secret with its age.'],
      mitigation: ['Rotate the credentials, and delete Secrets that are no longer used.'],
    },
  ),
  rule(
    'WriteOutsideApiserver',
    { kind: 'state', state: 'outside-writes', windowMs: 10 * minute },
    '>',
    [['warning', 0, 0]],
    {
      summary: '{{ cluster }}: {{ labels.key }} was written directly to etcd',
      description: 'The object lacks metadata that the API server would have set: {{ labels.summary }}',
      meaning: 'A Kubernetes object appears to have been written to etcd without going through the API server.',
      impact: 'Such a write bypasses Kubernetes authorization, admission control and audit logging.',
      diagnosis: [
        'Open the key in History to see what changed.',
        'Check who has etcd credentials, and whether a restore or migration tool was running.',
      ],
      mitigation: [
        'If the write was not authorized, treat it as a security incident. Restore the object and rotate the etcd credentials.',
      ],
    },
  ),
  rule('AuditLogStopped', { kind: 'state', state: 'audit-silent-seconds' }, '>', [['warning', 600, 0]], {
    summary: '{{ cluster }}: no audit events have arrived for {{ value }}',
    description: 'Writes that the audit log normally covers go on, so changes are recorded without their authors.',
    meaning:
      'The audit log of the API server has stopped reaching etcdscope. The alert ends after 24 hours without events.',
    impact: 'Changes in this time have no author, and exports report the time as not covered.',
    diagnosis: [
      'Open History > Requests to see when the last event arrived, and whether batches were rejected.',
      'Check the audit policy, the webhook or the log shipper, and the log of the API server.',
    ],
    mitigation: ['Restore the delivery. If the API server wrote a log file meanwhile, import it to add the authors.'],
  }),
  rule('RBACWidened', { kind: 'state', state: 'rbac-widened', windowMs: 10 * minute }, '>', [['warning', 0, 0]], {
    summary:
      '{{ cluster }}: {{ labels.kind }} {{ labels.namespace }}/{{ labels.name }} {{ labels.qualifier }}grants more permissions: {{ labels.summary }}. {{ labels.gains }}',
    description: 'Changed by {{ labels.author }} at revision {{ labels.revision }}: {{ labels.summary }}',
    meaning:
      'A write gave a subject a new permission, directly or through a binding or aggregation. A role that gained permissions and a binding that gained subjects are reported even if no subject can do more.',
    impact: 'A user, group or service account has more access than before.',
    diagnosis: [
      'Open the object in History to compare its rules, labels and subjects before and after the change.',
      `If the alert says "possibly", or its list is truncated, check a subject with \`${kubectl(unknownContext)} auth can-i --list --as NAME\`.`,
    ],
    mitigation: ["If the change was not approved, revert it and review the subject's requests in the audit log."],
  }),
  rule(
    'etcdAccessWidened',
    { kind: 'state', state: 'etcd-access-widened', windowMs: 10 * minute },
    '>',
    [['warning', 0, 0]],
    {
      summary: '{{ cluster }}: access to etcd was widened: {{ labels.summary }}',
      description: 'The alert expires by itself, whether or not the change is undone.',
      meaning: "One of etcd's own users gained a permission or the root role, or authentication was disabled.",
      impact: 'A client can read or write more keys than before. Without authentication, every client can do anything.',
      diagnosis: [
        'Open History > etcd users to see each change and when it was made.',
        'etcd does not report who made it. Check who has the credentials of a user with the root role.',
      ],
      mitigation: [
        'If the change was not approved, undo it with etcdctl, and change the passwords of all users with the root role.',
      ],
    },
  ),
]
