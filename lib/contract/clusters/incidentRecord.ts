import { z } from 'zod'
import { pageOf, time } from '../api/common'
import { incidentProblem, problemDetail } from '../kubernetes/problem'
import { incident, logGroup, operation } from './incident'
import { seriesResponse } from './series'

const analyzed = {
  truncated: z.boolean().describe('True if there are too many items. Earlier ones are left out.'),
}

const verdict = z.enum(['confirmed', 'corrected'])

const incidentNote = z.object({
  at: time,
  by: z.string().nullable().describe('Null if sign-in was off.'),
  text: z.string(),
  verdict: verdict.nullable(),
  cause: z.string().nullable().describe('With a verdict, the cause according to the author.'),
})
export type IncidentNote = z.infer<typeof incidentNote>

export const incidentNoteInput = z.strictObject({
  text: z.string().trim().max(10_000).default(''),
  verdict: verdict.optional(),
  cause: z
    .string()
    .trim()
    .max(300)
    .optional()
    .describe('Required for a correction. A confirmation defaults to the title.'),
})

const reviewedIncident = incident.extend({
  review: incidentNote.nullable().describe('The latest note that confirms or corrects the cause.'),
  problem: incidentProblem
    .optional()
    .describe('Present for an incident of Kubernetes objects. Its `causes` and other fields about etcd are empty.'),
})
export type ListedIncident = z.infer<typeof reviewedIncident>

export const incidentSubject = z
  .enum(['etcd', 'kubernetes', 'all'])
  .describe("Whether to list etcd's incidents, those of Kubernetes objects, or both.")

export const incidentsResponse = pageOf(reviewedIncident).extend(analyzed)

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

const changedSeries = z.object({
  label: z.string().describe("The metric's name or description, and the values of its labels."),
  metric: z.string(),
  unit: z.string(),
  score: z.number().describe('Doublings against the time before, plus those by which the other members changed less.'),
  members: z.array(
    z.object({
      member: z.string().describe('Empty for a series that belongs to no member.'),
      before: z.number().nullable().describe('The mean, or the rate of a counter. Null if nothing was recorded.'),
      during: z.number().nullable(),
      isChanged: z.boolean(),
    }),
  ),
})
export type ChangedSeries = z.infer<typeof changedSeries>

export const whatChangedResponse = z.object({
  baseline: z.object({ from: time, to: time }).describe('The period with which the metrics are compared.'),
  compared: z.number().int().describe('The number of metrics that have values in both periods, by label set.'),
  changedSeries: z.array(changedSeries).describe('The 12 largest changes, largest first. A change is not a cause.'),
  logGroups: z.array(logGroup).describe("Up to three warnings or errors that are new in etcd's log, strongest first."),
})

const assessment = incident.pick({ title: true, causes: true }).extend({
  at: time.describe('When etcdscope reached this conclusion.'),
  basis: z.enum(['live', 'recorded-data', 'later-evidence']),
})

const charts = z.object({
  from: time,
  to: time,
  items: z.array(seriesResponse).describe('One for each row of `comparison`.'),
})

export const incidentDetail = reviewedIncident.extend({
  problem: problemDetail.optional().describe('Present for an incident of Kubernetes objects.'),
  assessments: z
    .array(assessment)
    .describe('What was believed when, oldest first. The first and the last 19 are kept.'),
  notes: z.array(incidentNote).describe('Oldest first.'),
  mergedInto: z.string().nullable().describe('The ID of the incident that this one turned out to be a part of.'),
  charts: charts.nullable().describe('The samples that were copied when the incident ended. Null while it is open.'),
  baseline: z.object({ from: time, to: time }).nullable().describe('The recorded period that `before` refers to.'),
  comparison: z.array(comparisonRow).describe('Key metrics of each member, before and during the incident.'),
  changedSeries: z
    .array(changedSeries)
    .optional()
    .describe('The stored series that changed most, largest first. Absent if an earlier version stored the incident.'),
})
export type IncidentDetail = z.infer<typeof incidentDetail>

export const operationsResponse = pageOf(operation).extend(analyzed)
