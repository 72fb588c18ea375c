import { join } from 'node:path'
import { z } from 'zod'
import { dayMs } from '../../core/time/lengths'
import type { ClusterSettings } from '../settings'
import { clusterDefaults } from './clusterDefaults'

export const demoClusterName = 'demo'

/** The length of the history that the demo generates at its start. */
export const demoHistoryMs = 70 * 60_000

const key = z.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array)

/** A message to the demo process. If `history` is set, the demo starts over and writes its history to that database. */
export const demoMessage = z.object({
  history: z.object({ databaseUrl: z.string(), fingerprintKey: key, secretKey: key }).optional(),
})
export type DemoMessage = z.infer<typeof demoMessage>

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
      : { audit: { logFile: auditLogIn(folder), keepMs: 7 * dayMs, addresses: 'whole' as const } }),
    demo: true,
  }
}
