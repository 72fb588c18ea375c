import { resourceName } from '../../apiserver'
import type { ClusterSettings } from '../../config/settings'
import { anyResourceOf } from '../../contract'
import { mayRecordUnder } from '../../core/cluster/recordingScope'
import { groupPrefix, resourcesOfGroup } from '../../kubernetes'
import { inScope, resourceNamed } from './resourceScope'

/** These APIs compute their responses and store nothing. They are also the ones that are most often down. */
const metricsGroups = new Set(['metrics.k8s.io', 'custom.metrics.k8s.io', 'external.metrics.k8s.io'])

/**
 * Names what the history can lack because the discovery of a group fails. The keys of a built-in group do not contain
 * its name, so its resources are named one by one.
 */
export function undiscoveredResources(group: string, settings: ClusterSettings): string[] {
  if (metricsGroups.has(group)) return []
  const builtIn = resourcesOfGroup(group)
  if (builtIn.length > 0)
    return builtIn
      .map(({ resource, namespaced }) => ({ ...resourceNamed(resource), group, namespaced }))
      .flatMap(inScope(settings))
      .map(resourceName)
  const prefix = groupPrefix(settings.kubernetesPrefixes[0] ?? '/registry', group)
  return mayRecordUnder(settings.scope ?? null, prefix) ? [anyResourceOf(group)] : []
}
