import { leaderChangeLabel, termText } from '@/app/_charts/leaderChangeLabels'
import { formatSpan, formatTimestamp } from '@/app/_client/format'
import { keyText, showKey } from '@/app/_client/keyName'
import { objectNameParts } from '@/app/_screens/history/objectNames'
import type { SearchResponse, WorkloadItem } from '@/lib/contract'
import {
  incidentHref,
  leaderChangeHref,
  leaderChangeId,
  objectHref,
  operationHref,
  screenHref,
  workloadHref,
} from '@/lib/contract/plain'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { operationTitle } from '@/lib/format/operationText'
import type { IconName } from '../Icon'

export interface PaletteItem {
  readonly id: string
  readonly icon: IconName
  readonly label: string
  /** Another name that a search can match exactly. */
  readonly alias?: string
  readonly note: string
  readonly mono?: boolean
  readonly faded?: boolean
  readonly href: string
}

export interface PaletteGroup {
  readonly heading: string
  readonly items: readonly PaletteItem[]
}

export interface ClusterResults {
  readonly cluster: string
  readonly search: SearchResponse | undefined
  readonly workloads: readonly WorkloadItem[] | undefined
}

const MAX_GROUP_ITEMS = 8

/** Existing objects are in `live` and deleted ones in `gone`. The palette lists links to screens between the two. */
export interface ResultGroups {
  readonly live: readonly PaletteGroup[]
  readonly gone: PaletteGroup
  /** An Event is named after its object, so one link per cluster replaces the Events that match. */
  readonly events: PaletteGroup
}

/** Groups search results by type. If `several` clusters were searched, each result names its cluster. */
export function groupResults(
  found: readonly ClusterResults[],
  text: string,
  nowMs: number,
  several = found.length > 1,
): ResultGroups {
  const note = (cluster: string, parts: readonly (string | null)[]) =>
    [...parts, several ? cluster : null].filter((part) => part !== null).join(', ')
  const group = (heading: string, itemsOf: (one: ClusterResults) => readonly PaletteItem[]): PaletteGroup => ({
    heading,
    items: found.flatMap(itemsOf).toSorted(exactMatchFirst(text)).slice(0, MAX_GROUP_ITEMS),
  })
  const isFoldedEvent = ({ resource, name }: SearchResponse['objects'][number]) =>
    resource === 'events' && name !== text
  const objects = (isLive: boolean) => (one: ClusterResults) => {
    const known = new Set(one.workloads?.map(({ key }) => key))
    return (one.search?.objects ?? [])
      .filter((item) => item.isLive === isLive && !known.has(item.key ?? '') && !isFoldedEvent(item))
      .map((item): PaletteItem => {
        const { kind, name, where } = objectNameParts(item)
        return {
          id: `object ${one.cluster} ${keyText(item)}`,
          icon: 'keys',
          label: kind === null ? showKey(item).text : name,
          mono: kind === null,
          note: note(one.cluster, [kind, where, isLive ? null : 'deleted']),
          faded: !isLive,
          href: objectHref(one.cluster, item, {}),
        }
      })
  }
  return {
    live: [
      group(
        `Revision ${found.flatMap(({ search }) => search?.changes ?? [])[0]?.revision ?? ''}`,
        ({ cluster, search }) =>
          (search?.changes ?? []).map((change) => ({
            id: `change ${cluster} ${change.revision} ${change.ordinal}`,
            icon: 'history',
            label: objectNameParts(change).name,
            note: note(cluster, [formatTimestamp(Date.parse(change.at), nowMs)]),
            href: objectHref(cluster, change, { to: change.revision }),
          })),
      ),
      group('Leader changes', ({ cluster, search }) =>
        (search?.incidents ?? []).map(({ term, at, earliestAt, fromName, toName, ...type }) => ({
          id: `incident ${cluster} ${leaderChangeId({ term, at })}`,
          icon: 'members',
          label: `${leaderChangeLabel(type).title}, ${leaderMoveText({ fromName, toName })}`,
          note: note(cluster, [
            termText({ term }),
            `${earliestAt ? 'at least ' : ''}${formatSpan(nowMs - Date.parse(at))} ago`,
          ]),
          href: leaderChangeHref(cluster, leaderChangeId({ term, at })),
        })),
      ),
      group('Workloads', ({ cluster, workloads }) =>
        (workloads ?? []).map((item) => ({
          id: `workload ${cluster} ${item.key}`,
          icon: 'workloads',
          label: item.namespace === null ? item.name : `${item.namespace}/${item.name}`,
          note: note(cluster, [item.kind, item.health]),
          href: workloadHref(cluster, item),
        })),
      ),
      group('Operations', ({ cluster, search }) =>
        (search?.operations ?? []).map((one) => ({
          id: `operation ${cluster} ${one.id}`,
          icon: 'history',
          label: operationTitle(one),
          note: note(cluster, [formatTimestamp(Date.parse(one.from), nowMs)]),
          href: operationHref(cluster, one.id),
        })),
      ),
      group('Compare', ({ cluster, search }) =>
        (search?.objects ?? [])
          .filter(({ resource }) => resource === 'namespaces')
          .map(({ name }) => ({
            id: `compare ${cluster} ${name}`,
            icon: 'split',
            label: `Namespace ${name} an hour ago`,
            note: note(cluster, ['compare, export or roll back']),
            href: screenHref(cluster, 'compare', { namespace: name, range: '1h' }),
          })),
      ),
      group('Objects and keys', objects(true)),
      group('Incidents', ({ cluster, search }) =>
        (search?.storedIncidents ?? []).map(({ id, title, from, to }) => ({
          id: `stored incident ${cluster} ${id}`,
          icon: 'incidents',
          label: title,
          alias: id,
          note: note(cluster, [formatTimestamp(Date.parse(from), nowMs), to === null ? 'open' : null]),
          href: incidentHref(cluster, id),
        })),
      ),
    ],
    gone: group('Deleted', objects(false)),
    events: group('Events', ({ cluster, search }) =>
      search?.objects.some(isFoldedEvent)
        ? [
            {
              id: `events ${cluster}`,
              icon: 'history',
              label: `Events with “${text}”`,
              note: note(cluster, ['in the history']),
              href: screenHref(cluster, 'history', { q: text, resource: 'events' }),
            },
          ]
        : [],
    ),
  }
}

function isExactMatch({ label, alias }: PaletteItem, text: string): boolean {
  return [label, label.split('/').at(-1), alias].some((name) => name?.toLowerCase() === text.toLowerCase())
}

export const exactMatchFirst = (text: string) => (a: PaletteItem, b: PaletteItem) =>
  Number(isExactMatch(b, text)) - Number(isExactMatch(a, text))

/** Drops the empty groups, and moves those that start with an exact match to the top, where Enter opens it. */
export function namedFirst(groups: readonly PaletteGroup[], text: string): readonly PaletteGroup[] {
  const isNamed = ({ items: [first] }: PaletteGroup) => first !== undefined && isExactMatch(first, text)
  return groups.filter(({ items }) => items.length > 0).sort((a, b) => Number(isNamed(b)) - Number(isNamed(a)))
}
