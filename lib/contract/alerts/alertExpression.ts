import { z } from 'zod'
import { regexError } from '../../core/parse/linearRegex'
import { changeGroupNames, comparisons } from '../api/constants'
import { alertStates } from './alertStates'
import { ruleDuration, withShortDurationNames } from './ruleDuration'

/**
 * The expression language of alert rules, as a JSON tree. As in Prometheus, a node returns labelled values for one
 * point in time. Nodes read metrics, recorded changes or states (computed values, see `alertStates`).
 */

const duration = ruleDuration(1_000).describe(
  'Time window, from 1 second to 31 days: milliseconds, or text such as 10m.',
)
const metricName = z.string().regex(/^[a-zA-Z_:][a-zA-Z0-9_:]{0,199}$/, 'a metric name')
const labelName = z.string().regex(/^[a-zA-Z_][a-zA-Z0-9_]{0,99}$/, 'a label name of letters, digits and "_"')

export const labelMatcherUpTo = (maxLength: number) =>
  z
    .object({
      name: labelName.describe('Label name.'),
      op: z.enum(['=', '!=', '=~', '!~']).default('=').describe('Match operator, as in Prometheus.'),
      value: z
        .string()
        .max(maxLength)
        .describe('Label value, or a regular expression that must match the entire value.'),
    })
    .check(({ value: { op, value }, issues }) => {
      const fault = op === '=~' || op === '!~' ? regexError(value) : null
      if (fault === null) return
      issues.push({ code: 'custom', path: ['value'], input: value, message: `invalid regular expression: ${fault}` })
    })
export const labelMatcher = labelMatcherUpTo(1_000)
export type LabelMatcher = z.infer<typeof labelMatcher>

const where = z.array(labelMatcher).max(20).default([]).describe('Label matchers. A series must match all of them.')

export const windowFunction = z.enum([
  'rate',
  'increase',
  'delta',
  'deriv',
  'avg',
  'min',
  'max',
  'sum',
  'count',
  'last',
  'predict-linear',
])
export type WindowFunction = z.infer<typeof windowFunction>

/** Selects the changes to count. A list matches any of its entries, and an omitted filter matches all changes. */
export const changeSelector = z.strictObject({
  resources: z
    .array(z.string().min(1).max(200))
    .max(50)
    .optional()
    .describe('Resources to include, such as deployments or deploy. A leading minus excludes one.'),
  namespaces: z.array(z.string().min(1).max(200)).max(50).optional().describe('Namespaces to include.'),
  name: z.string().min(1).max(300).optional().describe('Object name.'),
  managers: z.array(z.string().min(1).max(200)).max(50).optional().describe('Field managers to include.'),
  notManagers: z
    .array(z.string().min(1).max(200))
    .max(50)
    .optional()
    .describe('Excludes changes by these field managers.'),
  authors: z
    .array(z.string().min(1).max(200))
    .max(50)
    .optional()
    .describe('Users to include. A leading minus excludes one, and * matches any text.'),
  people: z.boolean().optional().describe('Leaves out the changes of automation.'),
  user: z.string().min(1).max(200).optional().describe('Substring of the user, client or source IP address.'),
  search: z
    .string()
    .min(1)
    .max(200)
    .optional()
    .describe('Text in the key, author, summary, or changed fields and lines.'),
  key: z.string().min(1).max(2_000).optional().describe('One key.'),
  prefix: z.string().min(1).max(2_000).optional().describe('Key prefix.'),
  ops: z
    .array(z.enum(['create', 'update', 'delete']))
    .max(3)
    .optional()
    .describe('Operations to include.'),
  significances: z
    .array(z.enum(['spec', 'status', 'metadata', 'heartbeat', 'none']))
    .max(5)
    .optional()
    .describe('Types of change to include.'),
  routine: z
    .boolean()
    .optional()
    .describe(
      "Whether `spec` and `metadata` include automation's routine work. By default, they do if the rule names objects, a field or a writer.",
    ),
  text: z.string().min(1).max(200).optional().describe('Substring of the key or the change summary.'),
  path: z
    .string()
    .min(1)
    .max(300)
    .optional()
    .describe('Path of a changed field, such as spec.replicas or spec.template.spec.containers[*].image.'),
})
export type ChangeSelector = z.infer<typeof changeSelector>

/** A field to group changes by. A rule that names no field counts all changes together. */
export const changeGroup = z.enum(changeGroupNames)
const changeGroups = z
  .array(changeGroup)
  .max(5)
  .default([])
  .describe('Fields to group the count by. Empty means one total.')

export const alertState = z.enum(alertStates)
export type AlertStateName = z.infer<typeof alertState>

export const aggregateFunction = z.enum(['sum', 'min', 'max', 'avg', 'count'])
export const comparison = z.enum(comparisons)
export type Comparison = z.infer<typeof comparison>

