import { z } from 'zod'
import { int64, time } from '../api/common'
import { removedStates, workloadHealth, workloadSummaryQuery } from './workload'

export const workloadLanesQuery = workloadSummaryQuery
  .omit({ by: true })
  .extend({ limit: z.coerce.number().int().min(1).max(100).default(10) })

const totalMs = z.number().optional().describe('Set for joined spans. The health applied only for this long.')

const lane = z.object({
  health: workloadHealth.nullable().describe('The worst health at the end of the range. Null after a deletion.'),
  spans: z
    .array(z.object({ from: time, to: time, health: z.enum(['Progressing', 'Degraded']), totalMs }))
    .describe('Short spans of the same health are joined if they start in the same hundredth of the range.'),
})
export type WorkloadLane = z.infer<typeof lane>

const series = z.string().optional().describe('Set for the runs of a schedule or pipeline. `name` is one of them.')

const count = z.number().int().nullable()

const replicaCounts = {
  replicas: z
    .array(z.object({ at: time, desired: count, ready: count, updated: count }))
    .optional()
    .describe('Each entry applies until the next. Null is an unknown count. Absent for a run and a CronJob.'),
  replicasTruncated: z.literal(true).optional().describe('Present if older entries of `replicas` may be left out.'),
}

export const workloadLanesResponse = z.object({
  at: time,
  derivedThrough: int64.describe(
    '0 until the workloads of the first read are computed. The lanes are then incomplete.',
  ),
  ...removedStates,
  items: z
    .array(
      lane.extend({ kind: z.string(), namespace: z.string().nullable(), name: z.string(), series, ...replicaCounts }),
    )
    .describe('The workloads that differed from their desired state. Those that still do come first.'),
  others: lane
    .extend({
      count: z.number().int().describe('The workloads that exist at the end of the range.'),
      past: z.number().int().optional().describe('The deleted workloads, and the series of runs that have ended.'),
    })
    .nullable()
    .describe('The workloads beyond the limit, in one lane.'),
})
export type WorkloadLanesResponse = z.infer<typeof workloadLanesResponse>
