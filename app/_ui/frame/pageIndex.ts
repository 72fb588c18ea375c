import { metricPanels } from '@/app/_screens/metrics/metricPanels'
import { endpointDenialReason, type Grant, type RouteName, routes, screenHref } from '@/lib/contract/plain'
import type { IconName } from '../Icon'
import { needsKubernetes, sectionPath, visibleSections } from './navSections'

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
  page('Compare', 'split', 'compare', 'compare', 'diff rollback restore'),
  ...metricPanels.map(({ id, title, group }) => ({
    ...page(title, 'metrics', 'metrics', 'series', `${group} metrics chart`),
    params: { panel: id },
  })),
  page('Helm releases', 'workloads', 'workloads/releases', 'releases', 'chart upgrade install rollback'),
  page(
    'Stale config',
    'workloads',
    'workloads/configuration',
    'podConfig',
    'pods old configuration secret configmap outdated restart',
  ),
  page('etcd log', 'members', 'members/log', 'logLines', 'logs lines slow expensive requests crash panic'),
  page(
    'Leaders and leases',
    'members',
    'members/leases',
    'leases',
    'lock election holder failover controller ttl users roles permissions',
  ),
  page(
    'Requests',
    'history',
    'history/requests',
    'requests',
    'audit log who reads clients refused exec shell secrets apiserver load',
  ),
  page(
    'Connect a cluster',
    'plus',
    'settings/connect',
    'checkConnection',
    'add connection test endpoint tls certificate check tour',
  ),
  page('Retention', 'settings', 'settings', 'retention', 'keep delete old space disk size'),
  page('Redaction', 'settings', 'settings', 'redaction', 'secrets hide mask'),
  page('Users and tokens', 'user', 'settings/people', 'users', 'people access sign in password api token'),
  page('General settings', 'settings', 'settings/general', 'about', 'about version rename archive delete cluster'),
  page('Operator log', 'settings', 'settings/log', 'operatorLog', 'who changed what audit'),
  page('Alert rules', 'alerts', 'alerts/rules', 'alertRules', 'thresholds conditions'),
  page('New alert rule', 'plus', 'alerts/rules/new', 'createAlertRule', 'add create alert'),
  page('Silences', 'alerts', 'alerts/silences', 'silences', 'mute maintenance quiet'),
  page('Channels', 'alerts', 'alerts/channels', 'channels', 'slack mail e-mail pagerduty webhook alertmanager notify'),
  page('Integrity', 'check', 'record', 'verify', 'record missing proof prove verify hash chain audit gaps complete'),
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
    .filter(({ screen }) => !isManaged || (screen !== 'incidents' && screen !== 'metrics'))
    .filter(({ endpoint }) => who == null || endpointDenialReason(routes[endpoint], who) === null)
    .filter((part) => cluster !== null && words.length > 0 && matches(`${part.title} ${part.keywords}`))
    .map(({ title, icon, screen, params }) => ({
      title,
      note: cluster ?? '',
      icon,
      href: screenHref(cluster ?? '', screen, params),
    }))
  return [...named, ...sections, ...found]
}
