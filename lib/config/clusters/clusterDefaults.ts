import { dayMs } from '../../core/time/lengths'

export const clusterDefaults = {
  name: 'default',
  statusIntervalMs: 1000,
  metricsIntervalMs: 5000,
  hashIntervalMs: 180_000,
  commitIntervalMs: 500,
  kubernetesPrefixes: ['/registry'],
  auditKeepMs: 90 * dayMs,
  keepLogsMs: 30 * dayMs,
} as const

/**
 * A configuration with more than 20 clusters is a fleet. In a fleet, the default intervals for scrapes, status writes
 * and idle alert evaluation are multiplied by this factor (ADR 0045).
 */
export const fleetFactor = (clusterCount: number): number => (clusterCount > 20 ? 3 : 1)

/** Shorter intervals overload the members. Longer ones leave the UI without recent data. */
export const intervalBoundsMs = {
  status: { min: 100, max: 60_000 },
  metrics: { min: 500, max: 600_000 },
  hash: { min: 5000, max: dayMs },
  commit: { min: 10, max: 5000 },
} as const

/** A shorter timeout marks busy members as down. A longer one delays the detection of an outage. */
export const timeoutSettingBoundsMs = { min: 100, max: 60_000 } as const

/** The default endpoint of etcdctl. It is used if other ETCDCTL_ variables are set, but no endpoint is. */
export const etcdctlDefaultEndpoint = '127.0.0.1:2379'
export const maxClusters = 2_000
/** Cluster names appear in URLs and file names. */
export const clusterNamePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/
/** Slightly more permissive than Kubernetes label names. */
export const labelNamePattern = /^[A-Za-z0-9][A-Za-z0-9._/-]{0,62}$/
export const maxLabelChars = 100
export const clusterNameRule = 'letters, digits, ".", "_" and "-", at most 63'

/** Alert rules are evaluated when their input changes, and at least this often, so that missing data is detected. */
export const alertIntervalMs = 5_000
export const alertIntervalBoundsMs = { min: 500, max: 60_000 } as const
