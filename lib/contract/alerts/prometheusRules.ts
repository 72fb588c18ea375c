import { z } from 'zod'
import { promqlText } from './alertExpression'
import { ruleDuration } from './ruleDuration'

/** The format of Prometheus rule files, which a `PrometheusRule` has under `spec`. */

/** Prometheus reads an unquoted number or boolean as text. */
const asText = (input: unknown) => (typeof input === 'number' || typeof input === 'boolean' ? String(input) : input)
const pairs = z.preprocess(
  (input) => input ?? {},
  z.record(
    z.string(),
    z.preprocess((input) => asText(input ?? ''), z.string()),
  ),
)
const period = z.preprocess((input) => asText(input ?? 0), ruleDuration(0))
const unsupported = z
  .unknown()
  .refine((input) => /^0s?$/.test(String(input)), 'this field is not supported')
  .optional()

export const prometheusAlert = z.strictObject({
  alert: z.string(),
  expr: z.preprocess(asText, promqlText),
  for: period.default(0),
  keep_firing_for: period.default(0),
  labels: pairs.default({}),
  annotations: pairs.default({}),
  // These fields of VictoriaMetrics affect only its own diagnostics.
  debug: z.unknown().optional(),
  update_entries_limit: z.unknown().optional(),
})

export const prometheusRecord = z.object({
  record: z.string(),
  expr: z.preprocess(asText, promqlText),
  labels: pairs.default({}),
})

/** The rules are validated separately, so that each invalid one is reported. `interval` is ignored. */
export const prometheusGroup = z
  .looseObject({
    rules: z.array(z.unknown()).max(2_000).nullish(),
    labels: pairs.default({}),
    limit: unsupported,
    query_offset: unsupported,
  })
  .refine(
    (group) => 'rules' in group || Object.keys(group).every((key) => /^(name|interval|labels)$/.test(key)),
    'the group has no rules key. Check the spelling and indentation of its keys',
  )

/** How rules from another installation are adapted, in an import and in the configuration file. */
export const ruleImportOptions = z.object({
  skipUnsupported: z
    .boolean()
    .optional()
    .describe('Uses the valid Prometheus rules, and lists the others with their reason.'),
  matchers: z
    .record(z.string().max(1_200), z.string().max(1_200))
    .optional()
    .describe(
      'Replaces label matchers in Prometheus rules. A key is a matcher or a label name. An empty value removes it.',
    ),
  severities: z
    .record(z.string().max(200), z.enum(['critical', 'warning', 'info']))
    .optional()
    .describe('Maps the severity labels of Prometheus rules to critical, warning or info.'),
})
export type RuleImportOptions = z.infer<typeof ruleImportOptions>
