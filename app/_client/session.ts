'use client'

import { useQuery } from '@tanstack/react-query'
import { type EndpointName, endpointDenialReason, mayUnseal, routes } from '@/lib/contract/plain'
import { apiQuery } from './useApi'

/** The current user's session. It is fetched once, because signing in or out reloads the page. */
export const sessionQuery = apiQuery('session', {}, { staleTime: Number.POSITIVE_INFINITY })
export const useSession = () => useQuery(sessionQuery)

/** Returns why the current user may not call an endpoint. It is null if they may, or if the user is not known yet. */
export function useDenialReason(endpoint: EndpointName): string | null {
  const user = useSession().data?.user
  return user === undefined || user === null ? null : endpointDenialReason(routes[endpoint], user)
}

export function useMayUnseal(): boolean {
  const user = useSession().data?.user
  return user !== undefined && user !== null && mayUnseal(user)
}
