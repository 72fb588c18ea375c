import { z } from 'zod'

/** A configured redaction rule, how it was interpreted, and what it currently matches in the history. */
export const redactionRule = z.object({
  typed: z.string().describe('The rule as written in the configuration.'),
  resources: z.array(z.string()).describe('Matching resources, named as in changes. Empty for a keyPrefix rule.'),
  keyPrefix: z.string().nullable().describe('Prefix of the matching keys. It matches with or without a leading slash.'),
  path: z.string().nullable().describe('Path of the redacted field. Null if entire values are redacted.'),
  keys: z.number().int().describe('Number of existing keys that match.'),
  inClear: z
    .number()
    .int()
    .describe(
      'Number of versions that were stored before the rule was added, and are not purged. It includes sealed values. ' +
        'For a path rule, counts only versions known to have the field.',
    ),
  more: z.boolean().describe('True if counting stopped at its limit.'),
  remark: z
    .string()
    .nullable()
    .describe('A warning if the rule matches nothing, or covers more or less than it seems to.'),
})
export type RedactionRuleItem = z.infer<typeof redactionRule>

export const redactionResponse = z.object({
  disabledDefaults: z.array(z.string()).describe('Built-in rules that the configuration turns off.'),
  credentialConfigMaps: z.boolean().describe('Whether ConfigMaps that appear to contain credentials are redacted.'),
  mayHaveEarlierCredentials: z
    .boolean()
    .describe('Whether changes were recorded before the present detector of credentials, and were not purged since.'),
  rules: z.array(redactionRule).describe('Additional rules. Secrets are always redacted.'),
})
export type RedactionResponse = z.infer<typeof redactionResponse>
