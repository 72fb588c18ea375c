import type { QueryParams } from '@/app/_client/api'
import { listParam } from '@/app/_client/urlState'
import { healthStatuses } from '@/lib/core/cluster/healthRule'

/** Converts workload filters to and from URL parameters. Invalid values are ignored. */

export const listFilters = ['kind', 'namespace', 'health', 'status'] as const
export type WorkloadListFilter = (typeof listFilters)[number]

/** The statuses of Kubernetes' kstatus library. The filter also accepts `notCurrent`, meaning any but Current. */
export const statuses = ['Current', 'InProgress', 'Failed', 'Terminating', 'Unknown'] as const
const NOT_CURRENT = 'notCurrent'
const NOT_CONVERGED = 'Degraded,Progressing'

export interface WorkloadFilters {
  readonly q: string
  readonly insight: boolean
  /** A leading minus sign excludes a namespace. */
  readonly lists: Readonly<Record<WorkloadListFilter, readonly string[]>>
}

export function parseFilters(params: URLSearchParams): WorkloadFilters {
  const list = (name: WorkloadListFilter) => [
    ...new Set(
      listParam(params, name)
        .split(',')
        .filter((one) => one !== ''),
    ),
  ]
  const known: readonly string[] = [...statuses, NOT_CURRENT]
  return {
    q: params.get('q') ?? '',
    insight: params.get('insight') === 'true',
    lists: {
      kind: list('kind'),
      namespace: list('namespace'),
      health: list('health').filter((one) => healthStatuses.some((word) => word === one)),
      status: list('status').filter((one) => known.includes(one)),
    },
  }
}

/** Encodes a list as a URL parameter, or null to remove it. The values never contain commas. */
export const joinList = (items: readonly string[]): string | null => (items.length === 0 ? null : items.join(','))

export function requestParams({ q, insight, lists }: WorkloadFilters): QueryParams<'workloads'> {
  const some = (items: readonly string[]) => (items.length === 0 ? undefined : items)
  return {
    kind: some(lists.kind),
    namespace: some(lists.namespace),
    health: some(lists.health),
    status: some(lists.status),
    insight: insight ? 'true' : undefined,
    q: q.trim() === '' ? undefined : q.trim(),
  }
}

/** The preset views of the list. `viewOf` returns null if the filters match none of them. */
export type PresetView = 'all' | 'notConverged' | 'insight'

export function viewOf({ lists, insight }: WorkloadFilters): PresetView | null {
  if (lists.status.length > 0) return null
  if (lists.health.length === 0) return insight ? 'insight' : 'all'
  return lists.health.toSorted().join() === NOT_CONVERGED && !insight ? 'notConverged' : null
}

export const viewParams: Readonly<
  Record<PresetView, Readonly<Record<'health' | 'status' | 'insight', string | null>>>
> = {
  all: { health: null, status: null, insight: null },
  notConverged: { health: NOT_CONVERGED, status: null, insight: null },
  insight: { health: null, status: null, insight: 'true' },
}

/** Whether a kind, namespace or text filter is set. Only these filters change the counts in the headline. */
export function limitsCounts({ q, lists }: WorkloadFilters): boolean {
  return q !== '' || lists.kind.length > 0 || lists.namespace.length > 0
}

export interface ActiveFilter {
  readonly filter: WorkloadListFilter
  readonly value: string
}

/** Returns one chip per active list filter, except for a health filter that the view switch already shows. */
export function activeFilters(filters: WorkloadFilters): readonly ActiveFilter[] {
  return listFilters
    .filter((filter) => filter !== 'health' || viewOf(filters) === null)
    .map((filter) => ({ filter, value: filters.lists[filter].map(valueLabel).join(', ') }))
    .filter(({ value }) => value !== '')
}

function valueLabel(value: string): string {
  if (value === NOT_CURRENT) return 'not Current'
  return value.startsWith('-') ? `not ${value.slice(1)}` : value
}

/** The URL update that removes every filter. */
export const allFilterParams: Readonly<Record<string, null>> = {
  q: null,
  insight: null,
  kind: null,
  namespace: null,
  health: null,
  status: null,
}
