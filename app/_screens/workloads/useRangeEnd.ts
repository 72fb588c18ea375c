'use client'

import { useChartScope } from '@/app/_charts/ChartScope'
import { useAsOf } from '@/app/_client/freshness'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'

export interface RangeEnd {
  /** The time at which workloads are shown: the end of the range, capped at now or at their last confirmation. */
  readonly endMs: number
  /** False if the range ends after the last confirmation. */
  readonly isConfirmed: boolean
  /** True if the range ends now, so that text uses the present tense. */
  readonly live: boolean
  /** The same time as an API parameter, or `now` while the page follows the clock. */
  readonly at: string
  /** False until the cluster has loaded. Before that, `endMs` is not yet capped at the end of an archive. */
  readonly known: boolean
}

export function useRangeEnd(): RangeEnd {
  const { cluster } = useChartScope()
  const { span, nowMs, params } = useRange()
  const clusterInfo = useCluster(cluster ?? '').data
  const lastMs = clusterInfo?.state === 'archived' ? Date.parse(clusterInfo.since) : nowMs
  const asOfMs = useAsOf(cluster, 'workloads') ?? Number.POSITIVE_INFINITY
  // A cluster can be archived long after its last record. `now` stands for that record.
  const isAfterArchive = clusterInfo?.state === 'archived' && span.toMs > asOfMs
  return {
    endMs: Math.min(span.toMs, lastMs, asOfMs),
    isConfirmed: span.toMs <= asOfMs,
    known: clusterInfo !== undefined,
    live: params.to === 'now',
    at: params.to === 'now' || isAfterArchive ? 'now' : new Date(Math.min(span.toMs, lastMs)).toISOString(),
  }
}
