'use client'

import { useCallback } from 'react'
import { useApi } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import type { WorkloadItem } from '@/lib/contract'
import type { ListRow } from './prepareList'
import { useRangeEnd } from './useRangeEnd'

/** An expanded series lists its newest runs. A search by name finds the older ones. */
const MAX_RUNS = 50

/** Identifies the series that a row stands for. Null if the row is a single workload. */
export const seriesKeyOf = ({ kind, namespace, run }: WorkloadItem): string | null =>
  (run?.count ?? 1) > 1 ? `${kind}/${namespace ?? ''}/${run?.series}` : null

/** The URL names the one series that is expanded. */
export const useExpandedSeries = () => useUrlParam('runs')

/** Returns a function that inserts the runs of the expanded series below its row. */
export function useExpandedRuns(cluster: string, items: readonly WorkloadItem[] | undefined) {
  const [expanded] = useExpandedSeries()
  const [text] = useUrlParam('q')
  const { at } = useRangeEnd()
  const parent = expanded === null ? undefined : items?.find((item) => seriesKeyOf(item) === expanded)
  const filter = parent && {
    kind: [parent.kind],
    namespace: [parent.namespace ?? []].flat(),
    series: parent.run?.series,
    q: text?.trim() || undefined,
  }
  const runs = useApi('workloads', filter ? { cluster, at, limit: MAX_RUNS, ...filter } : null).data?.items
  return useCallback(
    (rows: readonly ListRow[]) =>
      rows.flatMap((row): ListRow[] => {
        if (row.kind !== 'workload' || parent === undefined || seriesKeyOf(row.item) !== expanded) return [row]
        const own = (runs ?? [])
          .filter((item) => item.namespace === parent.namespace && item.run?.series === parent.run?.series)
          .sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? ''))
        return [row, ...own.map((item) => ({ ...row, id: `run ${item.key}`, item }))]
      }),
    [runs, parent, expanded],
  )
}
