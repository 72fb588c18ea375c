import { z } from 'zod'
import { type Notification, type NotificationReason, notifiedAlert } from './notification'

/**
 * Decides what to send to a channel for one alert group. It is pure and level-triggered: it compares the current alerts
 * with what was last sent. Changes that were muted, delayed or made during a restart are therefore sent as soon as
 * possible.
 */

const member = z.object({
  alert: notifiedAlert,
  /** True if the channel was notified of this alert. */
  told: z.boolean(),
  /** True if the channel was notified of the acknowledgement. */
  toldAcknowledged: z.boolean(),
  /** True if the channel was notified of the resolution. A keep-alive receiver gets it again for a while. */
  endTold: z.boolean().default(false),
  /** The ID of the more severe alert of the same series that inhibits this one. */
  supersededBy: z.string().nullable(),
})
export type GroupMember = z.infer<typeof member>

export const groupDocument = z.object({
  members: z.array(member),
  /** When the group first had unsent changes, or null if it has none. */
  newsSinceMs: z.number().nullable(),
  /** When the last message was queued. */
  lastMs: z.number().nullable(),
})
export type GroupDocument = z.infer<typeof groupDocument>

/** Why an alert is muted, and when to check again. */
export interface Hold {
  readonly by: 'silence' | 'quiet hours' | 'graver alert'
  readonly untilMs: number
}

export interface GroupRules {
  readonly groupWaitMs: number
  readonly groupIntervalMs: number
  readonly repeatIntervalMs: number
  readonly sendResolved: boolean
  /** The receiver expires alerts that are not resent, so repeats continue for muted and acknowledged alerts. */
  readonly keepAlive: boolean
  /** The receiver is notified when all firing alerts are acknowledged. */
  readonly tellsAcknowledged: boolean
}

export interface GroupSurroundings {
  readonly nowMs: number
  readonly holdOf: (member: GroupMember) => Hold | null
  /** True if a message of this group is still in the outbox, which makes a repeat redundant. */
  readonly waiting: boolean
  /** True if the channel's outbox is full. Nothing is queued, and the changes are sent together later. */
  readonly full: boolean
}

export interface GroupPlan {
  /** Null if the group can be deleted. */
  readonly group: GroupDocument | null
  /** When to plan the group again. If null, it is planned when one of its alerts changes. */
  readonly dueMs: number | null
  readonly message: Pick<Notification, 'reason' | 'alerts' | 'stillFiring' | 'firingSeverities'> | null
}

const gravity = { info: 0, warning: 1, critical: 2 }
const endedToldMs = 15 * 60_000
/** How soon to plan again when the outbox prevents a message. */
const busyMs = 5_000

export function planGroup(stored: GroupDocument, rules: GroupRules, around: GroupSurroundings): GroupPlan {
  const { nowMs } = around
  const group = notAhead(stored, nowMs)
  const held = new Map<GroupMember, Hold>()
  const members = group.members.filter((one) => {
    const hold = around.holdOf(one)
    if (hold !== null) held.set(one, hold)
    if (one.alert.firing) return true
    if (one.told) return rules.sendResolved
    // The alert ended before it was sent. It is still sent after quiet hours, but not if it was silenced or inhibited.
    return hold === null || hold.by === 'quiet hours'
  })
  const open = members.filter((one) => !held.has(one))
  const news = open.filter((one) => (one.alert.firing ? !one.told : !one.endTold))
  const newsSinceMs = news.length === 0 ? null : (group.newsSinceMs ?? nowMs)
  // An escalation to a higher severity does not wait for the group interval.
  const lastMs = isGraver(news, members) ? null : group.lastMs
  const flushMs = flushTime(newsSinceMs, lastMs, rules)
  const next = { ...group, members, newsSinceMs }

  if (flushMs !== null && flushMs <= nowMs && !around.full)
    return tell(next, reasonOf(news, members), held, rules, nowMs)
  const acknowledged = rules.tellsAcknowledged && news.length === 0 && isNewlyAcknowledged(open)
  if (acknowledged && !around.full) return tell(next, 'acknowledged', held, rules, nowMs)
  const repeatMs = repeatTime(next, open, rules)
  if (repeatMs !== null && repeatMs <= nowMs && !around.waiting && !around.full && news.length === 0) {
    return tell(next, 'repeat', held, rules, nowMs)
  }
  return wait(next, [flushMs, repeatMs, acknowledged ? nowMs : null], held, rules, nowMs)
}

