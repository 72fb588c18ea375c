import { z } from 'zod'
import { severity } from '../alerts/alertRule'
import { clusterName, instantParam, time } from '../api/common'
import { clusterSelector } from './allClusters'

/** What happened in several clusters (ADR 0190). */

export const maxEventsPerState = 200

export const summaryQuery = z.object({
  ...clusterSelector,
  from: instantParam.default('-24h'),
  to: instantParam.default('now'),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(maxEventsPerState)
    .default(10)
    .describe('The most events to list of each `state`.'),
})

export type SummaryQuery = z.output<typeof summaryQuery>

const eventKind = z
  .enum(['incident', 'problem', 'leader-change', 'deploy', 'edit', 'rewrites', 'alert', 'check', 'gap'])
  .describe(
    '`incident` is about etcd. A Kubernetes incident is a `deploy` if one is blamed for it, and otherwise a `problem`. ' +
      '`rewrites` are keys that a program keeps rewriting, creating or deleting.',
  )

const eventState = z
  .enum(['open', 'over', 'routine'])
  .describe('open: it still needs someone. over: trouble that has ended or is silenced. routine: anything else.')

export const summaryEvent = z.object({
  kind: eventKind,
  state: eventState,
  severity,
  clusters: z.array(clusterName).describe('Several for a check or a gap that they have in common.'),
  from: time.nullable().describe('Null for a failed check, which describes the present.'),
  to: time.nullable().describe('Null if it has not ended.'),
  title: z.string(),
  outcome: z.string().describe('How it ended, or that it has not. Empty for most edits.'),
  detail: z.string(),
  author: z.string().nullable(),
  alerts: z
    .array(z.object({ rule: z.string(), isFiring: z.boolean() }))
    .describe('The rules that fired about the same subject at that time. They have no event of their own.'),
  href: z.string().describe('The path of the page with the details.'),
})
export type SummaryEvent = z.infer<typeof summaryEvent>

const counts = z.object({
  incidents: z.number().int().describe('Those of etcd.'),
  problems: z.number().int().describe('The Kubernetes incidents that no deploy is blamed for.'),
  leaderChanges: z.number().int().describe('Those that were not planned, and belong to no incident.'),
  failedDeploys: z.number().int().describe('The Kubernetes incidents whose cause or first suspect is a deploy.'),
  alerts: z.number().int().describe('The rules whose alerts belong to no other event. Notices do not count.'),
  checks: z.number().int().describe('The checks of `doctor` that fail now.'),
  gaps: z.number().int(),
  deploys: z.number().int().describe('Those that did not fail.'),
  edits: z.number().int().describe('The changes by people that belong to no deploy and no incident.'),
})
export type SummaryCounts = z.infer<typeof counts>

export const summaryLane = z.object({
  cluster: clusterName,
  counts,
  atLeast: z.array(counts.keyof()).optional().describe('The counts that stopped at a limit, so that there are more.'),
  worst: z.object({ state: eventState, severity }).nullable().describe('Of its first event. Null if it has none.'),
  marks: z
    .array(summaryEvent.pick({ kind: true, severity: true, to: true, title: true }).extend({ from: time }))
    .describe('The most important incidents, problems, leader changes, alerts and failed deploys.'),
  deploys: z
    .array(z.tuple([z.number(), z.number().int()]))
    .describe('The other deploys, as a time in milliseconds and the number of those around it.'),
  isRecorded: z.boolean().describe('False if no time of the range is recorded.'),
  unrecorded: z.array(z.object({ from: time, to: time })),
  unanalyzed: z
    .array(z.object({ from: time, to: time }))
    .describe('Recorded, but not searched for Kubernetes problems.'),
})
export type SummaryLane = z.infer<typeof summaryLane>

export const summaryResponse = z.object({
  from: time,
  to: time,
  lanes: z.array(summaryLane).describe('One for each cluster, by name.'),
  items: z.array(summaryEvent).describe('In the order of `state`. Open events are sorted by severity, others by time.'),
  omitted: z.record(eventState, z.number().int()).describe('The number of events beyond `limit`.'),
})
export type Summary = z.infer<typeof summaryResponse>
