import { z } from 'zod'
import { pageOf, time } from '../api/common'
import { incident, operation } from './incident'

const analyzed = {
  truncatedBefore: time.nullable().describe('Set if the range was too long. Earlier times were not analyzed.'),
}

export const incidentsResponse = pageOf(incident).extend(analyzed)

const comparisonRow = z.object({
  label: z.string(),
  unit: z.string(),
  metric: z.string(),
  agg: z.enum(['avg', 'max', 'rate']).describe('With `metric` and `by`, the parameters of the matching series query.'),
  by: z.enum(['member', 'destination']),
  members: z.array(
    z.object({
      member: z.string(),
      before: z.number().nullable().describe('The median before the incident. Null if nothing was recorded.'),
      during: z.number().nullable().describe('The mean during the incident. Null if nothing was recorded.'),
    }),
  ),
})

export const incidentDetail = incident.extend({
  baseline: z.object({ from: time, to: time }).nullable().describe('The recorded period that `before` refers to.'),
  comparison: z.array(comparisonRow).describe('Key metrics of each member, before and during the incident.'),
})
export type IncidentDetail = z.infer<typeof incidentDetail>

export const operationsResponse = pageOf(operation).extend(analyzed)
