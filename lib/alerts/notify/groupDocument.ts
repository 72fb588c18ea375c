import { z } from 'zod'
import { changeRecord, channelInput, wording } from '../../contract'
import { statedCause } from './incidents/corrections'
import { notifiedAlert } from './notification'

/** What is stored about one alert group on one channel, and the settings by which it is planned. */

export const defaultGroupIntervalMs = channelInput.shape.groupIntervalMs.parse(undefined)

const member = z.object({
  alert: notifiedAlert,
  /** How the channel last received this alert, or null if it has not. `over` is a firing alert whose trouble had ended. */
  told: z
    .object({
      state: z.enum(['firing', 'over', 'acknowledged', 'resolved']),
      summary: z.string().optional(),
      wording: wording.optional(),
      /** The faults of an incident that the summary names. */
      faultIds: z.array(z.string()).optional(),
      laterFailures: notifiedAlert.shape.laterFailures,
      /** The run that it named. */
      run: z.string().optional(),
    })
    .nullable(),
  /** The changes of the alert that are meant for the channel. Those that are silenced or filtered are left out. */
  changes: z
    .object({
      /** The number of the last change that was judged. */
      through: z.number(),
      /** The last ones and the unsent grants before them, oldest first. */
      recent: z.array(changeRecord),
      total: z.number(),
      /** How many of the newest have not been sent. It can exceed the length of `recent`. */
      unsent: z.number(),
    })
    .optional(),
  /** Since when the alert's incident has had a better cause than the stated one. */
  outdatedSinceMs: z.number().optional(),
  /** The ID of the more severe alert of the same series that inhibits this one. */
  supersededBy: z.string().nullable(),
  /** True if a more severe alert has ever inhibited this one. */
  wasSuperseded: z.boolean().optional(),
  /** True if the message about another alert has stood in for this one, which is then no longer news. */
  wasCovered: z.boolean().optional(),
})
export type GroupMember = z.infer<typeof member>

/** What one message said about a rule or an incident. It outlives the alerts, so that their return is no news. */
const statement = notifiedAlert.pick({ rule: true, severity: true, firing: true }).extend({
  atMs: z.number(),
  incident: z.string().optional(),
  cause: statedCause.optional(),
  isCorrection: z.boolean().optional(),
})
export type Statement = z.infer<typeof statement>

export const groupDocument = z.object({
  members: z.array(member),
  /** Oldest first. */
  statements: z.array(statement),
  /** When the group first had unsent changes, or null if it has none. */
  newsSinceMs: z.number().nullable(),
  /** When the last message was queued. A correction does not count, so that it delays no other message. */
  lastMs: z.number().nullable(),
  /** When the unsent alerts are due, for display. */
  flushMs: z.number().nullish(),
  /** Only the row of an allowance has this. It is the time at which all messages are regained. */
  allowanceFullMs: z.number().optional(),
  /** The faults of an incident that lasted when it was last sent, and how many messages have reported a change of them. */
  toldFaults: z
    .object({
      ids: z.array(z.string()),
      downIds: z.array(z.string()).optional(),
      atMs: z.number(),
      updates: z.number(),
      /** The failures of members that a page has named, and the time of the last page. */
      paged: z.object({ ids: z.array(z.string()), atMs: z.number() }).optional(),
    })
    .optional(),
  /** True if a pager's critical incident stays open for the milder rest, because a new one would page. */
  keepsCriticalPage: z.boolean().optional(),
  /** See `Notification.relapses`. */
  relapses: z.number().optional(),
})
export type GroupDocument = z.infer<typeof groupDocument>

/** Why an alert is muted, and when to check again. */
export interface Mute {
  /** A `later silence` began after the change or the end of the alert, so it only delays the message. */
  readonly by: 'silence' | 'later silence' | 'quiet hours' | 'inhibition' | 'incident' | 'covered'
  readonly untilMs: number
}

export interface GroupRules {
  readonly groupWaitMs: number
  readonly groupIntervalMs: number
  readonly repeatIntervalMs: number
  readonly sendResolved: boolean
  /** If true, muted and acknowledged alerts are repeated too, because the receiver would otherwise expire them. */
  readonly keepAlive: boolean
  /** If true, the receiver acknowledges and resolves a whole group. */
  readonly isPager: boolean
  /** If true, only people read the messages, and they get the default text. */
  readonly isChat: boolean
  /** If true, the receiver keeps an alert open until it is resolved, so it needs the resolution of a change too. */
  readonly tracksAlerts: boolean
}
