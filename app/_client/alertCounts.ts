'use client'

import { useMemo } from 'react'
import type { AlertCount } from '@/lib/contract'
import { useApiItems } from './useApi'

/**
 * Returns an entry for each alert in this state that is not silenced, inhibited or a notice, without loading the alerts.
 * A null cluster means all. The result is undefined until the counts have loaded.
 */
export function useCountedAlerts(state: AlertCount['state'], cluster: string | null) {
  const counts = useApiItems('alertCounts', {}).data
  return useMemo(
    () =>
      counts
        ?.filter((item) => item.state === state && !item.isNotice && (cluster === null || item.cluster === cluster))
        .flatMap((item) => Array<Omit<AlertCount, 'count'>>(item.count).fill(item)),
    [counts, state, cluster],
  )
}
