import { stepForSpan } from '@/app/_charts/prepareSeries'
import { type QueriedRange, spanMsOf } from '@/app/_client/pageRange'
import { activityQuery } from '@/app/_client/queries'
import { apiQuery } from '@/app/_client/useApi'
import type { ActivityChoice } from './useActivityChoice'

export const chartStepMs = (range: QueriedRange) => stepForSpan(spanMsOf(range), 240)

export function revisionsQueries(cluster: string, range: QueriedRange, { by, prefix, metric, top }: ActivityChoice) {
  const { params } = range
  const totals = { by: 'significance', top: 5, stepMs: stepForSpan(spanMsOf(range), 60), ...params } as const
  return {
    chart: activityQuery(cluster, {
      metric,
      by,
      prefix,
      top: Number(top),
      stepMs: chartStepMs(range),
      ...params,
    }),
    changes: activityQuery(cluster, { metric: 'changes', ...totals }),
    bytes: activityQuery(cluster, { metric: 'bytes', ...totals }),
    keys: apiQuery('ledger', { cluster, by: 'key', limit: 200, ...params }),
  }
}
