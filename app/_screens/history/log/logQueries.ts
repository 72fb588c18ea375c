import type { QueryFunctionContext } from '@tanstack/react-query'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { type QueryParams, request } from '@/app/_client/api'
import { type QueriedRange, spanMsOf } from '@/app/_client/pageRange'
import { activityQuery } from '@/app/_client/queries'
import { defaultRange, type Range, widerRange } from '@/app/_client/urlState'
import type { Cluster } from '@/lib/contract'
import { type LogSource, readLog } from './readLog'

/** Older pages are larger, because a user who scrolls usually wants to go far back. */
const sizes = { head: 100, older: 1000 }
const BARS = 90

export const changeLogSource = (cluster: string, params: QueryParams<'changes'>): LogSource => ({
  queryKey: ['changes', cluster, 'log', params],
  readPage: (page, signal) =>
    request('changes', { cluster, ...params, ...page, order: 'desc', grouping: 'true' }, signal),
  sizes,
  isSearch: params.q !== undefined,
})

export function firstPageQuery(cluster: string, params: QueryParams<'changes'>) {
  const source = changeLogSource(cluster, params)
  return { queryKey: source.queryKey, queryFn: (context: QueryFunctionContext) => readLog(source, context) }
}

/**
 * Added to the current time when the default range is sized. Without it, the oldest changes could fall out of the range
 * before the page's clock next advances.
 */
const AGE_MARGIN_MS = 10_000

/** Returns a default range that reaches back to a time. Null keeps the cluster's. */
export function rangeBackTo(cluster: Cluster, time: string | null | undefined, nowMs: number): Range | null {
  if (cluster.firstTime === null || cluster.state === 'archived') return null
  return (time == null ? null : widerRange(nowMs - Date.parse(time))) ?? defaultRange(cluster, nowMs + AGE_MARGIN_MS)
}

export const histogramStepMs = (range: QueriedRange) => stepForSpan(spanMsOf(range), BARS)

/** The totals ignore the filters, so their caveats can be about other keys. */
export const logTotalsQuery = (cluster: string, range: QueriedRange) =>
  activityQuery(
    cluster,
    {
      metric: 'changes',
      by: 'significance',
      ...range.params,
      stepMs: histogramStepMs(range),
      top: 8,
    },
    { isAuxiliary: true },
  )
