import { z } from 'zod'
import { promqlText } from './alertExpression'
import { ruleDuration } from './ruleDuration'

/** The format of Prometheus rule files, which a `PrometheusRule` has under `spec`. */

/** Prometheus reads an unquoted number or boolean as text. */
const asText = (input: unknown) => (typeof input === 'number' || typeof input === 'boolean' ? String(input) : input)
const pairs = z.preprocess((input) => input ?? {}, z.record(z.string(), z.preprocess(asText, z.string())))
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
})

/** The rules are validated separately, so that each invalid one is reported. `interval` is ignored. */
export const prometheusGroups = z.array(
  z.object({
    rules: z.preprocess((input) => input ?? [], z.array(z.record(z.string(), z.unknown())).max(2_000)),
    labels: pairs.default({}),
    limit: unsupported,
    query_offset: unsupported,
  }),
)
