import { z } from 'zod'
import type { CommitMark } from '../../../store'
import { digits } from '../../common/pageCursor'

/** Beyond this many waiting changes, those whose wait ends first are decided at once. */
export const maxWaiting = 10_000
export const maxUndecided = 5_000

const count = z.number().int().min(0)
const revision = digits.refine((text) => text.length < 19 || text < '9223372036854775807')
export const commitMark = z.object({ epoch: count, revision, lateSeq: count })

/** All that a consumer must keep to get each change once. Rules store it as JSON, and the API encodes it. */
export const feedCursor = z.object({
  /** What has been read. Before the first read, it is the time from which to read. */
  after: z.union([commitMark, count]),
  /** The last row of a read that has more pages. */
  page: z.object({ through: commitMark, epoch: count, revision, ordinal: count }).optional(),
  /** The changes that were read, but wait for their author. */
  waiting: z
    .array(z.object({ epoch: count, revision, ordinal: count, sinceMs: z.number(), forMs: count }))
    .max(maxWaiting),
  /** The changes that a late author can still affect: epoch, revision, ordinal and the minute their wait began. */
  undecided: z
    .object({ checkedMs: z.number(), changes: z.array(z.tuple([count, revision, count, count])).max(maxUndecided) })
    .optional(),
})
export type FeedCursor = z.infer<typeof feedCursor>

/** Starts after a commit, or with the changes from a time on. */
export const startFeed = (after: CommitMark | number): FeedCursor => ({
  after: typeof after === 'number' ? Math.max(0, Math.floor(after)) : after,
  waiting: [],
})

/** Whether everything up to the mark has been read. Some of it can still be waiting. */
export function hasReached({ after }: FeedCursor, mark: CommitMark): boolean {
  if (typeof after === 'number') return false
  return after.epoch === mark.epoch && after.revision === mark.revision && after.lateSeq === mark.lateSeq
}
