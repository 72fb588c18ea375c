import { metricPanels } from '@/app/_screens/metrics/metricPanels'
import { endpointDenialReason, type Grant, type RouteName, routes, screenHref } from '@/lib/contract/plain'
import type { IconName } from '../Icon'
import { needsKubernetes, placePath, placesOf } from './places'

/** A screen, or a part of one, that the command palette finds by its title or keywords. */

export interface FoundPage {
  readonly title: string
  readonly note: string
  readonly icon: IconName
  readonly href: string
}

interface Part {
  readonly title: string
  readonly icon: IconName
  /** The path relative to the cluster's URL. */
  readonly screen: string
  readonly params?: Readonly<Record<string, string>>
  /** Additional search terms. */
  readonly words: string
  readonly asks: RouteName
}

const parts: readonly Part[] = [
  { title: 'Compare', icon: 'split', screen: 'compare', words: 'diff rollback restore', asks: 'compare' },
  ...metricPanels.map(
    ({ id, title, group }): Part => ({
      title,
      icon: 'metrics',
      screen: 'metrics',
      params: { panel: id },
      words: `${group} metrics chart`,
      asks: 'series',
    }),
  ),
  {
    title: 'Helm releases',
    icon: 'workloads',
    screen: 'workloads/releases',
    words: 'chart upgrade install rollback',
    asks: 'releases',
  },
  {
    title: 'Pods on old configuration',
    icon: 'workloads',
    screen: 'workloads/configuration',
    words: 'config secret configmap stale outdated restart',
    asks: 'podConfig',
  },
  {
    title: 'Leaders and leases',
    icon: 'members',
    screen: 'members/leases',
    words: 'lock election holder failover controller ttl users roles permissions',
    asks: 'leases',
  },
  {
    title: 'Requests',
    icon: 'history',
    screen: 'history/requests',
    words: 'audit log who reads clients refused exec shell secrets apiserver load',
    asks: 'requests',
  },
  {
    title: 'Connect a cluster',
    icon: 'plus',
    screen: 'settings/connect',
    words: 'add connection test endpoint tls certificate check tour',
    asks: 'checkConnection',
  },
  {
    title: 'Retention',
    icon: 'settings',
    screen: 'settings',
    words: 'keep delete old space disk size',
    asks: 'retention',
  },
  { title: 'Redaction', icon: 'settings', screen: 'settings', words: 'secrets hide mask', asks: 'redaction' },
  {
    title: 'Users and tokens',
    icon: 'user',
    screen: 'settings/people',
    words: 'people access sign in password api token',
    asks: 'users',
  },
  {
    title: 'Operator log',
    icon: 'settings',
    screen: 'settings/log',
    words: 'who changed what audit',
    asks: 'operatorLog',
  },
  { title: 'Alert rules', icon: 'alerts', screen: 'alerts/rules', words: 'thresholds conditions', asks: 'alertRules' },
  {
    title: 'New alert rule',
    icon: 'plus',
    screen: 'alerts/rules/new',
    words: 'add create alert',
    asks: 'createAlertRule',
  },
  { title: 'Silences', icon: 'alerts', screen: 'alerts/silences', words: 'mute maintenance quiet', asks: 'silences' },
  {
    title: 'Channels',
    icon: 'alerts',
    screen: 'alerts/channels',
    words: 'slack mail e-mail pagerduty webhook alertmanager notify',
    asks: 'channels',
  },
  {
    title: 'Integrity',
    icon: 'check',
    screen: 'record',
    words: 'record missing proof prove verify hash chain audit gaps complete',
    asks: 'verify',
  },
  {
    title: 'Database growth',
    icon: 'revisions',
    screen: 'revisions',
    words: 'fills quota space size full',
    asks: 'growth',
  },
]

export function findPages(given: {
  readonly text: string
  readonly who: Grant | null | undefined
  readonly clusters: readonly string[]
  /** The cluster whose screens are linked. */
  readonly cluster: string | null
  readonly hasKubernetes?: boolean
}): readonly FoundPage[] {
  const { text, who, clusters, cluster, hasKubernetes = true } = given
  const words = text.split(/\s+/).filter((word) => word !== '')
  const fits = (said: string) => words.every((word) => said.toLowerCase().includes(word))
  const places = placesOf(who, hasKubernetes)
    .filter(({ id, title }) => (id === 'overview' || cluster !== null) && fits(title))
    .map((place) => ({
      title: place.title,
      note: cluster ?? 'all clusters',
      icon: place.icon,
      href: placePath(place, cluster),
    }))
  const named = clusters
    .filter((name) => words.length > 0 && fits(name))
    .map((name) => ({ title: name, note: 'cluster', icon: 'members' as const, href: screenHref(name, 'overview') }))
  const found = parts
    .filter(({ screen }) => hasKubernetes || !needsKubernetes(screen))
    .filter(({ asks }) => who == null || endpointDenialReason(routes[asks], who) === null)
    .filter((part) => cluster !== null && words.length > 0 && fits(`${part.title} ${part.words}`))
    .map(({ title, icon, screen, params }) => ({
      title,
      note: cluster ?? '',
      icon,
      href: screenHref(cluster ?? '', screen, params),
    }))
  return [...named, ...places, ...found]
}
