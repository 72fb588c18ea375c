import type { Cluster } from '@/lib/contract'
import { hasFailingStorage, hasNeverConnected } from '@/lib/format/clusterHealth'
import type { FoundScreen } from './screenPaths'

/** The screens that have no URL. Each takes the place of another screen, depending on the state of the cluster. */
export type FallbackScreen = 'not-connected' | 'nodes' | 'storage'

/** Returns the screen that replaces the requested one, and its cluster. Returns null to keep the requested screen. */
export function replacementOf(
  { path, cluster: name }: Pick<FoundScreen, 'path' | 'cluster'>,
  clusters: readonly Cluster[],
): { readonly path: FallbackScreen; readonly cluster: string } | null {
  const shown = clusters.filter((one) => name === null || one.name === name)
  const [first] = shown
  if (first === undefined || /^(alerts|settings|$)/.test(path)) return null
  // Keep the member screens if there is member data. They work without history, as when etcd denies key reads.
  const hasPrometheus = first.prometheus !== undefined
  const showsMembers =
    (first.quorum.voters > 0 || hasPrometheus) && /^(members(?!\/leases)|metrics|incidents)/.test(path)
  const showsOutage = hasFailingStorage(first) && path.startsWith('incidents')
  if (shown.every(hasNeverConnected) && !showsMembers && !showsOutage)
    return { path: 'not-connected', cluster: first.name }
  if (first.source !== 'apiserver' || first.quorum.voters > 0) return null
  if (path === 'members') return { path: 'nodes', cluster: first.name }
  // Keep the Metrics screen if Prometheus supplies etcd's own metrics.
  return path === 'metrics' && !hasPrometheus ? { path: 'storage', cluster: first.name } : null
}
