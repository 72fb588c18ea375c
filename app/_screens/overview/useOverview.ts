'use client'

import { useQuery } from '@tanstack/react-query'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { request } from '@/app/_client/api'
import { keepAcrossRanges } from '@/app/_client/keepAcrossRanges'
import { useRange } from '@/app/_client/range'

const SPARK_POINTS = 90
/** Refreshes are throttled, because each response counts the workloads of every cluster. */
const MIN_REFRESH_MS = 5_000

/** Fetches the overview of all clusters. The table, the headline and the sidebar share this query. */
export function useOverview() {
  const { outer, outerParams, isSettled } = useRange()
  const step = `${stepForSpan(outer.toMs - outer.fromMs, SPARK_POINTS)}ms`
  return useQuery({
    ...keepAcrossRanges({
      queryKey: ['changes', '*', 'overview', { ...outerParams, stepMs: step }],
      queryFn: ({ signal }: { signal: AbortSignal }) => request('overview', { ...outerParams, step }, signal),
      meta: { topics: ['leader', 'workloads'] as const, everyMs: MIN_REFRESH_MS },
    }),
    enabled: isSettled,
  })
}
