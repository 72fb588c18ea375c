import { z } from 'zod'
import { durationParam, instantParam, int64, pageOf, time } from '../api/common'

export const metricKind = z.enum(['gauge', 'counter', 'histogram'])

export const metric = z.object({
  name: z.string(),
  unit: z.enum(['bytes', 'bytes/s', 'seconds', '1/s', 'count', 'ratio']),
  kind: metricKind,
  help: z.string(),
})
export type Metric = z.infer<typeof metric>

/** `[epoch ms, value]`. The value is null if nothing was measured. */
export const point = z.tuple([z.number(), z.number().nullable()])

const counted = z
  .object({ from: time, to: time })
  .describe(
    'The range whose writes were counted. It is wider than the requested one if retention left only coarser counts. ' +
      'Writes that were not observed are spread evenly over their interval.',
  )

export const seriesResponse = z.object({
  metric: z.string(),
  unit: z.string(),
  stepMs: z.number().int(),
  series: z.array(z.object({ labels: z.record(z.string(), z.string()), points: z.array(point) })),
  total: z.number().int().optional().describe('Total number of labels, if only the top ones are listed.'),
  counted: counted.optional(),
  maxTotal: z
    .number()
    .optional()
    .describe(
      'Only for counts of writes, if the range ends among writes that were not observed: the most that can lie in it. ' +
        'The list of changes has all of them, and `series` has their share.',
    ),
  recordedMs: z
    .number()
    .optional()
    .describe('Only for counts of writes: how much of `counted` was recorded. Divide by it to get a mean rate.'),
  partialBuckets: z
    .array(z.tuple([z.number(), z.number()]))
    .optional()
    .describe(
      'Only for counts of writes: `[epoch ms, ms]` for each bucket of which only a part was counted and recorded. ' +
        'Divide its count by that time to get a rate.',
    ),
})
export type SeriesResponse = z.infer<typeof seriesResponse>

const rangeParams = { from: instantParam.default('-1h'), to: instantParam.default('now') }
/** The server increases the step if the response would exceed 2,000 points. */
const stepParam = durationParam.optional()

export const seriesQuery = z.object({
  metric: z.string().min(1).max(200),
  ...rangeParams,
  step: stepParam,
  agg: z
    .enum(['avg', 'min', 'max', 'last', 'sum', 'rate', 'p50', 'p90', 'p99'])
    .optional()
    .describe('Defaults to rate for counters, p99 for histograms and max for gauges.'),
  match: z
    .string()
    .max(1000)
    .regex(/^\w+=[^,]+(,\w+=[^,]+)*$/, 'a list such as grpc_type=unary,grpc_code=Internal|Unavailable')
    .optional()
    .describe('Label filters, separated by commas. A label must have one of the values that are separated by "|".'),
  by: z
    .enum(['member', 'destination'])
    .optional()
    .describe(
      '`member` adds up the series of each member. Histograms are merged before a quantile is taken. `destination` ' +
        'gives each member the highest value that a peer reports for the link to it.',
    ),
})

export const activityBy = z.enum(['resource', 'namespace', 'manager', 'op', 'key', 'significance', 'prefix'])
const prefix = z
  .string()
  .max(2000)
  .optional()
  .describe('With by=prefix, groups the keys below it by their next segment.')
export const activityQuery = z.object({
  prefix,
  metric: z.enum(['changes', 'bytes']).default('changes'),
  by: activityBy.default('resource'),
  ...rangeParams,
  step: stepParam,
  top: z.coerce.number().int().min(1).max(25).default(8),
})

export const topWritersQuery = z.object({
  by: z.enum(['resource', 'namespace', 'manager', 'key', 'prefix']).default('resource'),
  prefix,
  ...rangeParams,
  limit: z.coerce.number().int().min(1).max(1000).default(100),
})

export const ledgerRow = z.object({
  label: z.string(),
  changes: z.number().int(),
  bytes: z.number(),
  bytesPerDay: z.number(),
  share: z.number().describe('Fraction of all bytes written in the range, from 0 to 1.'),
  meaningless: z.number().int().describe('Number of changes whose significance is heartbeat or none.'),
})
export type LedgerRow = z.infer<typeof ledgerRow>

export const topWritersResponse = pageOf(ledgerRow).extend({
  counted,
})

export const growthQuery = z.object({
  from: instantParam.default('-24h'),
  to: instantParam.default('now'),
  by: z.enum(['resource', 'namespace']).default('resource'),
  limit: z.coerce.number().int().min(1).max(1000).default(100),
})

const growthPoint = z.object({ epoch: z.number().int(), revision: int64, at: time.nullable() })

export const growthResponse = z.object({
  from: growthPoint.describe('Later than requested if the earlier state is unknown.'),
  to: growthPoint,
  items: z
    .array(
      z.object({
        label: z.string().describe('Empty for keys without a namespace or resource.'),
        keys: z.number().int(),
        bytes: z.number().describe('Total size of the values that exist at the end of the range.'),
        keysBefore: z.number().int(),
        bytesBefore: z.number(),
        grownBytes: z.number().describe('The growth of the live values. Negative if their size decreased.'),
        overwrittenBytes: z
          .number()
          .describe(
            'The space that overwritten and deleted values took. Once etcd has compacted writes of the range, it is their estimated share in the growth of the file.',
          ),
        addedBytes: z.number().describe('The sum of `grownBytes` and `overwrittenBytes`.'),
        since: growthPoint
          .optional()
          .describe(
            'Set if retention removed the state at `from`. The earlier size and the growth refer to this point.',
          ),
        isUnknown: z
          .literal(true)
          .optional()
          .describe(
            'Set if retention removed the state at `from` or `to`, and `since` cannot replace it. All numbers are 0.',
          ),
      }),
    )
    .describe('Largest `addedBytes` first. Items with `isUnknown` are last.'),
  total: z.number().int().describe('Total number of labels.'),
})
