import { clusterScreens, type FoundScreen, type ScreenPath } from '@/app/_screens/screenPaths'
import {
  allHistoryHref,
  type EndpointName,
  endpointDenialReason,
  type Grant,
  routes,
  screenHref,
} from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'
import type { IconName } from '../Icon'

/** An entry of the sidebar. */
export interface NavSection {
  readonly id: string
  readonly title: string
  readonly icon: IconName
  /** The path of the same page for all clusters. */
  readonly allClustersPath?: string
  /** The section is hidden from users who may not call this endpoint. */
  readonly endpoint: EndpointName
  readonly tabs?: readonly (readonly [screen: ScreenPath, title: string, endpoint: EndpointName])[]
}

const sections: readonly NavSection[] = [
  {
    id: 'overview',
    title: 'Overview',
    icon: 'overview',
    allClustersPath: withBasePath('/clusters'),
    endpoint: 'clusters',
  },
  { id: 'incidents', title: 'Incidents', icon: 'incidents', endpoint: 'incidents' },
  { id: 'members', title: 'Members', icon: 'members', endpoint: 'members' },
  { id: 'metrics', title: 'Metrics', icon: 'metrics', endpoint: 'series' },
  { id: 'revisions', title: 'Revisions', icon: 'revisions', endpoint: 'activity' },
  { id: 'workloads', title: 'Workloads', icon: 'workloads', endpoint: 'workloads' },
  { id: 'workloads/releases', title: 'Helm releases', icon: 'releases', endpoint: 'releases' },
  { id: 'history', title: 'History', icon: 'history', allClustersPath: allHistoryHref({}), endpoint: 'changes' },
  { id: 'compare', title: 'Compare', icon: 'columns', endpoint: 'compare' },
  { id: 'keys', title: 'Keys', icon: 'keys', endpoint: 'keys' },
  { id: 'alerts', title: 'Alerts', icon: 'alerts', endpoint: 'alerts' },
  { id: 'settings', title: 'Settings', icon: 'settings', endpoint: 'retention' },
]

export const navSections: readonly NavSection[] = sections.map((one) => ({
  ...one,
  tabs: [...clusterScreens].flatMap(([path, { tab, section = path.split('/')[0] }]) =>
    tab && section === one.id ? [[path, ...tab] as const] : [],
  ),
}))

/** False for screens that do not depend on the time range. */
export const hasRange = (path: ScreenPath): boolean =>
  !/^(settings|record|history\/operations|workloads\/releases|alerts(?!\/(firing|history)))/.test(path)

/** Returns the sections that a user may see. All are returned while the user is unknown. */
export function visibleSections(
  user: Grant | null | undefined,
  hasKubernetes = true,
  isManaged = false,
): readonly NavSection[] {
  return navSections
    .filter(({ endpoint }) => user == null || endpointDenialReason(routes[endpoint], user) === null)
    .filter(({ id }) => hasKubernetes || !needsKubernetes(id))
    .map((section) => adaptTitle(section, hasKubernetes, isManaged))
}

export function adaptTitle(section: NavSection, hasKubernetes: boolean, isManaged = false): NavSection {
  if (section.id === 'members' && isManaged) return { ...section, title: 'Nodes', tabs: managedTabs }
  if (section.id === 'history' && isManaged)
    return { ...section, tabs: section.tabs?.filter(([path]) => path !== 'history/users') ?? [] }
  return section.id === 'workloads' && !hasKubernetes ? { ...section, title: 'Applications' } : section
}

/** Managed Kubernetes has no Log tab, because providers hide etcd's log. The command palette still opens the screen. */
const managedTabs: NonNullable<NavSection['tabs']> = [
  ['members', 'Nodes', 'workloads'],
  ['members/leases', 'Controller leaders', 'leases'],
]

/** Screens that show nothing for a cluster without Kubernetes. */
export const needsKubernetes = (screen: string): boolean => /^(workloads\/|history\/requests)/.test(screen)

/** Returns the path of a section. Without a cluster, it is the all-clusters page or else the home page. */
export function sectionPath(section: NavSection, cluster: string | null): string {
  return cluster !== null ? screenHref(cluster, section.id) : (section.allClustersPath ?? withBasePath('/'))
}

export function sectionOfScreen(found: FoundScreen | null): NavSection | null {
  if (found === null) return null
  const [id] = found.path.replace(/^all\//, '').split('/')
  return (
    navSections.find((section) => section.id === found.path) ??
    navSections.find((section) => section.id === (id || 'overview') || section.tabs?.some(([path]) => path === id)) ??
    null
  )
}
