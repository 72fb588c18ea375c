'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { QueryParams } from '@/app/_client/api'
import { spanMsOf } from '@/app/_client/pageRange'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { prefixesLeftOut } from '@/lib/contract/plain'
import { type HistoryFilters, isClusterWide, shownSignificances } from '../filters/historyFilters'
import { histogramStepMs, logTotalsQuery } from './logQueries'
import type { ChangeLog } from './mergePages'
import {
  type ChangeHistogram,
  countHiddenNoise,
  countsRange,
  histogramOfActivity,
  histogramOfChanges,
} from './prepareHistogram'

/** Beyond this many changes, the totals of the whole cluster are cheaper than a count. */
const MAX_COUNTED = 1000

export interface HistogramResult {
  readonly histogram: ChangeHistogram | null
  /** The number of heartbeat and status writes in the range. Null if unknown, or if `isClusterWide` is false. */
  readonly hiddenNoise: number | null
  readonly stepMs: number
}

/**
 * Counts the matching changes by category and time. If the log is not fully loaded, a rate-limited query counts
 * them. The rows do not wait for it.
 */
export function useHistogram(
  cluster: string,
  filters: HistoryFilters,
  params: QueryParams<'changes'>,
  log: ChangeLog | undefined,
): HistogramResult {
  const range = useRange()
  const { fromMs, toMs } = range.span
  const spanMs = spanMsOf(range)
  const stepMs = histogramStepMs(range)
  const activity = useQuery(logTotalsQuery(cluster, range))
  // The totals include the writes under marked prefixes.
  const isWhole = prefixesLeftOut(useCluster(cluster).data?.notConfiguration, params).length === 0
  const totals = useMemo(
    () =>
      isWhole && isClusterWide(filters) && countsRange(activity.data, spanMs)
        ? histogramOfActivity(activity.data, shownSignificances(filters), fromMs, spanMs)
        : null,
    [isWhole, activity.data, filters, fromMs, spanMs],
  )
  const hasTotals = isWhole && isClusterWide(filters) && (activity.isLoading || (totals?.total ?? 0) > MAX_COUNTED)
  const needsTimes = log !== undefined && log.nextCursor !== null && !log.isPreview && !hasTotals
  const counted = useApi(
    'changeTimes',
    { cluster, ...params, step: `${stepMs}ms` },
    { enabled: needsTimes, isAuxiliary: true },
  ).data
  const found = useMemo(() => {
    const buckets = { stepMs, fromMs, toMs }
    if (log === undefined) return null
    if (log.nextCursor === null) return histogramOfChanges(log.items, buckets, true)
    const times = needsTimes ? counted : undefined
    if (times?.truncated === false) return histogramOfChanges(times.items, buckets, true)
    return totals ?? histogramOfChanges(times?.items ?? log.items, buckets, false)
  }, [log, needsTimes, counted, totals, stepMs, fromMs, toMs])
  const isUpperBound = activity.data?.maxTotal !== undefined
  const histogram = useMemo(() => found && { ...found, isUpperBound }, [found, isUpperBound])
  return { histogram, hiddenNoise: isClusterWide(filters) ? countHiddenNoise(activity.data, spanMs) : null, stepMs }
}
