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
  /** Additional search terms. */
  readonly keywords: string
  readonly endpoint: RouteName
}

const entries: readonly IndexEntry[] = [
  { title: 'Compare', icon: 'split', screen: 'compare', keywords: 'diff rollback restore', endpoint: 'compare' },
  ...metricPanels.map(
    ({ id, title, group }): IndexEntry => ({
      title,
      icon: 'metrics',
      screen: 'metrics',
      params: { panel: id },
      keywords: `${group} metrics chart`,
      endpoint: 'series',
    }),
  ),
  {
    title: 'Helm releases',
    icon: 'workloads',
    screen: 'workloads/releases',
    keywords: 'chart upgrade install rollback',
    endpoint: 'releases',
  },
  {
    title: 'Pods on old configuration',
    icon: 'workloads',
    screen: 'workloads/configuration',
    keywords: 'config secret configmap stale outdated restart',
    endpoint: 'podConfig',
  },
  {
    title: 'Leaders and leases',
    icon: 'members',
    screen: 'members/leases',
    keywords: 'lock election holder failover controller ttl users roles permissions',
    endpoint: 'leases',
  },
  {
    title: 'Requests',
    icon: 'history',
    screen: 'history/requests',
    keywords: 'audit log who reads clients refused exec shell secrets apiserver load',
    endpoint: 'requests',
  },
  {
    title: 'Connect a cluster',
    icon: 'plus',
    screen: 'settings/connect',
    keywords: 'add connection test endpoint tls certificate check tour',
    endpoint: 'checkConnection',
  },
  {
    title: 'Retention',
    icon: 'settings',
    screen: 'settings',
    keywords: 'keep delete old space disk size',
    endpoint: 'retention',
  },
  { title: 'Redaction', icon: 'settings', screen: 'settings', keywords: 'secrets hide mask', endpoint: 'redaction' },
  {
    title: 'Users and tokens',
    icon: 'user',
    screen: 'settings/people',
    keywords: 'people access sign in password api token',
    endpoint: 'users',
  },
  {
    title: 'Operator log',
    icon: 'settings',
    screen: 'settings/log',
    keywords: 'who changed what audit',
    endpoint: 'operatorLog',
  },
  {
    title: 'Alert rules',
    icon: 'alerts',
    screen: 'alerts/rules',
    keywords: 'thresholds conditions',
    endpoint: 'alertRules',
  },
  {
    title: 'New alert rule',
    icon: 'plus',
    screen: 'alerts/rules/new',
    keywords: 'add create alert',
    endpoint: 'createAlertRule',
  },
  {
    title: 'Silences',
    icon: 'alerts',
    screen: 'alerts/silences',
    keywords: 'mute maintenance quiet',
    endpoint: 'silences',
  },
  {
    title: 'Channels',
    icon: 'alerts',
    screen: 'alerts/channels',
    keywords: 'slack mail e-mail pagerduty webhook alertmanager notify',
    endpoint: 'channels',
  },
  {
    title: 'Integrity',
    icon: 'check',
    screen: 'record',
    keywords: 'record missing proof prove verify hash chain audit gaps complete',
    endpoint: 'verify',
  },
  {
    title: 'Database growth',
    icon: 'revisions',
    screen: 'revisions',
    keywords: 'fills quota space size full',
    endpoint: 'growth',
  },
]

export function findPages(options: {
  readonly text: string
  readonly who: Grant | null | undefined
  readonly clusters: readonly string[]
  /** The cluster whose screens are linked. */
  readonly cluster: string | null
  readonly hasKubernetes?: boolean
}): readonly FoundPage[] {
  const { text, who, clusters, cluster, hasKubernetes = true } = options
  const words = text.split(/\s+/).filter((word) => word !== '')
  const matches = (candidate: string) => words.every((word) => candidate.toLowerCase().includes(word))
  const sections = visibleSections(who, hasKubernetes)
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
