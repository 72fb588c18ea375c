import { z } from 'zod'
import { clusterName, instantParam, int64, pageParams, time } from '../api/common'
import { severity } from './alertRule'

/**
 * Schemas for active and past alerts. The alert engine sets the state, value and times and records state transitions.
 * The notifier provides `silencedBy`, `notified` and `unsent`. Users set `acknowledged` through POST
 * /alerts/{id}/acknowledge.
 */

export const alertPhase = z.enum(['pending', 'firing', 'resolved'])

export const acknowledgement = z.object({ at: time, by: z.string(), note: z.string() })

export const alert = z.object({
  id: z.string().describe('Identifies this occurrence. The next alert for the same series gets a new ID.'),
  fingerprint: z
    .string()
    .describe('Hash of the rule, cluster, severity and labels. It is the same for every occurrence.'),
  rule: z.string(),
  ruleId: z.string(),
  severity,
  state: alertPhase,
  cluster: clusterName,
  labels: z.record(z.string(), z.string()).describe('Labels of the series and the rule.'),
  value: z.number().nullable().describe('Value at the last evaluation. Null while data is missing.'),
  peak: z.number().nullable(),
  threshold: z.number(),
  comparison: z.string(),
  unit: z.string(),
  activeAt: time.describe('When the condition became true.'),
  startsAt: time.describe('When the alert started firing. Equal to activeAt while the alert is pending.'),
  endsAt: time.nullable(),
  evaluatedAt: time,
  asOf: time.optional().describe('Set while the alert is held open, because its data is known only until this time.'),
  summary: z.string(),
  annotations: z.record(z.string(), z.string()),
  changeId: z.string().optional().describe('For a rule about changes, the ID of the newest change that it counted.'),
  change: z
    .object({ at: time, atSource: z.string(), author: z.string() })
    .optional()
    .describe('Set if the alert announces changes instead of a condition. It describes the newest one.'),
  runbookUrl: z.string().nullable(),
  groupKey: z.string().describe('Alerts with the same key are sent in one notification.'),
  silencedBy: z.string().nullable().describe('ID of the silence that mutes this alert.'),
  supersededBy: z.string().nullable().describe('ID of the more severe alert for the same rule and series.'),
  acknowledged: acknowledgement.nullable(),
  notified: z.array(z.object({ channel: z.string(), at: time, state: z.enum(['sent', 'waiting', 'failed']) })),
  unsent: z
    .array(
      z.object({
        channel: z.string().nullable().describe('Null if the reason applies to all channels.'),
        reason: z.enum(['scheduled', 'retry', 'quiet-hours', 'known-problem', 'silence', 'no-channel', 'no-match']),
        at: time.nullable().describe('When the alert is expected to be sent.'),
      }),
    )
    .optional()
    .describe('Why channels have not received the alert. Present while it is firing and not superseded.'),
  similar: z
    .number()
    .int()
    .optional()
    .describe('With `perRule`, the number of newer alerts of the same rule, severity and silence that are not listed.'),
  operation: z
    .object({
      changeId: z.string().describe('The ID of one of its changes.'),
      title: z.string(),
      authors: z.array(z.string()),
      changes: z.number().int().describe('How many of its changes the alerts that match the query have reported.'),
      isPartial: z.boolean().describe('True if other pages can have more of them.'),
      widensAccess: z.boolean(),
    })
    .optional()
    .describe('With `perOperation`, set if this notice also stands for the earlier ones of the same operation.'),
  leaderChangeTerm: int64.nullable().describe('For leadership alerts, the Raft term of the related leader change.'),
})
export type Alert = z.infer<typeof alert>

export const alertsQuery = z.object({
  state: alertPhase.optional(),
  cluster: clusterName.optional(),
  rule: z.string().max(120).optional(),
  severity: severity.optional(),
  silenced: z.enum(['true', 'false']).optional(),
  notices: z
    .enum(['true', 'false'])
    .optional()
    .describe('Lists only the notices, which report changes instead of a condition, or only the other alerts.'),
  perOperation: z
    .enum(['true', 'false'])
    .optional()
    .describe('Lists only the newest of the notices that one rule has about one operation. A page can then be short.'),
  from: instantParam.optional().describe('With `from` or `to`, lists only the alerts that fired in that range.'),
  to: instantParam.optional(),
  perRule: z.coerce
    .number()
    .int()
    .min(2)
    .max(100)
    .optional()
    .describe(
      'Lists at most this many alerts of each rule, severity and silence, on one page. It needs an open `state`.',
    ),
  ...pageParams,
})

export const alertCountsResponse = z.object({
  items: z.array(
    z.object({
      cluster: clusterName,
      state: z.enum(['pending', 'firing']),
      rule: z.string(),
      severity,
      count: z.number().int().describe('The firing alerts of a rule about single changes count as one.'),
      isNotice: z.literal(true).optional().describe('Set if the alerts report changes instead of a condition.'),
    }),
  ),
})
export type AlertCount = z.infer<typeof alertCountsResponse>['items'][number]

/** One state transition or acknowledgement of an alert. */
export const alertEvent = z.object({
  id: z.string(),
  at: time,
  alertId: z.string(),
  rule: z.string(),
  cluster: clusterName,
  severity,
  labels: z.record(z.string(), z.string()),
  kind: z.enum(['pending', 'firing', 'resolved', 'cancelled', 'acknowledged']),
  value: z.number().nullable(),
  summary: z.string(),
  by: z.string().nullable(),
  note: z.string().nullable(),
  endReason: z.string().optional().describe('Set if the alert was closed without a recovery.'),
})
export type AlertEvent = z.infer<typeof alertEvent>

export const alertHistoryQuery = z.object({
  cluster: clusterName.optional(),
  rule: z.string().max(120).optional(),
  alert: z.string().max(100).optional(),
  ...pageParams,
})

export const acknowledgeInput = z.strictObject({
  note: z.string().max(2_000).default(''),
  by: z.string().min(1).max(120).default('anonymous'),
})