/** Clamps the stored times to now, so that a clock that was set back does not delay messages. */
function notAhead(group: GroupDocument, nowMs: number): GroupDocument {
  const limited = (ms: number | null) => (ms === null ? null : Math.min(ms, nowMs))
  return { ...group, newsSinceMs: limited(group.newsSinceMs), lastMs: limited(group.lastMs) }
}

function flushTime(newsSinceMs: number | null, lastMs: number | null, rules: GroupRules): number | null {
  if (newsSinceMs === null) return null
  if (lastMs === null) return newsSinceMs + rules.groupWaitMs
  return Math.max(newsSinceMs, lastMs + rules.groupIntervalMs)
}

/** Tests whether a new alert is more severe than all that the channel considers firing. A recurrence is not. */
function isGraver(news: readonly GroupMember[], members: readonly GroupMember[]): boolean {
  const grave = ({ alert }: GroupMember) => gravity[alert.severity]
  const believed = members.filter((one) => one.told && !one.endTold).map(grave)
  const begun = news.filter((one) => one.alert.firing).map(grave)
  return believed.length > 0 && Math.max(...begun, -1) > Math.max(...believed)
}

function repeatTime(group: GroupDocument, open: readonly GroupMember[], rules: GroupRules): number | null {
  const fires = (one: GroupMember) => one.told && one.alert.firing
  const due = rules.keepAlive
    ? group.members.some((one) => fires(one) || one.endTold)
    : open.some((one) => fires(one) && one.alert.acknowledged === null)
  return due && group.lastMs !== null ? group.lastMs + rules.repeatIntervalMs : null
}

function isNewlyAcknowledged(open: readonly GroupMember[]): boolean {
  const firing = open.filter((one) => one.told && one.alert.firing)
  return firing.every((one) => one.alert.acknowledged !== null) && firing.some((one) => !one.toldAcknowledged)
}

function reasonOf(news: readonly GroupMember[], members: readonly GroupMember[]): NotificationReason {
  if (news.some((one) => one.alert.firing)) return 'firing'
  return members.some((one) => one.alert.firing && one.told) ? 'changed' : 'resolved'
}

function tell(
  group: GroupDocument,
  reason: NotificationReason,
  held: ReadonlyMap<GroupMember, Hold>,
  rules: GroupRules,
  nowMs: number,
): GroupPlan {
  const kept = (one: GroupMember) => rules.keepAlive && one.told && one.alert.firing
  // Like Prometheus, resends a resolution for a while, in case the receiver was down.
  const endsAgain = ({ alert }: GroupMember) =>
    rules.keepAlive && !alert.firing && nowMs - (alert.endsMs ?? 0) < endedToldMs
  const about = group.members.filter((one) => !held.has(one) || kept(one))
  const left = group.members
    .filter((one) => held.has(one) || one.alert.firing || endsAgain(one))
    .map((one) =>
      held.has(one)
        ? one
        : {
            ...one,
            told: true,
            endTold: !one.alert.firing,
            toldAcknowledged: reason === 'acknowledged' ? true : one.toldAcknowledged,
          },
    )
  const next = { ...group, members: left, newsSinceMs: null, lastMs: nowMs }
  // Muted members were not copied above, so they are still keys of `muted`.
  const open = left.filter((one) => !held.has(one))
  const planned = wait(next, [repeatTime(next, open, rules)], held, rules, nowMs)
  const still = left.filter((one) => one.told && one.alert.firing)
  return {
    ...planned,
    message: {
      reason,
      stillFiring: still.length > 0,
      firingSeverities: [...new Set(still.map(({ alert }) => alert.severity))],
      // Firing alerts come first, then higher severities.
      alerts: about.map((one) => one.alert).toSorted((a, b) => rank(a) - rank(b) || a.startsMs - b.startsMs),
    },
  }
}

function rank({ firing, severity }: GroupMember['alert']): number {
  return (firing ? 0 : 10) - gravity[severity]
}

function wait(
  group: GroupDocument,
  moments: readonly (number | null)[],
  held: ReadonlyMap<GroupMember, Hold>,
  rules: GroupRules,
  nowMs: number,
): GroupPlan {
  const forgetMs = group.lastMs === null ? nowMs : group.lastMs + rules.groupIntervalMs
  if (group.members.length === 0 && forgetMs <= nowMs) return { group: null, dueMs: null, message: null }
  const due = [
    ...moments.filter((moment) => moment !== null).map((moment) => (moment <= nowMs ? nowMs + busyMs : moment)),
    ...[...held.values()].map((hold) => hold.untilMs),
    // An empty group is kept until its group interval has passed, because the interval still delays the next message.
    ...(group.members.length === 0 ? [forgetMs] : []),
  ]
  return { group, dueMs: due.length === 0 ? null : Math.min(...due), message: null }
}
