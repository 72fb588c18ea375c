import type { TimeSpan } from '../../core/time/timeSpan'
import type { Timeline } from './timeline'

/** Returns the member at whose address another cluster responded. It is empty if the endpoint belongs to none. */
export const foreignOwnersOf = (timeline: Timeline, endpoint: string, span: TimeSpan): string[] =>
  timeline.histories.flatMap(({ name, memberId }) =>
    [name, memberId].some((owner) => timeline.peak('foreignOwner', '', span, `${endpoint} ${owner}`) > 0) ? name : [],
  )
