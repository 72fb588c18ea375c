import type { ScopeError } from '../core/errors'
import type { WatchResponse } from './wire/watch'

/**
 * When a watch asks etcd to cut its batches into fragments. They keep messages of large values small, but etcd measures
 * a fragment anew with each event that it adds: one deletion of 100,000 keys takes it longer than a watch waits. So a
 * watcher that is behind asks for them, and the live one does not.
 */
export interface FragmentPlan {
  /** What the watchers of a stay begin with; null: by how far behind they are. */
  readonly fragment: boolean | null
  /** How many times as long as usual silence is borne. */
  readonly patience: number
}

export const usualFragments: FragmentPlan = { fragment: null, patience: 1 }
export const noFragments: FragmentPlan = { fragment: false, patience: 1 }

/** So many revisions of the largest values fit into one answer. */
export const wholeWithinRevisions = 32n
/** A live watcher that brings a larger batch has fallen behind. */
export const wholeBytes = 4 * 1024 * 1024

const mostPatience = 64
/** A fragment of so many events takes etcd a tenth of a second; it holds that many when they are so small. */
const [crowdedEvents, crowdedEventBytes] = [4_000, 512]

/** Many small events, as large transactions leave them: such batches are better not cut. */
export const isCrowded = ({ events, sizeBytes }: WatchResponse): boolean =>
  events.length >= crowdedEvents && sizeBytes < events.length * crowdedEventBytes

/** After a stay that failed: the other way where this one was the cause, and more patience where only fragments are left. */
export function fragmentsAfter(plan: FragmentPlan, { detail }: ScopeError): FragmentPlan {
  if (detail?.tooLarge === true) return { fragment: true, patience: 4 }
  if (detail?.standsStill !== true) return plan
  if (plan.fragment !== true) return noFragments
  return { fragment: true, patience: Math.min(mostPatience, 4 * plan.patience) }
}
