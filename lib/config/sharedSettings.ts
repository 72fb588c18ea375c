import { retentionOf } from './clusters/retentionSettings'
import type { ReadConfig } from './file/configFile'
import type { ClusterSettings } from './settings'

/** Applies the file's top-level settings to every cluster, whether the file or the environment defines it. */
export function withSharedSettings(clusters: readonly ClusterSettings[], config: ReadConfig): ClusterSettings[] {
  const retention = retentionOf(config.content.retention, (name) => config.where(['retention', name]))
  const { health: healthRules, profiles } = config.content
  return clusters.map((cluster) => ({
    ...(healthRules && { healthRules }),
    ...(profiles && { profiles }),
    ...cluster,
    retention: cluster.retention ?? retention ?? undefined,
  }))
}
