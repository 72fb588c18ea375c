import { z } from 'zod'
import { time } from './common'

/** The one way in which a response says what it lacks (ADR 0150). */

export const caveat = z.object({
  kind: z
    .enum(['gap', 'scope', 'retention', 'expired', 'outdated', 'unobserved', 'unfinished', 'limit'])
    .describe(
      'gap: a time is not recorded. scope: some keys or inputs are not recorded. retention: routine writes were removed. ' +
        'expired: configuration changes, counts or states were removed. outdated: the data is known only until `from`. ' +
        'unobserved: changes have no exact time. unfinished: a later request will have more. limit: a search stopped early.',
    ),
  from: time.nullable().describe('The start of the affected time. Null if it has none.'),
  to: time.nullable().describe('The end of the affected time. Null if it has none.'),
  intervals: z
    .array(z.object({ from: time, to: time }))
    .optional()
    .describe('Present if only these parts of the time are affected, and there are 3 to 100 of them.'),
  cluster: z.string().optional().describe('Present in a response about several clusters.'),
  text: z.string().describe('One line for people. Its wording can change.'),
})
export type Caveat = z.infer<typeof caveat>

export const caveats = z.array(caveat).describe('What this answer lacks. A complete answer has none.')

/** A download has its caveats in this header too, as percent-encoded JSON. */
export const caveatsHeader = 'etcdscope-caveats'

/** Reads the caveats of a download. */
export const decodedCaveats = (headers: Headers): Caveat[] =>
  caveats.parse(JSON.parse(decodeURIComponent(headers.get(caveatsHeader) ?? '[]')))
