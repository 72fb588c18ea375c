'use client'

import { keepPreviousData, useQuery, useQueryClient } from '@tanstack/react-query'
import type { BacktestInput, Cluster, KeyName, ResponseOf } from '@/lib/contract'
import { keyParams } from '@/lib/contract/plain'
import { type QueryParams, type RangeParams, request } from './api'
import { MAX_SUM_AGE_MS, SCRAPE_INTERVAL_MS } from './refreshPolicies'
import { apiQuery, itemsOf, useApi, useApiItems } from './useApi'

// The queries that several screens share.

/** Replaces the API's `step` with a bucket width in milliseconds, as used throughout the UI. */
type WithStep<T> = Omit<T, 'step'> & RangeParams & { readonly stepMs?: number | undefined }
export type SeriesParams = WithStep<QueryParams<'series'>>
export type ActivityParams = WithStep<QueryParams<'activity'>>
export type ActivityBy = NonNullable<ActivityParams['by']>
const stepOf = (stepMs: number | undefined) => ({ step: stepMs === undefined ? undefined : `${stepMs}ms` })

/** The refetch interval of a chart. It is at least `stepMs`, because the chart gains only one point per step. */
const everyStep = (stepMs = 0) => Math.max(SCRAPE_INTERVAL_MS, stepMs)

type QueryToggle = { readonly enabled?: boolean; readonly isAuxiliary?: boolean }

export const clustersQuery = apiQuery(
  'clusters',
  {},
  { refetchInterval: ({ state }) => (state.data?.demoStarting ? 300 : false) },
)
export const useClusters = () => useQuery({ ...clustersQuery, select: itemsOf })
export const useDemoStep = () => useQuery({ ...clustersQuery, select: (list) => list.demoStep }).data

/** Selects part of the cluster list, so that the caller re-renders only when that part changes. */
export const useClustersSelector = <T>(pick: (clusters: readonly Cluster[]) => T): T | undefined =>
  useQuery({ ...clustersQuery, select: ({ items }) => pick(items) }).data

export const onlyName = ({ items }: { items: Cluster[] }) => (items.length === 1 ? (items[0]?.name ?? null) : null)

/** The name of the only cluster. Null if there are several or the list failed, and undefined while it loads. */
export function useOnlyCluster(): string | null | undefined {
  const { data, isPending } = useQuery({ ...clustersQuery, select: onlyName })
  return isPending ? undefined : (data ?? null)
}

/** A cluster without the fields that change on every poll, for components that should not re-render that often. */
export type SteadyCluster = Omit<
  Cluster,
  'revision' | 'storedRevision' | 'lagMs' | 'backfill' | 'coverage' | 'dbSizeBytes' | 'dbSizeInUseBytes' | 'quota'
>

function steady(cluster: Cluster): SteadyCluster {
  const { revision, storedRevision, lagMs, backfill, coverage, dbSizeBytes, dbSizeInUseBytes, quota, ...rest } = cluster
  return rest
}

export const useSteadyCluster = (name: string) =>
  useClustersSelector((clusters) => clusters.filter((cluster) => cluster.name === name).map(steady))?.[0]

/**
 * Returns one cluster from the shared list, without a separate request. `data` is undefined while loading or if the
 * cluster is unknown. The hook reads only `data` and `isPending` from the list query, because TanStack Query re-renders
 * the caller whenever a field that was read changes.
 */
export const useCluster = (name: string) => {
  const list = useClusters()
  const data: Cluster | undefined = list.data?.find((cluster) => cluster.name === name)
  return { data, isPending: list.isPending, unknown: list.data !== undefined && data === undefined }
}

export const useMembers = (cluster: string) => useApiItems('members', { cluster })

/** `stepMs` is the resolution of the charts. Refetching at that rate makes the timeline end where they do. */
export const memberStatesQuery = (cluster: string, range: RangeParams, stepMs?: number) =>
  apiQuery('memberStates', { cluster, ...range }, { refresh: { everyMsByTopic: { metrics: everyStep(stepMs) } } })
export const useMemberStates = (cluster: string, range: RangeParams, stepMs?: number) =>
  useQuery({ ...memberStatesQuery(cluster, range, stepMs), select: itemsOf })

