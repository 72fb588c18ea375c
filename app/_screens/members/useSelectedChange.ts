'use client'

import { useQuery } from '@tanstack/react-query'
import { leaderChangesQuery, useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import type { LeaderChange } from '@/lib/contract'

export interface SelectedChange {
  readonly term: string | null
  readonly change: LeaderChange | null
  /** True if no leader change to this term is recorded. */
  readonly missing: boolean
  readonly error: unknown
}

/** Leader changes are rare, so all history is queried if a link points outside the current time range. */
const WHOLE_RECORD = { from: '-3650d', to: 'now' } as const

/** Finds the leader change to the given term anywhere in history. */
export function useSelectedChange(cluster: string, term: string | null): SelectedChange {
  const { outerParams } = useRange()
  const near = useLeaderChanges(cluster, outerParams)
  const here = near.data?.find((change) => change.term === term) ?? null
  const far = useQuery({
    ...leaderChangesQuery(cluster, WHOLE_RECORD),
    enabled: term !== null && near.data !== undefined && here === null,
  })
  const change = here ?? (term === null ? null : (far.data?.find((one) => one.term === term) ?? null))
  return { term, change, missing: change === null && far.data !== undefined, error: near.error ?? far.error }
}
