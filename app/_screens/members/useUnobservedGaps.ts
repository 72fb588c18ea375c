'use client'

import type { UseQueryResult } from '@tanstack/react-query'
import { useMemo } from 'react'
import { type ChartGap, stepForSpan } from '@/app/_charts/prepareSeries'
import { useStableValue } from '@/app/_charts/useStableValue'
import { useSeries, useSteadyCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { toServerMs } from '@/app/_client/serverClock'
import { type MemberState, stallMetric } from '@/lib/contract/plain'
import { markRecordingStart, stallsOf, unobservedGaps } from './prepareStates'

/** Returns the intervals in the page's time range in which members were not observed. */
export function useUnobservedGaps(cluster: string, states: UseQueryResult<MemberState[]>): readonly ChartGap[] {
  const { span, params } = useRange()
  const { data } = states
  const fetchedAtMs = toServerMs(states.dataUpdatedAt)
  const stepMs = stepForSpan(span.toMs - span.fromMs)
  const stalls = useSeries(cluster, { metric: stallMetric, ...params, agg: 'max' as const, stepMs }).data
  const connected = useSteadyCluster(cluster)?.epochs[0]?.startedAt
  return useStableValue(
    useMemo(
      // The last gap ends at the time of the response, because later times were not queried.
      () => markRecordingStart(unobservedGaps(data, span, fetchedAtMs, stallsOf(stalls)), connected, span.toMs),
      [data, span, fetchedAtMs, stalls, connected],
    ),
  )
}
