/** In order of severity. etcd's `fatal` and `panic` levels are both `fatal`, because the process exits after either. */
export const logLevels = ['debug', 'info', 'warn', 'error', 'fatal'] as const
export type EtcdLogLevel = (typeof logLevels)[number]

/** The known messages of etcd's log. The names are stored, so they must not change. */
export const logKinds = [
  // One slow request can produce all three of these lines.
  'slow-apply',
  'slow-trace',
  'slow-call',
  'apply-failed',
  'slow-fsync',
  'late-heartbeat',
  'slow-read-index',
  'tick-missed',
  'clock-drift',
  'peer-unhealthy',
  'peer-inactive',
  'peer-active',
  'peer-stream-lost',
  'peer-buffer-full',
  'cluster-mismatch',
  'connection-rejected',
  'snapshot-sending',
  'snapshot-sent',
  'snapshot-failed',
  'snapshot-received',
  'backup',
  'compaction',
  'defrag-started',
  'defrag-finished',
  'quota-exceeded',
  'alarm',
  'corruption',
  'disk-full',
  'too-many-files',
  'lease-revoke-failed',
  'auth-enabled',
  'auth-failed',
  'invalid-token',
  'starting',
  'ready',
  'publish-failed',
  'database-locked',
  'signal',
  'stopped',
  'member-removed',
  'panic',
  'fatal',
  'process-exited',
  'election-started',
  'role-changed',
  'leader-elected',
  'leader-lost',
  'quorum-inactive',
  'higher-term',
  'vote-ignored',
  'leader-transfer',
  'configuration',
  'member-added',
  // Unlike `member-removed`, the members that remain log this one.
  'peer-removed',
  'other',
] as const
export type LogKind = (typeof logKinds)[number]

export const logSourceTypes = ['file', 'pod', 'push', 'import'] as const

/** The interval at which a collector confirms that it is still reading a log source. */
export const logSourceHeartbeatMs = 60_000
/** The most lines that are kept per cluster. */
export const maxLogLines = 200_000
