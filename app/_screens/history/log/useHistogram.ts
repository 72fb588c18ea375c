'use client'

import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import type { QueryParams } from '@/app/_client/api'
import { useActivity } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { apiQuery } from '@/app/_client/useApi'
import { type HistoryFilters, isClusterWide, shownSignificances } from '../filters/historyFilters'
import type { ChangeLog } from './mergePages'
import {
  type ChangeHistogram,
  countHiddenNoise,
  countsRange,
  histogramOfActivity,
  histogramOfChanges,
} from './prepareHistogram'

/** The API's maximum page size. */
const MAX_COUNTED = 1000
const COUNT_EVERY_MS = 2000
const BARS = 90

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
  const { span, params: range } = useRange()
  const stepMs = stepForSpan(span.toMs - span.fromMs, BARS)
  const activity = useActivity(cluster, { metric: 'changes', by: 'significance', ...range, stepMs, top: 8 })
  const partial = log !== undefined && log.nextCursor !== null
  const counted = useQuery({
    ...apiQuery('changes', { cluster, ...params, limit: MAX_COUNTED, order: 'desc' }),
    enabled: partial,
    meta: { everyMs: COUNT_EVERY_MS },
  })
  const histogram = useMemo(() => {
    const buckets = { stepMs, fromMs: span.fromMs }
    if (log === undefined) return null
    if (log.nextCursor === null) return histogramOfChanges(log.items, buckets, true)
    const page = counted.data
    if (page !== undefined && page.nextCursor === null) return histogramOfChanges(page.items, buckets, true)
    if (isClusterWide(filters) && countsRange(activity.data))
      return histogramOfActivity(activity.data, shownSignificances(filters), span.fromMs)
    return histogramOfChanges(page?.items ?? log.items, buckets, false)
  }, [log, counted.data, activity.data, filters, stepMs, span.fromMs])
  return { histogram, hiddenNoise: isClusterWide(filters) ? countHiddenNoise(activity.data) : null, stepMs }
}
