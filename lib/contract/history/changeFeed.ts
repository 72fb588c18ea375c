import { z } from 'zod'
import { change, changesQuery } from './change'

/** This is a request body, because a cursor lists the waiting changes and can be too long for a URL. */
export const changeFeedInput = changesQuery
  .omit({ to: true, fromRevision: true, toRevision: true, epoch: true, order: true, limit: true })
  .extend({
    cursor: z
      .string()
      .max(200_000)
      .optional()
      .describe('The cursor of the previous response. Without it, the feed starts at `from`, or now.'),
  })

export const changeFeedResponse = z.object({
  items: z.array(change),
  cursor: z.string().describe('Send it with the same filters to get the next changes.'),
  more: z.boolean().describe('Whether more changes can be read at once.'),
  waiting: z
    .number()
    .int()
    .describe('The number of changes that wait for their author. Ask again even without a new commit.'),
})
