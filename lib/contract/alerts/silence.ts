import { z } from 'zod'
import { instantParam, time } from '../api/common'
import { labelMatcher } from './alertExpression'

/** A silence mutes notifications. The alerts themselves continue to be evaluated. */

const reason = z.string().trim().min(1, 'a reason is required').max(2_000)
const author = z.string().trim().min(1, 'a name is required').max(120)

/** All matchers must match. They apply to the alert's labels, plus `alertname`, `severity` and `cluster`. */
export const silenceInput = z.strictObject({
  matchers: z.array(labelMatcher).min(1).max(20),
  author,
  reason,
  startsAt: instantParam.default('now'),
  endsAt: instantParam.describe('An end time, or a duration such as "+2h" or "2h".'),
})
export type SilenceInput = z.infer<typeof silenceInput>

export const silence = z.object({
  id: z.string(),
  matchers: z.array(labelMatcher),
  author: z.string(),
  reason: z.string(),
  startsAt: time,
  endsAt: time,
  createdAt: time,
  updatedAt: time,
  state: z.enum(['pending', 'active', 'expired']),
  matched: z.number().int().describe('Number of alerts that the silence currently mutes.'),
})
export type Silence = z.infer<typeof silence>

export const silencesQuery = z.object({ state: z.enum(['pending', 'active', 'expired']).optional() })
