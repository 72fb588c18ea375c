import { z } from 'zod'
import { dayMs } from '../../core/time/lengths'
import { clusterName, instantParam, time } from '../api/common'
import { severities } from '../api/constants'
import { point } from '../clusters/series'
import { alertMeasure, comparison } from './alertExpression'
import { ruleImportOptions } from './prometheusRules'
import { ruleDuration, withShortDurationNames } from './ruleDuration'

/** Schemas for alert rules. The alert engine, backtests and the Prometheus export all read the same rule definition. */

export const severity = z.enum(severities)
export type Severity = z.infer<typeof severity>

export const ruleThreshold = z.strictObject({
  severity: severity.describe('Severity of the alert.'),
  value: z.number().describe('Threshold, in the unit of the measure.'),
  forMs: ruleDuration(0)
    .default(0)
    .describe('How long the comparison must be true before the alert fires: milliseconds, or text such as 10m.'),
  keepFiringForMs: ruleDuration(0)
    .optional()
    .describe('How long the alert keeps firing after the comparison has become false.'),
})

const text = z.string().max(4_000)
const labelName = z.string().regex(/^[a-zA-Z_][a-zA-Z0-9_]{0,99}$/, 'a label name of letters, digits and "_"')

/** The name becomes the `alertname` label, whose value can be any text in Prometheus. */
export const ruleName = z
  .string()
  .max(120, 'a name of at most 120 characters')
  .refine((name) => name.trim() !== '', 'a name is required')
  .refine((name) => !/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}]/u.test(name), 'a name without line breaks or control characters')

/** A rule definition: the body of POST and PUT, and an entry of `alerts.rules` in the configuration file. */
export const alertRuleInput = z.strictObject({
  name: ruleName.describe('Unique rule name, in any language.'),
  enabled: z.boolean().default(true).describe('Whether the rule is evaluated.'),
  measure: alertMeasure.describe('What the rule measures.'),
  comparison: z
    .enum([...comparison.options, 'any'])
    .describe(
      'How the measured value is compared with the thresholds. "any" fires for every series, whatever its value.',
    ),
  thresholds: z
    .array(withShortDurationNames(ruleThreshold))
    .min(1)
    .max(3)
    .describe('One threshold per severity. A higher severity needs a more extreme value.'),
  groupBy: z.array(labelName).max(10).default([]).describe('Labels used to group alerts into one notification.'),
  clusters: z
    .array(clusterName)
    .max(200)
    .default([])
    .describe('Clusters that the rule applies to. Empty means all clusters.'),
  missingData: z
    .enum(['keep', 'resolve', 'fire'])
    .default('resolve')
    .describe('What happens to an alert when its series has no data.'),
  labels: z.record(labelName, text).default({}).describe('Labels added to each alert.'),
  annotations: z
    .record(labelName, text)
    .default({})
    .describe(
      'Annotations such as summary and description. ' +
        'They can use {{ value }}, {{ threshold }}, {{ window }}, {{ cluster }} and {{ labels.NAME }}.',
    ),
  runbookUrl: z
    .url({ protocol: /^https?$/ })
    .max(2_000)
    .nullable()
    .default(null)
    .describe('URL of the runbook for this alert.'),
})
export type AlertRuleInput = z.infer<typeof alertRuleInput>

export const runbook = z.object({
  meaning: z.string(),
  impact: z.string(),
  diagnosis: z.array(z.string()).describe('Steps in order. Backticks mark commands.'),
  mitigation: z.array(z.string()).describe('Steps in order. Backticks mark commands.'),
})
export type Runbook = z.infer<typeof runbook>

const missingInput = z
  .string()
  .optional()
  .describe('Present if the requested cluster does not record an input of the rule.')

