import type { FoundScreen, ScreenPath } from '@/app/_screens/screenPaths'
import {
  allHistoryPath,
  type EndpointName,
  endpointDenialReason,
  type Grant,
  routes,
  screenHref,
} from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'
import type { IconName } from '../Icon'

/** An entry of the sidebar. */
export interface Place {
  readonly id: string
  readonly title: string
  readonly icon: IconName
  /** The path of the same page for all clusters. */
  readonly ofAllPath?: string
  /** The section is hidden from users who may not call this endpoint. */
  readonly asks: EndpointName
  readonly tabs?: readonly (readonly [screen: ScreenPath, title: string, endpoint: EndpointName])[]
}

export const places: readonly Place[] = [
  { id: 'overview', title: 'Overview', icon: 'overview', ofAllPath: withBasePath('/clusters'), asks: 'clusters' },
  {
    id: 'members',
    title: 'Members',
    icon: 'members',
    asks: 'members',
    tabs: [
      ['members', 'Members', 'members'],
      ['members/leases', 'Leaders and leases', 'leases'],
    ],
  },
  { id: 'metrics', title: 'Metrics', icon: 'metrics', asks: 'series' },
  { id: 'revisions', title: 'Revisions', icon: 'revisions', asks: 'activity' },
  { id: 'workloads', title: 'Workloads', icon: 'workloads', asks: 'workloads' },
  {
    id: 'history',
    title: 'History',
    icon: 'history',
    ofAllPath: allHistoryPath,
    asks: 'changes',
    tabs: [
      ['history', 'Changes', 'changes'],
      ['compare', 'Compare', 'compare'],
      ['history/requests', 'Requests', 'requests'],
    ],
  },
  { id: 'keys', title: 'Keys', icon: 'keys', asks: 'keys' },
  {
    id: 'alerts',
    title: 'Alerts',
    icon: 'alerts',
    asks: 'alerts',
    tabs: [
      ['alerts', 'Firing', 'alerts'],
      ['alerts/rules', 'Rules', 'alertRules'],
      ['alerts/silences', 'Silences', 'silences'],
      ['alerts/channels', 'Channels', 'channels'],
      ['alerts/history', 'History', 'alertHistory'],
    ],
  },
  {
    id: 'settings',
    title: 'Settings',
    icon: 'settings',
    asks: 'retention',
    tabs: [
      ['settings', 'Storage', 'retention'],
      ['record', 'Integrity', 'verify'],
      ['settings/connect', 'Connection', 'checkConnection'],
      ['settings/people', 'Users and tokens', 'users'],
      ['settings/log', 'Operator log', 'operatorLog'],
    ],
  },
]

/** False for screens that do not depend on the time range. */
export const hasRange = (path: ScreenPath): boolean => !/^(settings|record|alerts(?!\/firing))/.test(path)

/** Returns the sections that a user may see. All are returned while the user is unknown. */
export function placesOf(who: Grant | null | undefined, hasKubernetes = true): readonly Place[] {
  return places
    .filter(({ asks }) => who == null || endpointDenialReason(routes[asks], who) === null)
    .map((place) => fitted(place, hasKubernetes))
}

export const fitted = (place: Place, hasKubernetes: boolean): Place =>
  place.id === 'workloads' && !hasKubernetes ? { ...place, title: 'Applications' } : place

/** Screens that show nothing for a cluster without Kubernetes. */
export const needsKubernetes = (screen: string): boolean => /^(workloads\/|history\/requests)/.test(screen)

/** Returns the path of a section. Without a cluster, it is the all-clusters page or else the home page. */
export function placePath(place: Place, cluster: string | null): string {
  return cluster !== null ? screenHref(cluster, place.id) : (place.ofAllPath ?? withBasePath('/'))
}

/** Returns the section that a screen belongs to. */
export function placeOf(found: FoundScreen | null): Place | null {
  if (found === null) return null
  const [id] = found.path.replace(/^all\//, '').split('/')
  return places.find((place) => place.id === (id || 'overview') || place.tabs?.some(([path]) => path === id)) ?? null
}
