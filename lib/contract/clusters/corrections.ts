import { z } from 'zod'

/** What an admin has marked: authors as automation, and prefixes as not configuration (ADR 0300). */

export const correctionValue = z.string().min(1).max(200)

export const corrections = z.object({
  automation: z.array(z.string()).describe('Users and field managers that are marked as automation.'),
  notConfiguration: z.array(z.string()).describe('Key prefixes that are marked as not configuration.'),
})
export type Corrections = z.infer<typeof corrections>

export const correction = z.strictObject({
  kind: corrections.keyof(),
  value: correctionValue.describe('The name of the author, or the prefix.'),
})
export type Correction = z.infer<typeof correction>

export const correctionsResponse = corrections.extend({
  isEditable: z.boolean().describe('True for a cluster that was connected in the browser or with `connect`.'),
})

export const correctionPreview = z.object({
  isMarked: z.boolean(),
  rules: z
    .array(z.object({ id: z.string(), name: z.string(), isEnabled: z.boolean() }))
    .describe('The alert rules whose results the mark can change.'),
  manual: z
    .object({ file: z.string().nullable(), lines: z.string() })
    .nullable()
    .describe("Set if only the configuration file can have the mark. The lines belong in the cluster's entry."),
})
