import { decodeUrlPart } from '@/app/_client/urlState'
import { withoutBasePath } from '@/lib/core/basePath'

/** Maps full URL paths to the screens that cover all clusters. */
const globalScreens = { '/': '', '/clusters': '', '/history': 'all/history' } as const

/**
 * The paths of the other screens, relative to `/c/{cluster}/`. `:name` matches one segment. This file imports no screen,
 * so that the server can check a path without loading one.
 */
const clusterScreenPaths = [
  'overview',
  'incidents',
  'incidents/:id',
  'metrics',
  'members',
  'members/incidents/:term',
  'members/leases',
  'members/leases/:epoch/:revision',
  'members/log',
  'revisions',
  'workloads',
  'workloads/configuration',
  'workloads/releases',
  'workloads/:kind/:namespace/:name',
  'history',
  'history/object',
  'history/requests',
  'keys',
  'compare',
  'alerts',
  'alerts/firing/:id',
  'alerts/rules',
  'alerts/rules/:id',
  'alerts/silences',
  'alerts/channels',
  'alerts/history',
  'record',
  'settings',
  'settings/connect',
  'settings/people',
  'settings/log',
  'settings/general',
] as const
export type ScreenPath = (typeof clusterScreenPaths)[number] | (typeof globalScreens)[keyof typeof globalScreens]

export interface ScreenProps {
  /** Empty for a screen that covers all clusters. */
  readonly cluster: string
  /** The values of the path's `:name` parameters, in order. */
  readonly parts: readonly string[]
}

export interface FoundScreen {
  /** Empty for the landing page, which lists all clusters. */
  readonly path: ScreenPath
  readonly cluster: string | null
  /** The values of the path's `:name` parameters, in order. */
  readonly parts: readonly string[]
}

/** The screen for a path, with or without the base path. Null if there is none. */
export function findScreen(requested: string): FoundScreen | null {
  const pathname = withoutBasePath(requested)
  const [, globalPath] = Object.entries(globalScreens).find(([url]) => url === pathname) ?? []
  if (globalPath !== undefined) return { path: globalPath, cluster: null, parts: [] }
  const [, root, cluster, ...segments] = pathname.split('/')
  if (root !== 'c' || !cluster || segments.length === 0) return null
  for (const path of clusterScreenPaths) {
    const pattern = path.split('/')
    const matches =
      pattern.length === segments.length &&
      pattern.every((part, i) => part === segments[i] || (part.startsWith(':') && segments[i]))
    if (!matches) continue
    const parts = segments.filter((_, i) => pattern[i]?.startsWith(':'))
    return { path, cluster: decodeUrlPart(cluster), parts: parts.map(decodeUrlPart) }
  }
  return null
}
