import { readHealthScripts } from './argoHealthChecks'
import { omittedClassNotes, retentionOf } from './clusters/retentionSettings'
import type { ReadConfig } from './file/configFile'
import type { ClusterSettings } from './settings'

/** Applies the file's top-level settings to every cluster, whether the file or the environment defines it. */
export function withSharedSettings(
  clusters: readonly ClusterSettings[],
  config: ReadConfig,
  folder: string,
): ClusterSettings[] {
  const retention = retentionOf(config.content.retention, (name) => config.where(['retention', name]))
  const { health: healthRules, profiles, argoHealthChecks: path } = config.content
  const healthScripts =
    path !== undefined && readHealthScripts({ subject: config.where(['argoHealthChecks']), path }, folder)
  return clusters.map((cluster) => ({
    ...(healthRules && { healthRules }),
    ...(healthScripts && { healthScripts }),
    ...(profiles && { profiles }),
    ...cluster,
    retention: cluster.retention ?? retention ?? undefined,
  }))
}

export const retentionNotes = ({ content, where }: ReadConfig): string[] => [
  ...omittedClassNotes(content.retention, () => where(['retention'])),
  ...(content.clusters ?? []).flatMap(({ retention }, at) =>
    omittedClassNotes(retention, () => where(['clusters', at, 'retention'])),
  ),
]
