/**
 * The titles are not part of the rules, so they are neither stored nor exported. They are looked up by name, so that an
 * edited or replaced built-in rule keeps its title, as it keeps its runbook.
 */
const titles: ReadonlyMap<string, string> = new Map(
  Object.entries({
    etcdIncident: 'etcd incident',
    etcdMembersDown: 'Members down',
    etcdInsufficientMembers: 'Quorum lost',
    etcdQuorumAtRisk: 'Quorum at risk',
    etcdClusterIdMismatch: 'Endpoint of another cluster',
    etcdMemberLagging: 'Member lagging',
    etcdHashDivergence: 'Member data differs',

    etcdNoLeader: 'No leader',
    etcdHighNumberOfLeaderChanges: 'Many leader changes',
    etcdUnexplainedLeaderChurn: 'Leader churn',
    etcdUnplannedLeaderChange: 'Unplanned leader change',

    etcdHighNumberOfFailedGRPCRequests: 'Requests failing',
    etcdHighNumberOfFailedGRPCRequestsOpenShift: 'Requests failing (OpenShift thresholds)',
    etcdGRPCRequestsSlow: 'Slow requests',
    etcdMemberCommunicationSlow: 'Slow network between members',
    etcdHighNumberOfFailedProposals: 'Raft proposals failing',
    etcdHighFsyncDurations: 'Slow disk syncs',
    etcdHighCommitDurations: 'Slow disk commits',
    etcdSlowWatchers: 'Slow watchers',
    etcdLeaseStorm: 'Too many new leases',
    etcdWriterDominates: 'One writer dominates',

    etcdAlarm: 'etcd alarm raised',
    etcdDatabaseQuotaLowSpace: 'Database almost full',
    etcdDatabaseQuotaLowSpaceOpenShift: 'Database filling up',
    etcdExcessiveDatabaseGrowth: 'Database growing fast',
    etcdQuotaFullSoon: 'Database full soon',
    etcdDatabaseHighFragmentationRatio: 'Database fragmented',
    etcdBackupTooOld: 'No recent snapshot',
    etcdBackupDataTooOld: 'Backup out of date',
    etcdBackupCheckFailed: 'Backup check failed',

    StorageRequestsSlow: 'Slow API server requests to etcd',
    StorageRequestsFailing: 'API server requests to etcd failing',
    ResourceUnreadable: 'Resource unreadable',
    KubernetesWritesStopped: 'Kubernetes writes stopped',
    TooManyObjects: 'Too many objects',

    etcdCertificateExpiring: 'Certificate expiring',

    etcdscopeSourceUnreachable: 'Recording stopped',
    etcdscopeMembersUnobserved: 'Members not observed',
    etcdscopeWatchdog: 'Alerting watchdog',
    etcdscopeSizeLimitReached: 'History size limit reached',
    etcdscopeRecordingBehind: 'Recording behind',
    etcdscopeRecordingGap: 'Gap in the history',
    // The main process sends these two without a rule.
    etcdscopeStorageFailing: 'History cannot be saved',
    etcdscopeDiskSpaceLow: 'Low disk space for the history',

    ApplicationLeaderChurn: 'Application leader churn',
    ApplicationFailover: 'Application failover',
    ApplicationNoPrimary: 'Application without a primary',
    ApplicationNotConverged: 'Application not in its desired state',

    WorkloadNotConverged: 'Workload not in its desired state',
    WorkloadRolloutFailed: 'Rollout failed',
    DeletionHangs: 'Deletion stuck',
    WritersFight: 'Field keeps changing back',
    ControlPlaneComponentStopped: 'Control plane component stopped',
    NodeNotReady: 'Node not ready',

    ServiceLostEndpoints: 'Service without endpoints',
    RouteUnavailable: 'Route unavailable',
    AutoscalerFailing: 'Autoscaler failing',
    VolumeClaimUnbound: 'Volume claim unbound',
    AdmissionWebhookFailing: 'Admission webhook failing',
    NodeDrainBlocked: 'Node drain blocked',
    HelmOperationAbandoned: 'Helm operation abandoned',
    RunawayObjectCreation: 'Runaway object creation',
    ClientLostPermission: 'Client lost a permission',

    ConfigurationChanged: 'Configuration changed',
    SecretNotRotated: 'Secret not rotated',
    ConfigurationDrift: 'Hand edit in effect',
    WriteOutsideApiserver: 'Write bypassed the API server',
    AuditLogStopped: 'Audit log stopped',
    RBACWidened: 'Permissions widened',
    etcdAccessWidened: 'Access to etcd widened',
  }),
)

/** The plain title for `rule.name` or `alert.rule`. Any other rule than a built-in one has its name as its title. */
export const ruleTitle = (name: string): string => titles.get(name) ?? name

export const isBuiltInTitle = (name: string): boolean =>
  [...titles.values()].some((title) => title.toLowerCase() === name.trim().toLowerCase())
