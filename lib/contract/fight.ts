import { z } from 'zod'
import { instantParam, pageOf, time } from './common'

export const fightsQuery = z.object({ from: instantParam.default('-1h'), to: instantParam.default('now') })

/** An object in which two managers set the same field to different values, in turn. */
export const fight = z.object({
  key: z.string(),
  resource: z.string(),
  namespace: z.string().nullable(),
  name: z.string(),
  field: z.string().describe('Field path as shown in diffs, such as spec.replicas.'),
  managers: z.array(z.string()).length(2),
  turns: z.number().int().describe('Number of times one manager overwrote the other.'),
  lastAt: time,
})
export type Fight = z.infer<typeof fight>

export const fightsAnswer = pageOf(fight).extend({
  truncated: z.boolean().describe('True if only the newest 2,000 updates in the range were examined.'),
})
