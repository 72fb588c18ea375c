'use client'

import { type EndpointName, endpointDenialReason, routes } from '@/lib/contract/plain'
import { useApi } from './useApi'

/** The current user's session. It is fetched once, because signing in or out reloads the page. */
export const useSession = () => useApi('session', {}, { staleTime: Number.POSITIVE_INFINITY })

/** Returns why the current user may not call an endpoint. It is null if they may, or if the user is not known yet. */
export function useDenialReason(endpoint: EndpointName): string | null {
  const user = useSession().data?.user
  return user === undefined || user === null ? null : endpointDenialReason(routes[endpoint], user)
}