export const useLeaderChanges = (cluster: string, range: RangeParams, options?: QueryToggle) =>
  useApiItems('leaderChanges', { cluster, ...range }, options)

export function seriesQuery(cluster: string, { stepMs, ...params }: SeriesParams, minEveryMs = 0) {
  const everyMs = Math.max(minEveryMs, everyStep(stepMs))
  return apiQuery('series', { cluster, ...params, ...stepOf(stepMs) }, { refresh: { everyMs } })
}
export const useSeries = (...query: Parameters<typeof seriesQuery>) => useQuery(seriesQuery(...query))

export function activityQuery(cluster: string, { stepMs, ...params }: ActivityParams, options?: QueryToggle) {
  const everyMs = Math.min(MAX_SUM_AGE_MS, everyStep(stepMs))
  return apiQuery('activity', { cluster, ...params, ...stepOf(stepMs) }, { ...options, refresh: { everyMs } })
}
export const useActivity = (...query: Parameters<typeof activityQuery>) => useQuery(activityQuery(...query))

/**
 * Chooses the topic of a query that reads at these times or revisions. The data at a revision never changes, so a query
 * with only revisions gets the topic `recorded`, which the server never announces.
 */
const topicOf = (...points: readonly (string | undefined)[]) =>
  points.every((point) => point !== undefined && /^\d{1,19}$/.test(point)) ? 'recorded' : 'changes'

export const valueQuery = (
  cluster: string,
  named: KeyName,
  { at, epoch, raw = false }: { readonly at: string; readonly epoch?: number | undefined; readonly raw?: boolean },
) =>
  apiQuery(
    'value',
    { cluster, ...keyParams(named), at, epoch, raw: raw ? 'true' : undefined },
    { refresh: { topic: topicOf(at) }, ...(at === 'now' && { staleTime: 0 }) },
  )

export const useBlame = (cluster: string, params: QueryParams<'blame'>, options?: QueryToggle) =>
  useApi('blame', { cluster, ...params }, { ...options, refresh: { topic: topicOf(params.at) } })

export const useDiff = (cluster: string, params: QueryParams<'diff'>, options?: QueryToggle) =>
  useApi('diff', { cluster, ...params }, { ...options, refresh: { topic: topicOf(params.from, params.to) } })

/** Fetches alerts. If `params` has no limit, it fetches every page. */
async function readAlerts(params: QueryParams<'alerts'>, signal: AbortSignal): Promise<ResponseOf<'alerts'>> {
  let response = await request('alerts', { limit: 1000, ...params }, signal)
  while (params.limit === undefined && response.nextCursor !== null) {
    const next = await request('alerts', { ...params, limit: 1000, cursor: response.nextCursor }, signal)
    response = { ...next, items: [...response.items, ...next.items] }
  }
  return response
}

const alertsQuery = <T>(params: QueryParams<'alerts'>) =>
  apiQuery<'alerts', T>('alerts', params, { queryFn: ({ signal }) => readAlerts(params, signal) })
/** The parameters for a few alerts of each rule, which count the others. */
export const someAlerts = (cluster: string, state: 'firing' | 'pending') => ({ state, cluster, perRule: 10 })
export const firingAlertsQuery = (cluster: string) => alertsQuery(someAlerts(cluster, 'firing'))

export function useAlerts<T = ResponseOf<'alerts'>>(
  params: QueryParams<'alerts'>,
  select?: (all: ResponseOf<'alerts'>) => T,
  enabled = true,
) {
  const query = alertsQuery<T>(params)
  const loaded = useQueryClient().getQueryData<ResponseOf<'alerts'>>(query.queryKey)?.items.length ?? 0
  // The interval grows with every 500 alerts, so that a long list does not put more load on the server.
  return useQuery({
    ...query,
    ...(select && { select }),
    enabled,
    meta: { everyMs: SCRAPE_INTERVAL_MS * (1 + Math.floor(loaded / 500)) },
  })
}

/** Backtests a rule when the input changes. Live updates do not rerun it, because a backtest over days is slow. */
export const useBacktest = (input: BacktestInput | null, options?: QueryToggle) =>
  useApi('backtestAlertRule', input && { body: input }, {
    staleTime: 15_000,
    retry: false,
    // Keep the previous result on screen while the user edits the rule.
    placeholderData: keepPreviousData,
    ...options,
  })
