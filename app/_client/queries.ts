'use client'

import { keepPreviousData, queryOptions, skipToken, useQuery } from '@tanstack/react-query'
import { useCallback } from 'react'
import type { AnswerOf, BacktestInput, Cluster, KeyName, RetentionPolicy } from '@/lib/contract'
import { keyParams } from '@/lib/contract/plain'
import { ask, type Query, type RangeParams } from './api'
import { keepAnswer } from './keepAnswer'

/** The width of a bucket, in milliseconds as everywhere in the pages. */
type WithStep<T> = Omit<T, 'step'> & RangeParams & { readonly stepMs?: number | undefined }
export type SeriesParams = WithStep<Query<'series'>>
export type ActivityParams = WithStep<Query<'activity'>>
export type ActivityBy = NonNullable<ActivityParams['by']>
const stepOf = (stepMs: number | undefined) => ({ step: stepMs === undefined ? undefined : `${stepMs}ms` })

/**
 * Query hooks with stable keys: `[topic, cluster, what, params]`. The topic is the stream's, so a `changed` frame
 * finds its queries by the head of the key; relative ranges stay relative in the key (`-15m`), so a live page
 * refetches one entry instead of leaving a trail of them. `everyMs` bounds costly ones (see refresh.ts).
 */
const HEAVY_MS = 1000

/** Members are measured each five seconds: nothing that is read from them has anything new sooner. */
const MEASURED_MS = 5000

/** A chart changes when a bucket of it is over: asking sooner would change nothing that can be seen. */
const everyStep = (stepMs = 0) => Math.max(MEASURED_MS, stepMs)

type Off = { readonly enabled?: boolean | undefined }

const clustersQuery = queryOptions({
  queryKey: ['state', '*', 'clusters'],
  queryFn: async ({ signal }) => (await ask('clusters', {}, signal)).items,
  meta: { topics: ['leader', 'changes'], everyMs: MEASURED_MS },
})
export const useClusters = () => useQuery(clustersQuery)

/** What `pick` makes of the list: its figures move with each answer, and who shows none of them need not be drawn again. */
export const useOfClusters = <T>(pick: (clusters: readonly Cluster[]) => T): T | undefined =>
  useQuery({ ...clustersQuery, select: pick }).data

const onlyName = (clusters: readonly Cluster[]) => (clusters.length === 1 ? (clusters[0]?.name ?? null) : null)

/** The name of the only cluster. Null if there are several or the list failed, and undefined while it loads. */
export function useOnlyCluster(): string | null | undefined {
  const { data, isPending } = useQuery({ ...clustersQuery, select: onlyName })
  return isPending ? undefined : (data ?? null)
}

/** Without what moves at each look: who shows none of it is drawn again only when something has happened. */
export type SteadyCluster = Omit<
  Cluster,
  'revision' | 'storedRevision' | 'lagMs' | 'backfill' | 'coverage' | 'dbSizeBytes' | 'dbSizeInUseBytes' | 'quota'
>

function steady(cluster: Cluster): SteadyCluster {
  const { revision, storedRevision, lagMs, backfill, coverage, dbSizeBytes, dbSizeInUseBytes, quota, ...rest } = cluster
  return rest
}

export const useSteadyCluster = (name: string) =>
  useOfClusters((clusters) => clusters.filter((cluster) => cluster.name === name).map(steady))?.[0]

/**
 * One cluster out of the shared list: no request of its own. Undefined while loading or when unknown. A component is
 * drawn again for each field that is read here: with the whole result that would be at every request.
 */
export const useCluster = (name: string) => {
  const list = useClusters()
  const data: Cluster | undefined = list.data?.find((cluster) => cluster.name === name)
  return { data, isPending: list.isPending, unknown: list.data !== undefined && data === undefined }
}

export const useAbout = () =>
  useQuery({ queryKey: ['state', '*', 'about'], queryFn: ({ signal }) => ask('about', {}, signal) })

/** Each answer counts the whole record, which the stream's topics would ask for far too often. */
const COUNTING_MS = 20_000

export const useRetention = (cluster: string) =>
  useQuery(
    keepAnswer({
      queryKey: ['retention', cluster],
      queryFn: ({ signal }) => ask('retention', { cluster }, signal),
      refetchInterval: COUNTING_MS,
    }),
  )

/** What the record of all clusters grows by a day. */
export const useRecordCosts = () =>
  useQuery({
    queryKey: ['retention', '*', 'costs'],
    queryFn: async ({ signal }) => (await ask('recordCosts', {}, signal)).items,
    refetchInterval: 3 * COUNTING_MS,
  })

export const useProbableCredentials = (cluster: string, enabled: boolean) =>
  useQuery({
    queryKey: ['probableCredentials', cluster],
    queryFn: ({ signal }) => ask('probableCredentials', { cluster }, signal),
    staleTime: 'static',
    enabled,
  })

export const useRedaction = (cluster: string) =>
  useQuery(
    keepAnswer({
      queryKey: ['redaction', cluster],
      queryFn: ({ signal }) => ask('redaction', { cluster }, signal),
      refetchInterval: COUNTING_MS,
    }),
  )

