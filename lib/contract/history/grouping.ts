import { z } from 'zod'

/** What a change has in common with others. `lib/format/changeEntries.ts` builds the entries of a list from it. */
export const changeGrouping = z.object({
  firstRead: z
    .string()
    .optional()
    .describe('Equal for the keys that were found when the recording of one epoch began.'),
  operation: z
    .object({
      writer: z.string().describe('Equal for the writes of one command, release, Application or transaction.'),
      tool: z.enum(['helm', 'sync', 'command', 'drain', 'renewal', 'transaction']),
      title: z.string(),
      release: z
        .object({ namespace: z.string(), name: z.string(), version: z.number().int(), action: z.string() })
        .optional()
        .describe('Set for a run of Helm. Its action is install, upgrade, rollback or uninstall.'),
      sync: z
        .object({ key: z.string(), id: z.string() })
        .optional()
        .describe('Set if the Application or Flux object with this key reported a running sync, which `id` names.'),
      requestedBy: z
        .object({ key: z.string(), revision: z.string() })
        .optional()
        .describe('For the cleanup of a Namespace, its version that was being deleted.'),
      isHook: z.literal(true).optional().describe('Set for a hook of Helm or Argo CD, which one run can create twice.'),
      rank: z
        .number()
        .int()
        .optional()
        .describe('The importance of the change in its operation. The lowest comes first.'),
      lead: z.string().optional().describe('The most important difference, without free-text values.'),
      chart: z.string().optional().describe('The chart that `versions` are of.'),
      versions: z.string().optional().describe("The old and the new version in the object's chart label."),
      atMs: z.number().describe('The time of the request if it is known, or else of the change.'),
    })
    .optional(),
  drain: z
    .string()
    .optional()
    .describe('Set for a cordon, to the `operation.writer` of the evictions that can follow it.'),
  rewrite: z
    .object({
      id: z.string().describe('Equal for updates of the same fields of one resource by one field manager.'),
      isByPerson: z.literal(true).optional().describe('Set if a person can have made it, so that it is never noise.'),
      fields: z.array(z.string()).describe('Empty for a plain value without fields.'),
      heartbeat: z
        .enum(['named', 'possible'])
        .optional()
        .describe('Whether the `heartbeats` setting named this write, or could name it.'),
    })
    .optional()
    .describe('Never set for a change of a Pod template, RBAC, admission or network policy.'),
})
export type ChangeGrouping = z.infer<typeof changeGrouping>

export const groupingParams = {
  grouping: z
    .enum(['true', 'false'])
    .optional()
    .describe('Adds `grouping` to the changes. All of them are still listed.'),
}
