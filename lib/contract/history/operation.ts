import { z } from 'zod'
import { severity } from '../alerts/alertRule'
import { int64, keyFields, time } from '../api/common'
import { gitopsResponse } from '../kubernetes/delivery'
import { rollout } from '../kubernetes/workload'
import { change, diffResponse } from './change'
import { changeGrouping } from './grouping'

/** One release, sync, command, drain or transaction (ADR 0260). */

export const changeOperationQuery = z.object({
  id: z
    .string()
    .regex(/^(e\d{1,9}-)?\d{1,18}(\.\d{1,9})?$/, 'Expected the ID of a change, such as 5901 or e1-5901')
    .describe('Any change of the operation: its revision, or an ID such as e1-5901, which also names the epoch.'),
  limit: z.coerce.number().int().min(1).max(200).default(30).describe('The most changes to list.'),
  cursor: z
    .string()
    .regex(/^\d{1,9}$/, 'Expected the nextCursor of the previous page')
    .optional(),
})

const { tool, release } = changeGrouping.shape.operation.unwrap().shape

export const operationHeading = z.object({
  id: z.string().describe('The ID of its first change.'),
  title: z.string(),
  from: time,
  by: change.shape.by,
  manager: change.shape.manager,
  release,
  sync: gitopsResponse.shape.sync.describe('The commit that Argo CD or Flux was syncing, if it is known.'),
})
export type OperationHeading = z.infer<typeof operationHeading>

export const changeOperationResponse = operationHeading.extend({
  tool: tool.nullable().describe('Null for a change that nothing ties to others.'),
  to: time,
  changes: z.number().int().describe("The number of changes, without those of Helm's own Secrets."),
  truncated: z.boolean().describe('True if the operation is so large that it can have more changes.'),
  outcome: z.object({
    state: z.enum(['applied', 'running', 'succeeded', 'failed', 'replaced', 'unknown']),
    text: z.string(),
  }),
  rollouts: z.array(
    rollout.pick({ outcome: true, convergedMs: true }).extend({
      kind: z.string(),
      group: z.string(),
      namespace: z.string().nullable(),
      name: z.string(),
    }),
  ),
  incidents: z.array(
    z.object({
      id: z.string(),
      title: z.string(),
      severity,
      from: time,
      to: time.nullable(),
      role: z.enum(['cause', 'suspect', 'fix']).describe('What this operation is to the incident.'),
    }),
  ),
  undo: z
    .object({ ...keyFields, undo: int64, epoch: z.number().int(), related: z.literal('true') })
    .nullable()
    .describe('The parameters of the rollback endpoint that undo the whole operation.'),
  items: z
    .array(
      z.object({
        change,
        diff: diffResponse
          .nullable()
          .describe('Without the status and the fields of the server. Null for an eviction, or if it is not recorded.'),
      }),
    )
    .describe('The most important first.'),
  nextCursor: z.string().nullable(),
})
export type ChangeOperation = z.infer<typeof changeOperationResponse>