export const useThinned = (cluster: string) =>
  useQuery(
    keepAnswer({
      queryKey: ['state', cluster, 'thinned'],
      queryFn: async ({ signal }) => (await ask('changes', { cluster, limit: 1 }, signal)).thinned,
      meta: { everyMs: COUNTING_MS },
    }),
  )

/** Null: nothing to ask about. */
export const useRetentionPreview = (cluster: string, policy: RetentionPolicy | null) =>
  useQuery({
    // Under no topic of the stream: the question is about a draft, and is asked again when the draft changes.
    queryKey: ['draft', cluster, 'retention', policy],
    queryFn: policy === null ? skipToken : ({ signal }) => ask('previewRetention', { cluster, body: policy }, signal),
    // What is asked about is a draft: its last result stays while somebody types or drags.
    placeholderData: keepPreviousData,
  })

export const useMembers = (cluster: string) =>
  useQuery({
    queryKey: ['members', cluster, 'members'],
    queryFn: async ({ signal }) => (await ask('members', { cluster }, signal)).items,
    // Its own topic tells of changes only; latency, raft lag and sizes move with each look at the members.
    meta: { topics: ['leader', 'state', 'metrics'], everyMs: MEASURED_MS },
  })

/** `stepMs`: what a chart of this range can show. */
export const useMemberStates = (cluster: string, range: RangeParams, stepMs?: number) =>
  useQuery(
    keepAnswer({
      queryKey: ['members', cluster, 'states', range],
      queryFn: async ({ signal }) => (await ask('memberStates', { cluster, ...range }, signal)).items,
      // A stretch that goes on changes nothing, but the lanes must grow with the charts beneath them.
      meta: { topics: ['leader', 'metrics'], seldom: { metrics: everyStep(stepMs) } },
    }),
  )

export const leaderChangesQuery = (cluster: string, range: RangeParams) =>
  keepAnswer({
    queryKey: ['leader', cluster, 'changes', range] as const,
    queryFn: async ({ signal }: { signal: AbortSignal }) =>
      (await ask('leaderChanges', { cluster, ...range }, signal)).items,
  })
export const useLeaderChanges = (cluster: string, range: RangeParams, { enabled = true }: Off = {}) =>
  useQuery({ ...leaderChangesQuery(cluster, range), enabled })

export const useSeries = (cluster: string, { stepMs, ...params }: SeriesParams, minEveryMs = 0) =>
  useQuery(
    keepAnswer({
      queryKey: ['metrics', cluster, 'series', { ...params, stepMs }],
      queryFn: ({ signal }) => ask('series', { cluster, ...params, ...stepOf(stepMs) }, signal),
      meta: { everyMs: Math.max(minEveryMs, everyStep(stepMs)) },
    }),
  )

export const activityQuery = (cluster: string, { stepMs, ...params }: ActivityParams) =>
  keepAnswer({
    queryKey: ['changes', cluster, 'activity', { ...params, stepMs }] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) =>
      ask('activity', { cluster, ...params, ...stepOf(stepMs) }, signal),
    meta: { everyMs: everyStep(stepMs) },
  })
export const useActivity = (cluster: string, params: ActivityParams, { enabled = true }: Off = {}) =>
  useQuery({ ...activityQuery(cluster, params), enabled })

export const useLedger = (cluster: string, params: Query<'ledger'>) =>
  useQuery(
    keepAnswer({
      queryKey: ['changes', cluster, 'ledger', params],
      queryFn: async ({ signal }) => (await ask('ledger', { cluster, ...params }, signal)).items,
      meta: { everyMs: 2 * HEAVY_MS },
    }),
  )

/** Looks at every key twice. */
const GROWTH_MS = 30_000
export const useGrowth = (cluster: string, params: Query<'growth'>) =>
  useQuery(
    keepAnswer({
      queryKey: ['changes', cluster, 'growth', params],
      queryFn: ({ signal }) => ask('growth', { cluster, ...params }, signal),
      meta: { everyMs: GROWTH_MS },
    }),
  )

