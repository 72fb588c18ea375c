'use client'

import { useQuery } from '@tanstack/react-query'
import { request } from './api'
import { useDenialReason, useSession } from './session'

/** The query polls, because a failed reload writes nothing to the database and so causes no live update. */
const pollMs = 15_000

/** Returns the result of the last reload of the configuration file. Undefined for users who are not admins. */
export function useConfiguration() {
  const hasSession = useSession().data !== undefined
  const isAllowed = useDenialReason('configuration') === null
  return useQuery({
    queryKey: ['configuration'],
    queryFn: ({ signal }) => request('configuration', {}, signal),
    enabled: hasSession && isAllowed,
    refetchInterval: ({ state }) => (state.data?.file === null ? false : pollMs),
  }).data
}
