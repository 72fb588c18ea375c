import { useApi } from '@/app/_client/useApi'

/** The point in history at which to explain an object. The default is the present. */
export interface ExplainedPoint {
  readonly at: string
  readonly epoch: number
}

export function useExplanation(cluster: string, key: string, point: ExplainedPoint | undefined) {
  return useApi(
    'explain',
    { cluster, key, ...point },
    { placeholderData: (previous) => (previous?.key === key ? previous : undefined), refresh: { everyMs: 5_000 } },
  )
}

/**
 * Fetches the objects that a change broke. Refetches are throttled, because for each request the server looks for the
 * cause of every object's problem after the change.
 */
export function useChangeEffects(
  cluster: string,
  change: { readonly revision: string; readonly epoch: number } | null,
) {
  return useApi('effects', change && { cluster, revision: change.revision, epoch: change.epoch }, {
    refresh: { everyMs: 30_000 },
  })
}
