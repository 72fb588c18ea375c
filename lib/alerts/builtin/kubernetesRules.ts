import { type BuiltInRule, hour, minute, rule, second, stateMeasure } from './build'

export const kubernetesRules: readonly BuiltInRule[] = [
  rule(
    'WorkloadNotConverged',
    stateMeasure('workload-unconverged-seconds'),
    '>',
    [['warning', 900, minute]],
    {
      summary:
        '{{ cluster }}: {{ labels.kind }} {{ labels.namespace }}/{{ labels.name }} has not converged for {{ value }}',
      description: '{{ labels.message }}',
      meaning:
        'A workload or custom resource has been Progressing or Degraded for a long time. A failed run counts until the same work succeeds.',
      impact: 'The workload may be running an old version or too few replicas.',
      diagnosis: [
        'Open the workload on Workloads. Compare desired and actual state, and read the Pod statuses and events.',
      ],
      mitigation: [
        'Fix the reported cause, such as a missing image or Secret. If it is unclear, read the log of the failing Pod or of the operator.',
      ],
    },
    { groupBy: ['namespace'] },
  ),
  rule(
    'WorkloadRolloutFailed',
    stateMeasure('rollout-failed'),
    '>',
    [['warning', 0, 30 * second]],
    {
      summary: '{{ cluster }}: the rollout of {{ labels.kind }} {{ labels.namespace }}/{{ labels.name }} has failed',
      description: '{{ labels.message }}',
      meaning: 'A rollout has failed, for example by exceeding its progress deadline.',
      impact: 'The new version is not fully available. Old Pods may still be serving.',
      diagnosis: ['Open the workload on Workloads to see what changed, who changed it and why the new Pods fail.'],
      mitigation: ['Fix the change, or use the rollback that the workload page offers.'],
    },
    { groupBy: ['namespace'] },
  ),
  rule(
    'DeletionHangs',
    stateMeasure('deletion-hangs-seconds'),
    '>',
    [['warning', 900, minute]],
    {
      summary: '{{ cluster }}: {{ labels.resource }} {{ labels.object }} has been stuck in deletion for {{ value }}',
      description: 'Something that must clean up before the deletion has not finished.',
      meaning: 'An object still exists long after its deletion was requested.',
      impact: 'Its name cannot be reused, and it can block the deletion of its namespace.',
      diagnosis: ['Open Problems on the overview for the cause, and Workloads for what the deletion waits for.'],
      mitigation: [
        'Repair the controller or API. Remove a finalizer manually only after you have done its cleanup yourself.',
      ],
    },
    { groupBy: ['namespace'] },
  ),
  rule('WritersFight', stateMeasure('writers-fight', hour), '>=', [['warning', 10, 0]], {
    summary:
      '{{ cluster }}: {{ labels.field }} of {{ labels.resource }} {{ labels.namespace }}/{{ labels.name }} keeps changing back',
    description:
      'It returned to an earlier value {{ value }} times in the last {{ window }}, written by {{ labels.managers }}.',
    meaning: 'Controllers or tools keep setting the same field to different values.',
    impact: 'The object never settles, which can cause repeated scaling or rollouts.',
    diagnosis: ['Open Revisions to see the field and both managers.'],
    mitigation: [
      'Give the field one owner. For example, remove `spec.replicas` from the manifest of an autoscaled Deployment.',
    ],
  }),
  rule('ControlPlaneComponentStopped', stateMeasure('controller-stopped-seconds'), '>', [['critical', 0, 5 * second]], {
    summary: '{{ cluster }}: {{ labels.component }} has not renewed its Lease for {{ value }}',
    description: 'No instance has taken over. {{ labels.effect }}',
    meaning:
      'The Lease of the controller manager or the scheduler has expired, and other Leases were renewed for another minute. A handover does not count, and neither does a time without any recorded renewal.',
    impact:
      'Without a controller manager, workloads are not scaled and failed Nodes are not noticed. Without a scheduler, new Pods get no Node.',
    diagnosis: [
      'Run `kubectl get leases -n kube-system` to see which host was the last holder.',
      "Read the component's log on that host. Look for an expired certificate, an invalid flag or a lack of memory.",
    ],
    mitigation: [
      'Start the component. On a managed cluster, contact the provider.',
      'If the component now runs without leader election, delete its Lease.',
    ],
  }),
  rule('NodeNotReady', stateMeasure('node-not-ready'), '>', [['warning', 0, 5 * minute]], {
    summary: '{{ cluster }}: Node {{ labels.name }} is not ready',
    description: '{{ labels.message }}',
    meaning: 'The Ready condition of a Node is false or unknown.',
    impact: 'No new Pods are scheduled on the Node. By default, its Pods are evicted after 5 minutes.',
    diagnosis: ['Run `kubectl describe node NAME`. Check that the kubelet is running and can reach the API server.'],
    mitigation: ['Restart the kubelet or the container runtime, or drain and replace the Node.'],
  }),
]
