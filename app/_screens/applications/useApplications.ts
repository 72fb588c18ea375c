import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'

export function useApplications(cluster: string, enabled = true) {
  const { params } = useRange()
  const isPermitted = useDenialReason('applications') === null
  return useQuery({
    queryKey: ['changes', cluster, 'applications', params],
    queryFn: ({ signal }) => request('applications', { cluster, ...params }, signal),
    enabled: enabled && isPermitted,
    placeholderData: keepPreviousData,
    // Poll, because the current holder's term gets longer even when nothing is written.
    refetchInterval: params.to === undefined || params.to === 'now' ? 10_000 : false,
    meta: { everyMs: 3_000 },
  })
}
