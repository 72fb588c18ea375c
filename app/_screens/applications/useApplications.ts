import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApi } from '@/app/_client/useApi'

export function useApplications(cluster: string, { withLeases = true, isChart = false } = {}) {
  const { params } = useRange()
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
