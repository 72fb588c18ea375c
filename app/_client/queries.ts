'use client'

import { keepPreviousData, queryOptions, skipToken, useQuery, useQueryClient } from '@tanstack/react-query'
import { useCallback } from 'react'
import type { BacktestInput, Cluster, KeyName, ResponseOf, RetentionPolicy } from '@/lib/contract'
import { keyParams } from '@/lib/contract/plain'
import { type QueryParams, type RangeParams, request } from './api'
import { keepAcrossRanges } from './keepAcrossRanges'

// The query hooks of the UI. Most keys have the form `[topic, cluster, name, params]`. When the server announces that a
// topic changed, live/refresh.ts refetches the queries of that topic. Relative ranges such as `-15m` stay relative in
// the key, so a live page reuses one cache entry.

/** Replaces the API's `step` with a bucket width in milliseconds, as used throughout the UI. */
type WithStep<T> = Omit<T, 'step'> & RangeParams & { readonly stepMs?: number | undefined }
export type SeriesParams = WithStep<QueryParams<'series'>>
export type ActivityParams = WithStep<QueryParams<'activity'>>
export type ActivityBy = NonNullable<ActivityParams['by']>
const stepOf = (stepMs: number | undefined) => ({ step: stepMs === undefined ? undefined : `${stepMs}ms` })

/** The minimum refetch interval of expensive queries. */
const EXPENSIVE_QUERY_MS = 1000

/** Metrics are scraped every five seconds, so refetching more often gives nothing new. */
const SCRAPE_INTERVAL_MS = 5000

/** The refetch interval of a chart. It is at least `stepMs`, because the chart gains only one point per step. */
const everyStep = (stepMs = 0) => Math.max(SCRAPE_INTERVAL_MS, stepMs)

type QueryToggle = { readonly enabled?: boolean | undefined }

const clustersQuery = queryOptions({
  queryKey: ['state', '*', 'clusters'],
  queryFn: ({ signal }) => request('clusters', {}, signal),
  refetchInterval: ({ state }) => (state.data?.demoStarting ? 300 : false),
  meta: { topics: ['leader', 'changes'], everyMs: SCRAPE_INTERVAL_MS },
})
const itemsOf = ({ items }: { items: Cluster[] }) => items
export const useClusters = () => useQuery({ ...clustersQuery, select: itemsOf })
export const useIsDemoStarting = () => useQuery({ ...clustersQuery, select: (list) => list.demoStarting }).data

/** Selects part of the cluster list, so that the caller re-renders only when that part changes. */
export const useClustersSelector = <T>(pick: (clusters: readonly Cluster[]) => T): T | undefined =>
  useQuery({ ...clustersQuery, select: ({ items }) => pick(items) }).data

const onlyName = ({ items }: { items: Cluster[] }) => (items.length === 1 ? (items[0]?.name ?? null) : null)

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

export const useAbout = () =>
  useQuery({ queryKey: ['state', '*', 'about'], queryFn: ({ signal }) => request('about', {}, signal) })

/** The refetch interval of queries that scan the entire history, which is too slow to repeat on every change. */
const FULL_SCAN_MS = 20_000

export const useRetention = (cluster: string) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['retention', cluster],
      queryFn: ({ signal }) => request('retention', { cluster }, signal),
      refetchInterval: FULL_SCAN_MS,
    }),
  )

/** The daily database growth of each cluster. */
export const useStorageCosts = () =>
  useQuery({
    queryKey: ['retention', '*', 'costs'],
    queryFn: async ({ signal }) => (await request('recordCosts', {}, signal)).items,
    refetchInterval: 3 * FULL_SCAN_MS,
  })

export const useProbableCredentials = (cluster: string, enabled: boolean) =>
  useQuery({
    queryKey: ['probableCredentials', cluster],
    queryFn: ({ signal }) => request('probableCredentials', { cluster }, signal),
    staleTime: 'static',
    enabled,
  })

export const useRedaction = (cluster: string) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['redaction', cluster],
      queryFn: ({ signal }) => request('redaction', { cluster }, signal),
      refetchInterval: FULL_SCAN_MS,
    }),
  )

export const usePruned = (cluster: string) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['state', cluster, 'thinned'],
      queryFn: async ({ signal }) => (await request('changes', { cluster, limit: 1 }, signal)).thinned,
      meta: { everyMs: FULL_SCAN_MS },
    }),
  )

