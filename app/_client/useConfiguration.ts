'use client'

import { useQuery } from '@tanstack/react-query'
import { request } from './api'
import { useDenialReason, useSession } from './session'

/** A failed reload writes nothing to the database, so no live update announces it. */
const pollMs = 15_000

/** The result of the last reload. Undefined for users who are not admins. */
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
