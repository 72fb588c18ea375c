import { withoutBasePath } from '@/lib/core/basePath'

/** Screens of all clusters, by their whole address. */
const ofAllClusters = { '/': '', '/clusters': '', '/history': 'all/history' } as const

/**
 * Every other screen by its address below `/c/{cluster}/`; `*` stands for one part that the screen is given. Pure, so
 * that the server knows which addresses there are without loading a screen.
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

/** What each screen is given. */
export interface ScreenProps {
  /** Empty where the screen is of all clusters. */
  readonly cluster: string
  /** What stands for each `*` of its address. */
  readonly parts: readonly string[]
}

export interface FoundScreen {
  /** Empty: the table of all clusters. */
  readonly path: ScreenPath
  readonly cluster: string | null
  /** What stands for each `*`. */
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

/** A hand-made address may hold a broken escape; then the text stands for itself. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}