/** Previews a retention policy. A null policy disables the query. */
export const useRetentionPreview = (cluster: string, policy: RetentionPolicy | null) =>
  useQuery({
    // `draft` is not a stream topic, so the preview is refetched only when the policy changes.
    queryKey: ['draft', cluster, 'retention', policy],
    queryFn:
      policy === null ? skipToken : ({ signal }) => request('previewRetention', { cluster, body: policy }, signal),
    // Keep the previous result on screen while the user edits the policy.
    placeholderData: keepPreviousData,
  })

export const useMembers = (cluster: string) =>
  useQuery({
    queryKey: ['members', cluster, 'members'],
    queryFn: async ({ signal }) => (await request('members', { cluster }, signal)).items,
    // `members` frames report only state changes. Also refetch on `metrics` to update latency, raft lag and sizes.
    meta: { topics: ['leader', 'state', 'metrics'], everyMs: SCRAPE_INTERVAL_MS },
  })

/** `stepMs` is the resolution of the charts for this range. */
export const useMemberStates = (cluster: string, range: RangeParams, stepMs?: number) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['members', cluster, 'states', range],
      queryFn: async ({ signal }) => (await request('memberStates', { cluster, ...range }, signal)).items,
      // Refetching on `metrics` too makes the timeline end at the same time as the charts, even if no state changes.
      meta: { topics: ['leader', 'metrics'], everyMsByTopic: { metrics: everyStep(stepMs) } },
    }),
  )

export const leaderChangesQuery = (cluster: string, range: RangeParams) =>
  keepAcrossRanges({
    queryKey: ['leader', cluster, 'changes', range] as const,
    queryFn: async ({ signal }: { signal: AbortSignal }) =>
      (await request('leaderChanges', { cluster, ...range }, signal)).items,
  })
export const useLeaderChanges = (cluster: string, range: RangeParams, { enabled = true }: QueryToggle = {}) =>
  useQuery({ ...leaderChangesQuery(cluster, range), enabled })

export const useSeries = (cluster: string, { stepMs, ...params }: SeriesParams, minEveryMs = 0) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['metrics', cluster, 'series', { ...params, stepMs }],
      queryFn: ({ signal }) => request('series', { cluster, ...params, ...stepOf(stepMs) }, signal),
      meta: { everyMs: Math.max(minEveryMs, everyStep(stepMs)) },
    }),
  )

export const activityQuery = (cluster: string, { stepMs, ...params }: ActivityParams) =>
  keepAcrossRanges({
    queryKey: ['changes', cluster, 'activity', { ...params, stepMs }] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) =>
      request('activity', { cluster, ...params, ...stepOf(stepMs) }, signal),
    meta: { everyMs: everyStep(stepMs) },
  })
export const useActivity = (cluster: string, params: ActivityParams, { enabled = true }: QueryToggle = {}) =>
  useQuery({ ...activityQuery(cluster, params), enabled })

export const useTopWriters = (cluster: string, params: QueryParams<'ledger'>) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['changes', cluster, 'ledger', params],
      queryFn: async ({ signal }) => (await request('ledger', { cluster, ...params }, signal)).items,
      meta: { everyMs: 2 * EXPENSIVE_QUERY_MS },
    }),
  )

/** The minimum refetch interval of the growth query. It is long, because that query reads every key twice. */
const GROWTH_MS = 30_000
export const useGrowth = (cluster: string, params: QueryParams<'growth'>) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['changes', cluster, 'growth', params],
      queryFn: ({ signal }) => request('growth', { cluster, ...params }, signal),
      meta: { everyMs: GROWTH_MS },
    }),
  )

