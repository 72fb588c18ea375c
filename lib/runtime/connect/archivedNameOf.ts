import type { ClusterSettings } from '../../config/settings'
import type { ClusterRow } from '../../store'
import { identifyApiServer } from './identifyApiServer'

/**
 * Returns the archived cluster whose history came from this API server, which can have been renamed since. Of several, it is
 * the one that was disconnected last.
 */
export async function archivedNameOf(
  settings: ClusterSettings,
  archived: readonly ClusterRow[],
): Promise<string | undefined> {
  if (!settings.kubernetes || archived.length === 0) return undefined
  const { clusterId } = await identifyApiServer(settings, settings.kubernetes, undefined)
  if (clusterId === null) return undefined
  return archived
    .toSorted((a, b) => (b.archivedMs ?? 0) - (a.archivedMs ?? 0))
    .find(({ epochs }) => epochs.at(-1)?.etcdClusterId === clusterId)?.name
}
