import { withoutBasePath } from '@/lib/core/basePath'

/** Maps full URL paths to the screens that cover all clusters. */
const ofAllClusters = { '/': '', '/clusters': '', '/history': 'all/history' } as const

/**
 * The paths of the other screens, relative to `/c/{cluster}/`. `*` matches one segment. This file imports no screen, so
 * that the server can check a path without loading one.
 */
const ofOneCluster = [
  'overview',
  'metrics',
  'members',
  'members/incidents/*',
  'members/leases',
  'members/leases/*/*',
  'revisions',
  'workloads',
  'workloads/configuration',
  'workloads/releases',
  'workloads/*/*/*',
  'history',
  'history/object',
  'history/requests',
  'keys',
  'compare',
  'alerts',
  'alerts/firing/*',
  'alerts/rules',
  'alerts/rules/*',
  'alerts/silences',
  'alerts/channels',
  'alerts/history',
  'record',
  'settings',
  'settings/connect',
  'settings/people',
  'settings/log',
] as const
export type ScreenPath = (typeof ofOneCluster)[number] | (typeof ofAllClusters)[keyof typeof ofAllClusters]

export interface ScreenProps {
  /** Empty for a screen that covers all clusters. */
  readonly cluster: string
  /** The segments that matched each `*` of the path. */
  readonly parts: readonly string[]
}

export interface FoundScreen {
  /** Empty for the table of all clusters. */
  readonly path: ScreenPath
  readonly cluster: string | null
  /** The segments that matched each `*`. */
  readonly parts: readonly string[]
}

/** The screen for a path, with or without the base path. Null if there is none. */
export function findScreen(requested: string): FoundScreen | null {
  const pathname = withoutBasePath(requested)
  const [, ofAll] = Object.entries(ofAllClusters).find(([address]) => address === pathname) ?? []
  if (ofAll !== undefined) return { path: ofAll, cluster: null, parts: [] }
  const [, root, cluster, ...given] = pathname.split('/')
  if (root !== 'c' || !cluster || given.length === 0) return null
  for (const path of ofOneCluster) {
    const wanted = path.split('/')
    const fits =
      wanted.length === given.length && wanted.every((part, i) => part === given[i] || (part === '*' && given[i]))
    if (!fits) continue
    const parts = given.filter((_, i) => wanted[i] === '*')
    return { path, cluster: decoded(cluster), parts: parts.map(decoded) }
  }
  return null
}

/** A hand-written URL may contain an invalid escape. Such a segment is used as it is. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}
