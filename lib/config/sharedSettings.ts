import type { ReadConfig } from './configFile'
import { retentionOf } from './retentionSettings'
import type { ClusterSettings } from './settings'

/** Applies the file's top-level settings to every cluster, whether the file or the environment defines it. */
export function withSharedSettings(clusters: readonly ClusterSettings[], config: ReadConfig): ClusterSettings[] {
  const retention = retentionOf(config.content.retention, (name) => config.where(['retention', name]))
  const healthRules = config.content.health
  return clusters.map((cluster) => ({
    ...(healthRules && { healthRules }),
    ...cluster,
    retention: cluster.retention ?? retention ?? undefined,
  }))
}
