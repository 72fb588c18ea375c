import type { AppError } from '../../core/errors'
import type { WatchResponse } from '../wire/watch'

/**
 * Decides when a watch asks etcd to split large responses into fragments. Fragments limit the message size, but etcd
 * builds them slowly: it recomputes a fragment's size for each event. A fragmented delete of 100,000 keys exceeds the
 * watch timeout. A watcher therefore requests fragments only while it is behind.
 */
export interface FragmentPlan {
  /** Whether a connection's watchers start with fragments. If null, it depends on how far behind they are. */
  readonly fragment: boolean | null
  /** Multiplies the time that a watch may be silent during catch-up before it is checked for a stall. */
  readonly timeoutFactor: number
}

export const defaultFragmentPlan: FragmentPlan = { fragment: null, timeoutFactor: 1 }
export const noFragments: FragmentPlan = { fragment: false, timeoutFactor: 1 }

/** This many revisions with values of the maximum size fit into one unfragmented response. */
export const maxUnfragmentedRevisions = 32n
/** A watcher that had caught up is considered behind again if it receives a larger batch than this. */
export const maxUnfragmentedBytes = 4 * 1024 * 1024

const maxTimeoutFactor = 64
/**
 * Adding `manyEvents` events to one fragment takes etcd about 100 ms. A fragment can hold that many events only if they
 * average less than `smallEventBytes`.
 */
const [manyEvents, smallEventBytes] = [4_000, 512]

/** True for a batch of many small events, as large transactions produce. Such batches should not be fragmented. */
export const hasManySmallEvents = ({ events, sizeBytes }: WatchResponse): boolean =>
  events.length >= manyEvents && sizeBytes < events.length * smallEventBytes

/**
 * Returns the plan for the next attempt. An oversized response turns fragments on. A stalled watch turns them off. If
 * an oversized response has already made fragments necessary, a stall extends the timeout instead.
 */
export function planAfterFailure(plan: FragmentPlan, { detail }: AppError): FragmentPlan {
  if (detail?.tooLarge === true) return { fragment: true, timeoutFactor: 4 }
  if (detail?.standsStill !== true) return plan
  if (plan.fragment !== true) return noFragments
  return { fragment: true, timeoutFactor: Math.min(maxTimeoutFactor, 4 * plan.timeoutFactor) }
}