export const changesQuery = (cluster: string, params: Query<'changes'>) =>
  keepAnswer({
    queryKey: ['changes', cluster, 'list', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => ask('changes', { cluster, ...params }, signal),
  })
export const useChanges = (cluster: string, params: Query<'changes'>, { enabled = true }: Off = {}) =>
  useQuery({ ...changesQuery(cluster, params), enabled })

/** Of all clusters, or some of them. */
export const allChangesQuery = (params: Query<'allChanges'>) =>
  keepAnswer({
    queryKey: ['changes', '*', 'list', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => ask('allChanges', params, signal),
  })

/** What was recorded at a revision never changes: no frame reads it again, however large it is. */
const topicOf = (...moments: readonly (string | undefined)[]) =>
  moments.every((moment) => moment !== undefined && /^\d{1,19}$/.test(moment)) ? 'recorded' : 'changes'

export const valueQuery = (
  cluster: string,
  named: KeyName,
  { at, epoch, raw = false }: { readonly at: string; readonly epoch?: number | undefined; readonly raw?: boolean },
) =>
  keepAnswer({
    queryKey: [topicOf(at), cluster, 'value', named, raw, { at, epoch }] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) =>
      ask('value', { cluster, ...keyParams(named), at, epoch, raw: raw ? 'true' : undefined }, signal),
    ...(at === 'now' && { staleTime: 0 }),
    meta: { everyMs: HEAVY_MS },
  })

export const useBlame = (cluster: string, params: Query<'blame'>, { enabled = true }: Off = {}) =>
  useQuery(
    keepAnswer({
      queryKey: [topicOf(params.at), cluster, 'blame', params],
      queryFn: ({ signal }) => ask('blame', { cluster, ...params }, signal),
      enabled,
    }),
  )

/** Looks at every Pod of a namespace, and Pods change often. */
export const usePodConfig = (cluster: string, params: Query<'podConfig'>) =>
  useQuery(
    keepAnswer({
      queryKey: ['changes', cluster, 'pod-config', params],
      queryFn: ({ signal }) => ask('podConfig', { cluster, ...params }, signal),
      meta: { everyMs: 5 * HEAVY_MS },
    }),
  )

export const useDiff = (cluster: string, params: Query<'diff'>, { enabled = true }: Off = {}) =>
  useQuery(
    keepAnswer({
      queryKey: [topicOf(params.from, params.to), cluster, 'diff', params],
      queryFn: ({ signal }) => ask('diff', { cluster, ...params }, signal),
      enabled,
    }),
  )

/** Without a limit, this reads every page. */
async function readAlerts(params: Query<'alerts'>, signal: AbortSignal): Promise<AnswerOf<'alerts'>> {
  let answer = await ask('alerts', { limit: 1000, ...params }, signal)
  while (params.limit === undefined && answer.nextCursor !== null) {
    const next = await ask('alerts', { ...params, limit: 1000, cursor: answer.nextCursor }, signal)
    answer = { ...next, items: [...answer.items, ...next.items] }
  }
  return answer
}

const alertsQuery = (params: Query<'alerts'>) =>
  keepAnswer({
    queryKey: ['alerts', params.cluster ?? '*', 'alerts', params] as const,
    queryFn: ({ signal }: { signal: AbortSignal }) => readAlerts(params, signal),
    meta: { everyMs: MEASURED_MS },
  })
export const useAlerts = (params: Query<'alerts'>) => useQuery(alertsQuery(params))

export const useAlertEvents = (params: Query<'alertHistory'>) =>
  useQuery(
    keepAnswer({
      queryKey: ['alerts', params.cluster ?? '*', 'events', params],
      queryFn: ({ signal }) => ask('alertHistory', params, signal),
    }),
  )

/** What fires now, of one cluster or of all (null). One question for every place that shows it. */
export const useFiringAlerts = (cluster: string | null) => {
  const select = useCallback(
    (answer: AnswerOf<'alerts'>) =>
      cluster === null ? answer : { ...answer, items: answer.items.filter((alert) => alert.cluster === cluster) },
    [cluster],
  )
  return useQuery({ ...alertsQuery({ state: 'firing' }), select })
}

/** In one cluster, or in all (null). */
export const useSearch = (cluster: string | null, q: string, { enabled = true }: Off = {}) =>
  useQuery({
    queryKey: ['search', cluster ?? '*', q],
    queryFn: ({ signal }) => ask('searchClusters', { cluster: cluster === null ? undefined : [cluster], q }, signal),
    enabled,
  })

export const useAlertRules = (cluster: string | null, { enabled = true }: Off = {}) =>
  useQuery({
    enabled,
    queryKey: ['alerts', cluster ?? '*', 'rules'],
    queryFn: async ({ signal }) => (await ask('alertRules', { cluster: cluster ?? undefined }, signal)).items,
    meta: { everyMs: HEAVY_MS },
  })

export const useSilences = ({ enabled = true }: Off = {}) =>
  useQuery({
    queryKey: ['alerts', '*', 'silences'],
    queryFn: async ({ signal }) => (await ask('silences', {}, signal)).items,
    enabled,
  })

export const useChannels = ({ enabled = true }: Off = {}) =>
  useQuery({
    queryKey: ['alerts', '*', 'channels'],
    queryFn: async ({ signal }) => (await ask('channels', {}, signal)).items,
    enabled,
  })

export const useMetrics = (cluster: string) =>
  useQuery({
    queryKey: ['recorded', cluster, 'metrics'],
    queryFn: async ({ signal }) => (await ask('metrics', { cluster }, signal)).items,
  })

/**
 * What a rule would have done. Runs when asked with other input, not with each frame of the stream: a range of days
 * takes its time, and a threshold that is dragged asks often.
 */
export const useBacktest = (input: BacktestInput | null) =>
  useQuery({
    queryKey: ['backtest', input?.cluster ?? '*', input],
    queryFn: input === null ? skipToken : ({ signal }) => ask('backtestAlertRule', { body: input }, signal),
    staleTime: 15_000,
    retry: false,
    // What is asked about is a draft: its last result stays while somebody types or drags.
    placeholderData: keepPreviousData,
  })
