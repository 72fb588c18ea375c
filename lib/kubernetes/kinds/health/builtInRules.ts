import type { HealthRule } from '../../../core/cluster/healthRule'

/** Health rules for well-known operators whose status conventions.ts misreads. They follow each API's reference. */
export const builtInHealthRules: readonly HealthRule[] = [
  {
    group: 'argoproj.io',
    kinds: ['Application'],
    ignoreConditions: ['OrphanedResourceWarning', 'SharedResourceWarning', 'RepeatedResourceWarning'],
    checks: [
      { field: 'status.health.status', in: ['Missing'], health: 'Degraded', reason: 'ResourcesMissing' },
      { field: 'status.operationState.phase', in: ['Running'], health: 'Progressing', reason: 'Syncing' },
      { condition: 'ComparisonError', health: 'Degraded' },
      { condition: 'InvalidSpecError', health: 'Degraded' },
      { condition: 'SyncError', health: 'Degraded' },
      { field: 'status.health.status', in: ['Degraded'], health: 'Degraded' },
      { field: 'status.health.status', in: ['Suspended'], health: 'Suspended' },
      { field: 'status.sync.status', in: ['OutOfSync'], health: 'Progressing' },
    ],
  },
  {
    group: 'argoproj.io',
    kinds: ['Rollout'],
    omitsZeroCounts: true,
    // The controller sets these to False during every rollout.
    ignoreConditions: ['Healthy', 'Completed'],
    checks: [
      { field: 'status.abort', in: [true], health: 'Degraded', reason: 'RolloutAborted' },
      { field: 'status.pauseConditions', health: 'Suspended', reason: 'RolloutPaused' },
    ],
  },
  {
    group: '*.toolkit.fluxcd.io',
    ignoreConditions: ['Remediated', 'Drifted'],
    checks: [{ condition: 'Stalled', health: 'Degraded' }],
  },
  {
    group: 'source.toolkit.fluxcd.io',
    kinds: ['HelmRepository'],
    checks: [{ field: 'spec.type', in: ['oci'], health: 'Healthy' }],
  },
  {
    group: 'cert-manager.io',
    kinds: ['Certificate', 'Issuer', 'ClusterIssuer'],
    // A certificate whose renewal fails stays Ready until it expires, so the Issuing condition is checked. With
    // server-side apply, a successful issuance also leaves Issuing False, but with the reason Issued.
    checks: [{ condition: 'Issuing', in: ['False'], unlessReason: 'Issued', health: 'Degraded' }],
  },
  {
    group: 'gateway.networking.k8s.io',
    kinds: ['Gateway', 'GatewayClass', 'HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'],
    checks: [
      { condition: 'ResolvedRefs', in: ['False'], health: 'Degraded' },
      { condition: 'Conflicted', health: 'Degraded' },
    ],
  },
  {
    group: 'kafka.strimzi.io',
    kinds: ['Kafka', 'KafkaConnect', 'KafkaConnector', 'KafkaTopic', 'KafkaUser', 'KafkaBridge', 'KafkaMirrorMaker2'],
    ignoreConditions: ['Warning'],
    checks: [
      { condition: 'ReconciliationPaused', health: 'Suspended' },
      { field: 'status.connectorStatus.tasks[*].state', in: ['FAILED'], health: 'Degraded', reason: 'TaskFailed' },
    ],
  },
  {
    group: 'postgresql.cnpg.io',
    kinds: ['Cluster'],
    checks: [
      { condition: 'cnpg.io/hibernation', health: 'Suspended' },
      { condition: 'ContinuousArchiving', in: ['False'], health: 'Degraded' },
      {
        field: 'status.phase',
        in: [
          'Failing over',
          'Switchover in progress',
          'Setting up primary',
          'Primary instance is being restarted in-place',
          'Primary instance is being restarted without a switchover',
          'Cluster upgrade delayed',
        ],
        health: 'Progressing',
      },
    ],
  },
  {
    group: 'postgresql.cnpg.io',
    kinds: ['Database', 'Publication', 'Subscription'],
    checks: [
      { field: 'status.applied', in: [false], health: 'Degraded', reason: 'NotApplied' },
      { field: 'status.applied', in: [true], health: 'Healthy' },
    ],
  },
  {
    group: 'monitoring.coreos.com',
    kinds: ['Prometheus', 'PrometheusAgent', 'Alertmanager', 'ThanosRuler'],
    checks: [{ condition: 'Available', in: ['Degraded'], health: 'Degraded' }],
  },
  {
    group: 'apps.kruise.io',
    kinds: ['CloneSet', 'StatefulSet'],
    omitsZeroCounts: true,
    checks: [{ field: 'spec.updateStrategy.paused', in: [true], health: 'Suspended', reason: 'Paused' }],
  },
  {
    group: 'keda.sh',
    kinds: ['ScaledObject', 'ScaledJob'],
    // Active is False while there is no work to scale for, which is not a failure.
    ignoreConditions: ['Active'],
    checks: [{ condition: 'Fallback', health: 'Degraded' }],
  },
  {
    group: 'longhorn.io',
    kinds: ['BackupTarget'],
    // Longhorn creates a default target, which stays unavailable until a user gives it a URL.
    checks: [{ field: 'spec.backupTargetURL', in: [''], health: 'Suspended', reason: 'NotConfigured' }],
  },
  {
    group: 'longhorn.io',
    kinds: ['Volume'],
    checks: [
      { field: 'status.robustness', in: ['faulted', 'degraded'], health: 'Degraded' },
      { field: 'status.robustness', in: ['healthy'], health: 'Healthy' },
    ],
  },
  {
    group: 'velero.io',
    kinds: ['Backup', 'Restore', 'BackupStorageLocation', 'Schedule'],
    checks: [{ field: 'status.phase', in: ['Enabled'], health: 'Healthy' }],
  },
]