const labelList = z.array(labelName).max(20)
/** Bounds the evaluation cost of a rule. A deeper tree is almost certainly a mistake. */
export const expressionDepthLimit = 12

export type AlertExpression =
  | { op: 'number'; value: number }
  | { op: 'latest'; metric: string; where: LabelMatcher[] }
  | {
      op: 'window'
      fn: WindowFunction
      metric: string
      where: LabelMatcher[]
      windowMs: number
      aheadMs?: number | undefined
    }
  | {
      op: 'quantile'
      quantile: number
      metric: string
      where: LabelMatcher[]
      windowMs: number
      by?: string[] | undefined
    }
  | {
      op: 'aggregate'
      fn: z.infer<typeof aggregateFunction>
      by?: string[] | undefined
      without?: string[] | undefined
      of: AlertExpression
    }
  | {
      op: 'arithmetic'
      fn: 'add' | 'subtract' | 'multiply' | 'divide'
      left: AlertExpression
      right: AlertExpression
      on?: string[] | undefined
    }
  | {
      op: 'compare'
      fn: Comparison
      left: AlertExpression
      right: AlertExpression
      bool: boolean
      on?: string[] | undefined
    }
  | { op: 'and' | 'or' | 'unless'; left: AlertExpression; right: AlertExpression; on?: string[] | undefined }
  | { op: 'changes'; where: ChangeSelector; by: z.infer<typeof changeGroup>[]; windowMs: number }
  | { op: 'state'; state: AlertStateName; windowMs?: number | undefined }

export const alertExpression: z.ZodType<AlertExpression> = z.lazy(() => withShortDurationNames(expressionNode))

const binary = { left: alertExpression, right: alertExpression, on: labelList.optional() }
const expressionNode = z.discriminatedUnion('op', [
  z.strictObject({ op: z.literal('number'), value: z.number() }),
  z.strictObject({ op: z.literal('latest'), metric: metricName, where }),
  z.strictObject({
    op: z.literal('window'),
    fn: windowFunction,
    metric: metricName,
    where,
    windowMs: duration,
    aheadMs: duration.optional().describe('How far ahead predict-linear extrapolates, in milliseconds.'),
  }),
  z.strictObject({
    op: z.literal('quantile'),
    quantile: z.number().min(0).max(1),
    metric: metricName.describe('Histogram name, without the _bucket suffix.'),
    where,
    windowMs: duration,
    by: labelList.optional().describe('Labels to sum the buckets by. By default, each series is evaluated separately.'),
  }),
  z.strictObject({
    op: z.literal('aggregate'),
    fn: aggregateFunction,
    by: labelList.optional(),
    without: labelList.optional(),
    of: alertExpression,
  }),
  z.strictObject({ op: z.literal('arithmetic'), fn: z.enum(['add', 'subtract', 'multiply', 'divide']), ...binary }),
  z.strictObject({
    op: z.literal('compare'),
    fn: comparison,
    bool: z
      .boolean()
      .default(false)
      .describe('Returns 1 or 0 instead of dropping series for which the comparison is false.'),
    ...binary,
  }),
  z.strictObject({ op: z.enum(['and', 'or', 'unless']), ...binary }),
  z.strictObject({ op: z.literal('changes'), where: changeSelector, by: changeGroups, windowMs: duration }),
  z.strictObject({ op: z.literal('state'), state: alertState, windowMs: duration.optional() }),
])

export const promqlText = z.string().min(1).max(10_000)

/** The forms that the rule editor offers: a metric, a change count, a state, a JSON expression or PromQL. */
const measureForms = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('metric'),
    metric: metricName.describe('Name of a collected metric.'),
    where,
    agg: z
      .enum(['last', 'avg', 'min', 'max', 'rate', 'increase', 'delta', 'p50', 'p90', 'p99'])
      .describe('Function applied to the samples in the window.'),
    windowMs: duration.default(300_000),
    across: z
      .enum(['each', 'sum', 'min', 'max', 'avg'])
      .default('each')
      .describe('Aggregation across members. "each" creates one alert per member, and the others one per cluster.'),
    by: labelList.optional().describe('Labels to keep when aggregating across members.'),
  }),
  z.strictObject({
    kind: z.literal('changes'),
    where: changeSelector.describe('Selects the changes to count. Omitted filters match all changes.'),
    by: changeGroups,
    windowMs: duration.default(60_000),
  }),
  z.strictObject({
    kind: z.literal('state'),
    state: alertState.describe('The state to measure.'),
    windowMs: duration.optional(),
  }),
  z.strictObject({
    kind: z.literal('expression'),
    expression: alertExpression.describe('An expression tree that combines metrics, changes and states.'),
  }),
  z.strictObject({ kind: z.literal('promql'), expr: promqlText.describe('A PromQL expression.') }),
])
export const alertMeasure = withShortDurationNames(measureForms)
export type AlertMeasure = z.infer<typeof alertMeasure>
