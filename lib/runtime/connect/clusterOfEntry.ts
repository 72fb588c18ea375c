import { configClusters } from '../../config/clusters/configClusters'
import type { Environment } from '../../config/environment'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import type { ClusterSettings } from '../../config/settings'
import { AppError } from '../../core/errors'

export interface EntryOptions {
  readonly env: Environment
  /** Maps the key of a setting to the flag or field that set it, for errors. */
  readonly subjectOf: (key: string) => string
  readonly origin: 'flags' | 'form'
}

/** Validates a connection that a user has just described. */
export function clusterOfEntry(entry: ConfigCluster, { env, subjectOf, origin }: EntryOptions): ClusterSettings {
  const config = {
    content: { clusters: [entry] },
    where: (path: readonly PropertyKey[]) => subjectOf(path.findLast((key) => typeof key === 'string') ?? ''),
  }
  const [cluster] = configClusters(config, { env, folder: process.cwd() })
  if (cluster === undefined) throw new AppError('INTERNAL', 'The settings define no cluster.')
  return { ...cluster, origin }
}
