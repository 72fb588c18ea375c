import { join } from 'node:path'
import type { ClusterSettings } from '../settings'
import { clusterDefaults } from './clusterDefaults'

export const demoClusterName = 'demo'

/** The path of the demo's audit log, given the demo's directory. */
export const auditLogIn = (folder: string): string => join(folder, 'audit.log')

/** The settings of the demo cluster. If the demo's directory is given as `folder`, its audit log is read too. */
export function demoCluster(endpoints: readonly string[], folder?: string): ClusterSettings {
  return {
    name: demoClusterName,
    endpoints,
    tls: null,
    auth: null,
    metricsUrls: [],
    statusIntervalMs: clusterDefaults.statusIntervalMs,
    metricsIntervalMs: clusterDefaults.metricsIntervalMs,
    hashIntervalMs: clusterDefaults.hashIntervalMs,
    kubernetesPrefixes: clusterDefaults.kubernetesPrefixes,
    ...(folder === undefined
      ? {}
      : { audit: { logFile: auditLogIn(folder), keepMs: 7 * 86_400_000, addresses: 'whole' as const } }),
    demo: true,
  }
}
