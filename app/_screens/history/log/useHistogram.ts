'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { QueryParams } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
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

/** The most changes that the API lists the times of. */
const MAX_COUNTED = 1000

export interface HistogramResult {
  readonly histogram: ChangeHistogram | null
  /** The number of heartbeat and status writes in the range. Null if unknown, or if `isClusterWide` is false. */
  readonly hiddenNoise: number | null
  readonly stepMs: number
}

/**
 * Counts the matching changes by category and time. If the log is not fully loaded, a rate-limited query fetches up to
 * MAX_COUNTED changes to count. If even more match and `isClusterWide` is true, the server's totals are used.
 */
export function useHistogram(
  cluster: string,
  filters: HistoryFilters,
  params: QueryParams<'changes'>,
  log: ChangeLog | undefined,
): HistogramResult {
  const range = useRange()
  const { fromMs } = range.span
  const stepMs = histogramStepMs(range)
  const activity = useQuery(logTotalsQuery(cluster, range))
  const totals = useMemo(
    () =>
      isClusterWide(filters) && countsRange(activity.data)
        ? histogramOfActivity(activity.data, shownSignificances(filters), fromMs)
        : null,
    [activity.data, filters, fromMs],
  )
  const hasTotals = isClusterWide(filters) && (activity.isLoading || (totals?.total ?? 0) > MAX_COUNTED)
  const needsTimes = log !== undefined && log.nextCursor !== null && !log.isPreview && !hasTotals
  const counted = useApi('changeTimes', { cluster, ...params }, { enabled: needsTimes }).data
  const histogram = useMemo(() => {
    const buckets = { stepMs, fromMs }
    if (log === undefined) return null
    if (log.nextCursor === null) return histogramOfChanges(log.items, buckets, true)
    const times = needsTimes ? counted : undefined
    if (times?.truncated === false) return histogramOfChanges(times.items, buckets, true)
    return totals ?? histogramOfChanges(times?.items ?? log.items, buckets, false)
  }, [log, needsTimes, counted, totals, stepMs, fromMs])
  return { histogram, hiddenNoise: isClusterWide(filters) ? countHiddenNoise(activity.data) : null, stepMs }
}
