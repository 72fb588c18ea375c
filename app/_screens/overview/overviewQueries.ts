import { stepForSpan } from '@/app/_charts/prepareSeries'
import { type QueriedRange, spanMsOf } from '@/app/_client/pageRange'
import { activityQuery, seriesQuery } from '@/app/_client/queries'
import { apiQuery } from '@/app/_client/useApi'
import { hasCaveat, revisionsMetric } from '@/lib/contract/plain'

const STACKED_PARTS = 5
const NAMED_LANES = 4

/** Changes are totalled per ten seconds, so the line and the stack need a multiple of that to share their points. */
export const revisionsStepMs = (range: QueriedRange) => Math.ceil(stepForSpan(spanMsOf(range), 120) / 10_000) * 10_000

export function overviewQueries(cluster: string, range: QueriedRange) {
  const stepped = { ...range.params, stepMs: revisionsStepMs(range) }
  return {
    rate: seriesQuery(cluster, { metric: revisionsMetric, ...stepped }),
    changes: activityQuery(cluster, { metric: 'changes', by: 'resource', top: STACKED_PARTS, ...stepped }),
    lanes: apiQuery('workloadLanes', { cluster, limit: NAMED_LANES, ...range.params }),
  }
}

/** It polls, because the state of the recording and of a rollback change without a new problem. */
export const problemsQuery = (cluster: string, hasKubernetes: boolean) =>
  apiQuery(
    'triage',
    { cluster, kubernetes: `${hasKubernetes}` },
    { refetchInterval: ({ state }) => (hasCaveat(state.data, 'unfinished') ? 1_000 : 15_000) },
  )