export const alertRule = z.object({
  ...alertRuleInput.shape,
  id: z.string(),
  source: z.enum(['builtin', 'database', 'settings']),
  readOnly: z.boolean().describe('True if the rule is defined in the configuration file.'),
  modified: z.boolean().describe('True if this built-in rule was edited. DELETE restores the original.'),
  topic: z
    .enum(['leadership', 'members', 'database', 'recording', 'certificates', 'keys'])
    .describe('What the measure is about. It selects the context shown with an alert.'),
  group: z.string().describe('The heading of a built-in rule in the reference, or "Custom".'),
  windowMs: z.number().describe('The longest period that the measure reads.'),
  runbook: runbook.nullable().describe('The runbook of a built-in rule.'),
  unit: z.string().describe('Unit of the value and thresholds, as in the metric catalogue.'),
  expression: z.string().describe('The measure in PromQL, or a description if it has no PromQL equivalent.'),
  promql: z.boolean().describe('Whether Prometheus can evaluate the rule.'),
  state: z
    .enum(['inactive', 'pending', 'firing', 'disabled'])
    .describe('The most urgent state among the alerts of this rule.'),
  firing: z.number().int(),
  evaluatedAt: time.nullable(),
  error: z.string().nullable().describe('Why the rule cannot be evaluated.'),
  missingInput,
  updatedAt: time.nullable(),
})
export type AlertRule = z.infer<typeof alertRule>

export const alertRulesQuery = z.object({
  cluster: clusterName.optional().describe('Returns only rules that apply to this cluster.'),
  state: z.enum(['inactive', 'pending', 'firing', 'disabled']).optional(),
})

/** The maximum number of evaluations per backtest. It allows more than a month at a one-minute interval. */
export const backtestPointsLimit = 100_000

export const backtestInput = z.strictObject({
  rule: z.union([ruleName, alertRuleInput]).describe('A rule name or a complete rule definition.'),
  cluster: clusterName,
  from: instantParam,
  to: instantParam.default('now'),
  intervalMs: z
    .number()
    .int()
    .min(1_000)
    .max(dayMs)
    .default(60_000)
    .describe('Time between evaluations. A shorter problem can be missed.'),
  series: z.boolean().default(false).describe('Includes the measured values in the response.'),
  thresholds: z.array(z.number()).max(12).default([]).describe('Additional thresholds to count firings for.'),
})

export type BacktestInput = z.input<typeof backtestInput>

export const firing = z.object({
  labels: z.record(z.string(), z.string()).describe('Labels of the series and the rule, plus the severity.'),
  severity,
  from: time.describe('When the alert would have fired, after the pending period.'),
  to: time
    .nullable()
    .describe('When the alert would have resolved. Null if it is still firing at the end of the range.'),
  peak: z.number().nullable().describe('The value farthest beyond the threshold. Null if data was missing.'),
  activeFrom: time.describe('When the condition became true.'),
  change: z
    .object({ id: z.string(), at: time, text: z.string() })
    .optional()
    .describe('The change, if the rule reports each change.'),
})

export const backtestResponse = z.object({
  firings: z.array(firing).describe('The first 5,000 firings.'),
  totalFirings: z.number().int(),
  from: time,
  to: time,
  intervalMs: z.number().int(),
  evaluations: z.number().int(),
  openMs: z.number().describe('Total time during which at least one alert was firing.'),
  longestMs: z.number(),
  unit: z.string(),
  series: z
    .array(z.object({ labels: z.record(z.string(), z.string()), points: z.array(point) }))
    .optional()
    .describe('At most 2,000 points per series. Downsampling keeps the value closest to firing.'),
  atThresholds: z.array(z.object({ value: z.number(), firings: z.number().int(), openMs: z.number() })),
  tookMs: z.number(),
})
export type Firing = z.infer<typeof firing>
export type BacktestResponse = z.infer<typeof backtestResponse>

const names = z.array(z.string())
export const ruleCodeInput = z.strictObject({
  yaml: z
    .string()
    .min(1)
    .max(1_000_000)
    .describe('YAML that contains Prometheus rules, or alerts.rules as in the configuration file.'),
  check: z.boolean().default(false).describe('Dry run: reports the changes without applying them.'),
  replace: z.boolean().default(false).describe('Also deletes rules created in the UI or API that are not in the YAML.'),
  ...ruleImportOptions.shape,
})
export const ruleCodeResponse = z.object({
  created: names,
  changed: names,
  unchanged: names,
  removed: names,
  skipped: z
    .array(z.object({ name: z.string().nullable(), reason: z.string() }))
    .describe('The rules that were not imported.'),
  notes: names.describe('How rules were adapted, and which of them cannot match.'),
  unmatched: names.describe('The label matchers that no cluster satisfies. Map them with `matchers`.'),
})
