import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'

/** With `isPresent`, the states are the present ones, even if the page's range has ended. */
export function useApplications(cluster: string, { withLeases = true, isChart = false, isPresent = false } = {}) {
  const range = useRange().params
  const params = isPresent && range.to !== 'now' ? { from: '-15m', to: 'now' } : range
  const isPermitted = useDenialReason('applications') === null
  return useApi(
    'applications',
    { cluster, ...params, leases: withLeases ? undefined : 'false', detail: isChart ? 'chart' : undefined },
    {
      enabled: isPermitted,

      // Poll, because the current holder's term gets longer even when nothing is written.
      refetchInterval: params.to === undefined || params.to === 'now' ? 10_000 : false,
    },
  )
}