export const changesQuery = (cluster: string, params: QueryParams<'changes'>) =>
  keepAcrossRanges({
    queryKey: ['changes', cluster, 'list', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => request('changes', { cluster, ...params }, signal),
  })
export const useChanges = (cluster: string, params: QueryParams<'changes'>, { enabled = true }: QueryToggle = {}) =>
  useQuery({ ...changesQuery(cluster, params), enabled })

export const allChangesQuery = (params: QueryParams<'allChanges'>) =>
  keepAcrossRanges({
    queryKey: ['changes', '*', 'list', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => request('allChanges', params, signal),
  })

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
  keepAcrossRanges({
    queryKey: [topicOf(at), cluster, 'value', named, raw, { at, epoch }] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) =>
      request('value', { cluster, ...keyParams(named), at, epoch, raw: raw ? 'true' : undefined }, signal),
    ...(at === 'now' && { staleTime: 0 }),
    meta: { everyMs: EXPENSIVE_QUERY_MS },
  })

export const useBlame = (cluster: string, params: QueryParams<'blame'>, { enabled = true }: QueryToggle = {}) =>
  useQuery(
    keepAcrossRanges({
      queryKey: [topicOf(params.at), cluster, 'blame', params],
      queryFn: ({ signal }) => request('blame', { cluster, ...params }, signal),
      enabled,
    }),
  )

export const useDiff = (cluster: string, params: QueryParams<'diff'>, { enabled = true }: QueryToggle = {}) =>
  useQuery(
    keepAcrossRanges({
      queryKey: [topicOf(params.from, params.to), cluster, 'diff', params],
      queryFn: ({ signal }) => request('diff', { cluster, ...params }, signal),
      enabled,
    }),
  )

/** Fetches alerts. If `params` has no limit, it fetches every page. */
async function readAlerts(params: QueryParams<'alerts'>, signal: AbortSignal): Promise<ResponseOf<'alerts'>> {
  let response = await request('alerts', { limit: 1000, ...params }, signal)
  while (params.limit === undefined && response.nextCursor !== null) {
    const next = await request('alerts', { ...params, limit: 1000, cursor: response.nextCursor }, signal)
    response = { ...next, items: [...response.items, ...next.items] }
  }
  return response
}

const alertsQuery = (params: QueryParams<'alerts'>) =>
  keepAcrossRanges({
    queryKey: ['alerts', params.cluster ?? '*', 'alerts', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => readAlerts(params, signal),
  })

export function useAlerts<T = ResponseOf<'alerts'>>(
  params: QueryParams<'alerts'>,
  select?: (all: ResponseOf<'alerts'>) => T,
) {
  const query = alertsQuery(params)
  const loaded = useQueryClient().getQueryData<ResponseOf<'alerts'>>(query.queryKey)?.items.length ?? 0
  // The interval grows with every 500 alerts, so that a long list does not put more load on the server.
  return useQuery({
    ...query,
    ...(select && { select }),
    meta: { everyMs: SCRAPE_INTERVAL_MS * (1 + Math.floor(loaded / 500)) },
  })
}

export const useAlertEvents = (params: QueryParams<'alertHistory'>) =>
  useQuery(
    keepAcrossRanges({
      queryKey: ['alerts', params.cluster ?? '*', 'events', params],
      queryFn: ({ signal }) => request('alertHistory', params, signal),
    }),
  )

/** The firing alerts of one cluster, or of all if `cluster` is null. All callers share one query. */
export const useFiringAlerts = (cluster: string | null) => {
  const select = useCallback(
    (response: ResponseOf<'alerts'>) =>
      cluster === null ? response : { ...response, items: response.items.filter((alert) => alert.cluster === cluster) },
    [cluster],
  )
  return useAlerts({ state: 'firing' }, select)
}

/** Searches one cluster, or all if `cluster` is null. */
export const useSearch = (cluster: string | null, q: string, { enabled = true }: QueryToggle = {}) =>
  useQuery({
    queryKey: ['search', cluster ?? '*', q],
    queryFn: ({ signal }) =>
      request('searchClusters', { cluster: cluster === null ? undefined : [cluster], q }, signal),
    enabled,
  })

export const useAlertRules = (cluster: string | null, { enabled = true }: QueryToggle = {}) =>
  useQuery({
    enabled,
    queryKey: ['alerts', cluster ?? '*', 'rules'],
    queryFn: async ({ signal }) => (await request('alertRules', { cluster: cluster ?? undefined }, signal)).items,
    meta: { everyMs: EXPENSIVE_QUERY_MS },
  })

export const useSilences = ({ enabled = true }: QueryToggle = {}) =>
  useQuery({
    queryKey: ['alerts', '*', 'silences'],
    queryFn: async ({ signal }) => (await request('silences', {}, signal)).items,
    enabled,
  })

export const useChannels = ({ enabled = true }: QueryToggle = {}) =>
  useQuery({
    queryKey: ['alerts', '*', 'channels'],
    queryFn: async ({ signal }) => (await request('channels', {}, signal)).items,
    enabled,
  })

export const useMetrics = (cluster: string) =>
  useQuery({
    queryKey: ['recorded', cluster, 'metrics'],
    queryFn: async ({ signal }) => (await request('metrics', { cluster }, signal)).items,
  })

/** Backtests a rule when the input changes. Live updates do not rerun it, because a backtest over days is slow. */
export const useBacktest = (input: BacktestInput | null) =>
  useQuery({
    queryKey: ['backtest', input?.cluster ?? '*', input],
    queryFn: input === null ? skipToken : ({ signal }) => request('backtestAlertRule', { body: input }, signal),
    staleTime: 15_000,
    retry: false,
    // Keep the previous result on screen while the user edits the rule.
    placeholderData: keepPreviousData,
  })
