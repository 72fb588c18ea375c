'use client'

import { useDenialReason, useSession } from './session'
import { useApi } from './useApi'

/** The query polls, because a failed reload writes nothing to the database and so causes no live update. */
const pollMs = 15_000

/** Returns the result of the last reload of the configuration file. Undefined for users who are not admins. */
export function useConfiguration() {
  const hasSession = useSession().data !== undefined
  const isAllowed = useDenialReason('configuration') === null
  return useApi(
    'configuration',
    {},
    {
      enabled: hasSession && isAllowed,
      refetchInterval: ({ state }) =>
        state.data?.file === null && state.data.undecidedRetention.length === 0 ? false : pollMs,
    },
  ).data
}
