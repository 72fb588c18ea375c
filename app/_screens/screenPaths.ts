import { decodeUrlPart } from '@/app/_client/urlState'
import type { RouteName } from '@/lib/contract/plain'
import { withoutBasePath } from '@/lib/core/basePath'

/** Maps full URL paths to the screens that cover all clusters. */
const globalScreens = { '/': '', '/clusters': '', '/history': 'all/history' } as const

interface ScreenEntry {
  /** The label of the screen's tab, and the endpoint that a user must be allowed to call to see it. */
  readonly tab?: readonly [title: string, endpoint: RouteName]
  /** The sidebar entry. Defaults to the first segment of the path. */
  readonly section?: string
  /** The command palette finds a tab by these words, in addition to its title. */
  readonly keywords?: string
  /** The title in the command palette, if it differs from the tab's. */
  readonly title?: string
}

/**
 * The other screens by their path below `/c/{cluster}/`, in the order of their tabs. `:name` matches one segment. This
 * file imports no screen, so that the server can check a path without loading one.
 */
const entries = {
  overview: {},
  incidents: {},
  'incidents/:id': {},
  metrics: {},
  members: { tab: ['Members', 'members'], title: 'etcd leader elections', keywords: 'raft term' },
  'members/incidents/:term': {},
  'members/leases': {
    tab: ['Leaders and leases', 'leases'],
    keywords: 'lock election holder failover controller ttl users roles permissions',
  },
  'members/leases/:epoch/:revision': {},
  'members/log': {
    tab: ['Log', 'logLines'],
    title: 'etcd log',
    keywords: 'logs lines slow expensive requests crash panic',
  },
  revisions: {},
  workloads: { tab: ['Workloads', 'workloads'] },
  'workloads/releases': {
    tab: ['Helm releases', 'releases'],
    section: 'workloads/releases',
    keywords: 'chart upgrade install rollback',
  },
  'workloads/drift': { tab: ['Drift', 'drift'], keywords: 'hand manual edits helm argo cd flux gitops out of sync' },
  'workloads/configuration': {
    tab: ['Stale config', 'podConfig'],
    keywords: 'pods old configuration secret configmap outdated restart',
  },
  'workloads/:kind/:namespace/:name': {},
  history: { tab: ['Changes', 'changes'] },
  'history/object': {},
  'history/operations/:id': {},
  compare: { tab: ['Compare', 'compare'], title: 'Compare times or environments', keywords: 'diff rollback restore' },
  'history/requests': {
    tab: ['Requests', 'requests'],
    keywords: 'audit log who reads clients refused exec shell secrets apiserver load',
  },
  'history/users': {
    tab: ['etcd users', 'authChanges'],
    title: "Changes of etcd's users and roles",
    keywords: 'auth authentication grant root permissions access',
  },
  keys: {},
  alerts: { tab: ['Firing', 'alerts'] },
  'alerts/firing/:id': {},
  'alerts/rules': { tab: ['Rules', 'alertRules'], title: 'Alert rules', keywords: 'thresholds conditions' },
  'alerts/rules/:id': {},
  'alerts/silences': { tab: ['Silences', 'silences'], keywords: 'mute maintenance quiet' },
  'alerts/channels': { tab: ['Channels', 'channels'], keywords: 'slack e-mail pagerduty webhook alertmanager notify' },
  'alerts/history': { tab: ['History', 'alertHistory'] },
  settings: { tab: ['Storage', 'retention'], title: 'Retention', keywords: 'keep delete old space disk size' },
  record: {
    tab: ['Integrity', 'verify'],
    section: 'settings',
    keywords: 'record missing proof prove verify hash chain audit gaps complete',
  },
  'settings/connect': {
    tab: ['Connection', 'checkConnection'],
    title: 'Connect a cluster',
    keywords: 'add connection test endpoint tls certificate check tour',
  },
  'settings/people': { tab: ['Users and tokens', 'users'], keywords: 'people access sign in password api token' },
  'settings/log': { tab: ['Operator log', 'operatorLog'], keywords: 'who changed what audit' },
  'settings/general': {
    tab: ['General', 'about'],
    title: 'General settings',
    keywords: 'about version rename archive delete cluster',
  },
} as const satisfies Record<string, ScreenEntry>
export type ScreenPath = keyof typeof entries | (typeof globalScreens)[keyof typeof globalScreens]
export const clusterScreens = new Map(Object.entries(entries) as [ScreenPath, ScreenEntry][])

/** These screens show what members reported, so their default range starts when etcdscope began to poll the members. */
export const rangeFitOf = (path: ScreenPath) =>
  /^(overview|incidents|members|metrics|$)/.test(path) ? 'members' : 'history'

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
  // Users shorten the link of an alert to reach the list.
  if (/^alerts\/firing\/?$/.test(segments.join('/')))
    return { path: 'alerts', cluster: decodeUrlPart(cluster), parts: [] }
  for (const path of clusterScreens.keys()) {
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

/** Like `findScreen`, but the landing page shows the overview of the only cluster. */
export const shownScreen = (pathname: string, onlyCluster: string | null | undefined): FoundScreen | null =>
  onlyCluster && withoutBasePath(pathname) === '/'
    ? { path: 'overview', cluster: onlyCluster, parts: [] }
    : findScreen(pathname)
