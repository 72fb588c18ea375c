import { keepPreviousData, skipToken, useQuery } from '@tanstack/react-query'
import { request } from '@/app/_client/api'

/** The point in history at which to explain an object. The default is the present. */
export interface ExplainedPoint {
  readonly at: string
  readonly epoch: number
}

export function useExplanation(cluster: string, key: string, point: ExplainedPoint | undefined) {
  return useQuery({
    queryKey: ['changes', cluster, 'explain', key, point],
    queryFn: ({ signal }) => request('explain', { cluster, key, ...point }, signal),
    placeholderData: (previous) => (previous?.key === key ? keepPreviousData(previous) : undefined),
    meta: { everyMs: 5_000 },
  })
}

/**
 * Fetches the objects that a change broke. Refetches are throttled, because for each request the server looks for the
 * cause of every object's problem after the change.
 */
export function useChangeEffects(
  cluster: string,
  change: { readonly revision: string; readonly epoch: number } | null,
) {
  return useQuery({
    queryKey: ['changes', cluster, 'effects', change?.epoch, change?.revision],
    queryFn:
      change === null
        ? skipToken
        : ({ signal }) => request('effects', { cluster, revision: change.revision, epoch: change.epoch }, signal),
    meta: { everyMs: 30_000 },
  })
}
