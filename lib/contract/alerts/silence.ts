import { z } from 'zod'
import { instantParam, time } from '../api/common'
import { labelMatcher } from './alertExpression'
import { quietHours } from './channel'

/** A silence mutes notifications. The alerts themselves continue to be evaluated. */

const reason = z.string().trim().min(1, 'a reason is required').max(2_000)
const author = z.string().trim().min(1, 'a name is required').max(120)

export const weeklyPeriod = quietHours.omit({ exceptCritical: true })
export type WeeklyPeriod = z.infer<typeof weeklyPeriod>

/** All matchers must match. They apply to the alert's labels, plus `alertname`, `severity` and `cluster`. */
export const silenceInput = z.strictObject({
  matchers: z.array(labelMatcher).min(1, 'at least one label is required').max(20),
  author,
  reason,
  startsAt: instantParam.default('now'),
  endsAt: instantParam.describe('An end time, or a duration such as "+2h" or "2h".'),
  schedule: z
    .array(weeklyPeriod.strict())
    .max(10)
    .optional()
    .describe('Mutes only in these periods of each week. An update without it keeps the schedule, and [] removes it.'),
})
export type SilenceInput = z.infer<typeof silenceInput>

export const silence = z.object({
  id: z.string(),
  matchers: z.array(labelMatcher),
  author: z.string(),
  reason: z.string(),
  startsAt: time,
  endsAt: time,
  schedule: z
    .array(weeklyPeriod)
    .optional()
    .describe('Only for a weekly silence, which is pending between its periods.'),
  activeUntil: time.optional().describe('When the current period of a weekly silence ends.'),
  nextStartsAt: time.optional().describe('When the next period of a pending weekly silence begins.'),
  createdAt: time,
  updatedAt: time,
  state: z.enum(['pending', 'active', 'expired']),
  matched: z.number().int().describe('Number of alerts that the silence currently mutes.'),
})
export type Silence = z.infer<typeof silence>

export const silencesQuery = z.object({ state: z.enum(['pending', 'active', 'expired']).optional() })
