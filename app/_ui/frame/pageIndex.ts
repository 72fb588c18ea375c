import { metricPanels } from '@/app/_screens/metrics/metricPanels'
import { clusterScreens } from '@/app/_screens/screenPaths'
import { endpointDenialReason, type Grant, type RouteName, routes, screenHref } from '@/lib/contract/plain'
import type { IconName } from '../Icon'
import { navSections, needsKubernetes, sectionPath, visibleSections } from './navSections'

/** A screen, or a part of one, that the command palette finds by its title or keywords. */
export interface FoundPage {
  readonly title: string
  readonly note: string
  readonly icon: IconName
  readonly href: string
}

interface IndexEntry {
  readonly title: string
  readonly icon: IconName
  /** The path relative to the cluster's URL. */
  readonly screen: string
  readonly params?: Readonly<Record<string, string>>
  readonly keywords: string
  readonly endpoint: RouteName
}

function page(title: string, icon: IconName, screen: string, endpoint: RouteName, keywords: string): IndexEntry {
  return { title, icon, screen, endpoint, keywords }
}

const entries: readonly IndexEntry[] = [
  page('Report', 'download', 'incidents', 'report', 'incident cause diagnose slow share html postmortem'),
  ...metricPanels.map(({ id, title, group }) => ({
    ...page(title, 'metrics', 'metrics', 'series', `${group} metrics chart`),
    params: { panel: id },
  })),
  ...navSections.flatMap(({ icon, tabs = [] }) =>
    tabs.flatMap(([screen, label, endpoint]) => {
      const { title = label, keywords } = clusterScreens.get(screen) ?? {}
      return keywords === undefined ? [] : page(title, icon, screen, endpoint, keywords)
    }),
  ),
  page('Redaction', 'settings', 'settings', 'redaction', 'secrets hide mask'),
  page('New alert rule', 'plus', 'alerts/rules/new', 'createAlertRule', 'add create alert'),
  page('Database growth', 'revisions', 'revisions', 'growth', 'fills quota space size full'),
]

export function findPages(options: {
  readonly text: string
  readonly who: Grant | null | undefined
  readonly clusters: readonly string[]
  /** The cluster whose screens are linked. */
  readonly cluster: string | null
  readonly hasKubernetes?: boolean
  readonly isManaged?: boolean
}): readonly FoundPage[] {
  const { text, who, clusters, cluster, hasKubernetes = true, isManaged = false } = options
  const words = text.split(/\s+/).filter((word) => word !== '')
  const matches = (candidate: string) => words.every((word) => candidate.toLowerCase().includes(word))
  const sections = visibleSections(who, hasKubernetes, isManaged)
    .filter(({ id, title }) => (id === 'overview' || cluster !== null) && matches(title))
    .map((section) => ({
      title: section.title,
      note: cluster ?? 'all clusters',
      icon: section.icon,
      href: sectionPath(section, cluster),
    }))
  const named = clusters
    .filter((name) => words.length > 0 && matches(name))
    .map((name) => ({ title: name, note: 'cluster', icon: 'members' as const, href: screenHref(name, 'overview') }))
  const found = entries
    .filter(({ screen }) => hasKubernetes || !needsKubernetes(screen))
    .filter(({ screen }) => !isManaged || screen !== 'metrics')
    .filter(({ endpoint }) => who == null || endpointDenialReason(routes[endpoint], who) === null)
    .filter((part) => cluster !== null && words.length > 0 && matches(`${part.title} ${part.keywords}`))
    .filter((part) => !sections.some(({ title }) => title === part.title))
    .map(({ title, icon, screen, params }) => ({
      title,
      note: cluster ?? '',
      icon,
      href: screenHref(cluster ?? '', screen, params),
    }))
  const ofAllClusters = visibleSections(who, hasKubernetes, isManaged)
    .flatMap(({ id, title, icon, allClustersPath: href }) =>
      href === undefined
        ? []
        : { title: id === 'overview' ? 'All clusters' : `${title} of all clusters`, note: '', icon, href },
    )
    .filter(({ title, href }) => words.length > 0 && matches(title) && !sections.some((one) => one.href === href))
  return [...named, ...sections, ...found, ...ofAllClusters]
}
