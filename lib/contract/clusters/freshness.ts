import { z } from 'zod'
import { time } from '../api/common'
import { unreadableReasonIds } from './unreadableReasons'

const outdated = z.object({
  asOf: time.describe('The recorded data describes the cluster at this time.'),
  reason: z.enum(['not-recording', 'behind', 'writes-stopped', 'unreadable', 'not-observed', 'archived']),
})
export type Outdated = z.infer<typeof outdated>

export const outdatedResource = outdated.extend({
  resource: z.string().describe('For example `deployments.apps`, or `shop/pods` if the scope lists namespaces.'),
  cause: z.enum(unreadableReasonIds).optional().describe('Present if the reason is `unreadable`.'),
  isAccepted: z.literal(true).optional().describe('Present if an admin has accepted that the resource is forbidden.'),
})
export type OutdatedResource = z.infer<typeof outdatedResource>

export const freshness = z
  .object({
    keys: outdated.optional().describe('Applies to every key.'),
    kubernetes: outdated.optional().describe('Applies to every Kubernetes object, but not to other keys.'),
    resources: z.array(outdatedResource).optional(),
    members: outdated.optional(),
    metrics: outdated.optional(),
    logs: outdated.optional(),
  })
  .describe('Until when each part of the cluster is known. A part is absent if it is current or was never recorded.')
export type Freshness = z.infer<typeof freshness>

/** When the collector last had evidence of a part, and whether newer evidence was overdue when it said so. */
const confirmation = z.object({ at: time, isOverdue: z.boolean() })
export type Confirmation = z.infer<typeof confirmation>

export const confirmations = z.object({ keys: confirmation, members: confirmation, metrics: confirmation }).partial()
