import { z } from 'zod'
import { channelInput } from '../../contract'
import { statedCause, unknownCause } from './incidents/corrections'
import { notifiedAlert } from './notification'

/** What is stored about one alert group on one channel, and the settings by which it is planned. */

export const defaultGroupIntervalMs = channelInput.shape.groupIntervalMs.parse(undefined)

const member = z.object({
  alert: notifiedAlert,
  /** True if the channel was notified of this alert. */
  told: z.boolean(),
  /** True if the channel was notified of the acknowledgement. */
  toldAcknowledged: z.boolean(),
  /** True if the channel was notified of the resolution. With `keepAlive`, the resolution is resent for a while. */
  endTold: z.boolean().default(false),
  /** The cause that the channel was last given for this alert's incident. If absent, the next one seen is assumed. */
  stated: statedCause.optional().catch(undefined),
  /** The ID of the more severe alert of the same series that inhibits this one. */
  supersededBy: z.string().nullable(),
  /** True if a more severe alert has ever inhibited this one. */
  wasSuperseded: z.boolean().optional(),
  /** True if the message about another alert has stood in for this one, which is then no longer news. */
  wasCovered: z.boolean().optional(),
  /** How many unplanned elections the last message about this alert's incident stated. */
  statedElections: z.number().optional(),
  /** When a change was sent. */
  toldMs: z.number().optional(),
})
export type GroupMember = z.infer<typeof member>

/** Earlier releases stored only whether the message had called the cause unknown. */
const storedMember = member
  .extend({ awaitsCause: z.boolean().optional() })
  .transform(({ awaitsCause, ...one }): GroupMember => (awaitsCause ? { ...one, stated: unknownCause } : one))

export const groupDocument = z.object({
  members: z.array(storedMember),
  /** When the group first had unsent changes, or null if it has none. */
  newsSinceMs: z.number().nullable(),
  /** When the last message was queued. A correction does not count, so that it delays no other message. */
  lastMs: z.number().nullable(),
  /** The highest severity in the last message, including its resolved alerts. */
  lastSeverity: notifiedAlert.shape.severity.optional(),
  /** The `firingSeverities` of the last message. */
  firingSeverities: z.array(notifiedAlert.shape.severity).optional(),
  /** The rank of the highest severity that each rule had in the last message. */
  lastRanks: z.record(z.string(), z.number()).optional(),
  /** The same for the last message about each rule, if that was recent. */
  recentRanks: z.record(z.string(), z.object({ rank: z.number(), sentMs: z.number() })).optional(),
  /** The kinds of cause that messages have stated, by the ID of the incident. */
  statedKinds: z.record(z.string(), z.array(z.string())).optional(),
  /** When the unsent alerts are due, for display. */
  flushMs: z.number().nullish(),
  /** When resolutions of changes were last queued. */
  resolvedMs: z.number().optional(),
  /** Only the row of an allowance has this. It is the time at which all messages are regained. */
  allowanceFullMs: z.number().optional(),
  /** See `Notification.relapses`. */
  relapses: z.number().optional(),
  /** The number of corrections that were sent, by the ID of the incident. */
  corrections: z.record(z.string(), z.number()).optional(),
})
export type GroupDocument = z.infer<typeof groupDocument>

/** Why an alert is muted, and when to check again. */
export interface Mute {
  /** A `later silence` began after the change or the end of the alert, so it only delays the message. */
  readonly by: 'silence' | 'later silence' | 'quiet hours' | 'inhibition' | 'incident' | 'aftermath'
  readonly untilMs: number
}

export interface GroupRules {
  readonly groupWaitMs: number
  readonly groupIntervalMs: number
  readonly repeatIntervalMs: number
  readonly sendResolved: boolean
  /** If true, muted and acknowledged alerts are repeated too, because the receiver would otherwise expire them. */
  readonly keepAlive: boolean
  /** If true, the receiver is notified when all firing alerts are acknowledged. */
  readonly sendAcknowledged: boolean
  /** If true, the receiver keeps an alert open until it is resolved, so it needs the resolution of a change too. */
  readonly tracksAlerts: boolean
  /** If true, the receiver can resolve only a whole group. */
  readonly resolvesGroups: boolean
}
