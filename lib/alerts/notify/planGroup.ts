import { z } from 'zod'
import { severityRank } from '../../format/severity'
import { runbookOf } from '../builtin'
import { incidentRule } from '../builtin/memberRules'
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
  /** True if the channel was notified of the resolution. With `keepAlive`, the resolution is resent for a while. */
  endTold: z.boolean().default(false),
  /** True if the channel was notified of this incident while its cause was unknown, and has not learned it since. */
  awaitsCause: z.boolean().default(false),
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
  /** The highest severity in the last message, including its resolved alerts. */
  lastSeverity: notifiedAlert.shape.severity.optional(),
})
export type GroupDocument = z.infer<typeof groupDocument>

/** Why an alert is muted, and when to check again. */
export interface Mute {
  readonly by: 'silence' | 'quiet hours' | 'inhibition' | 'incident'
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
}

export interface GroupContext {
  readonly nowMs: number
  readonly muteOf: (member: GroupMember) => Mute | null
  /** The incidents whose cause is known, by the ID of their alert. The other incidents have an unknown cause. */
  readonly explained?: ReadonlySet<string> | undefined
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

const resendResolvedForMs = 15 * 60_000
/** How soon to plan again when the outbox prevents a message. */
const outboxRetryMs = 5_000
/** How often an unknown cause is checked again. No transition marks that a cause was found. */
const causeCheckMs = 5_000

export function planGroup(stored: GroupDocument, rules: GroupRules, context: GroupContext): GroupPlan {
  const { nowMs } = context
  const group = clampTimes(stored, nowMs)
  const muted = new Map<GroupMember, Mute>()
  const members = group.members.filter((one) => {
    const mute = context.muteOf(one)
    if (mute !== null) muted.set(one, mute)
    if (one.alert.firing) return true
    if (one.told) return rules.sendResolved
    // This alert ended before the channel was notified of it. Send it anyway, unless it is silenced or inhibited. Quiet
    // hours and the wait for an incident only delay it.
    return mute === null || mute.by === 'quiet hours' || mute.by === 'incident'
  })
  const unmuted = members.filter((one) => !muted.has(one))
  // A muted incident is not repeated, so it cannot stand in for the alerts that have joined it.
  const covering = members.filter((one) => one.alert.rule !== incidentRule || !muted.has(one))
  const unsent = unmuted.filter(
    (one) => (one.alert.firing ? !one.told : !one.endTold) && (rules.keepAlive || !isKnownProblem(one, covering)),
  )
  const newsSinceMs = unsent.length === 0 ? null : (group.newsSinceMs ?? nowMs)
  const next = { ...group, members, newsSinceMs }
  const flushMs = flushTime(next, unsent, rules)

  if (flushMs !== null && flushMs <= nowMs && !context.full)
    return planMessage(next, reasonOf(unsent, members), muted, rules, context)
  // A cause does not wait for the group interval, because it is sent only once.
  if (unmuted.some((one) => isAwaiting(one) && context.explained?.has(one.alert.id)) && !context.full)
    return planMessage(next, unsent.some((one) => one.alert.firing) ? 'firing' : 'updated', muted, rules, context)
  const acknowledged = rules.sendAcknowledged && unsent.length === 0 && isNewlyAcknowledged(unmuted)
  if (acknowledged && !context.full) return planMessage(next, 'acknowledged', muted, rules, context)
  const repeatMs = repeatTime(next, unmuted, rules)
  if (repeatMs !== null && repeatMs <= nowMs && !context.waiting && !context.full && unsent.length === 0) {
    return planMessage(next, 'repeat', muted, rules, context)
  }
  return planWait(next, [flushMs, repeatMs, acknowledged ? nowMs : null], muted, rules, nowMs)
}

/**
 * Tests whether an unsent alert of a built-in rule adds nothing new. That is the case if a firing alert with the same
 * `problem` annotation and at least the same severity was already sent. The unsent alert then triggers no message, but
 * is included in the group's next message. The same holds for any alert that has joined the group of an incident.
 */
export function isKnownProblem({ alert, told }: GroupMember, members: readonly GroupMember[]): boolean {
  const { problem } = alert.annotations
  const hasSameCause = (other: GroupMember['alert']) =>
    other.rule === incidentRule
      ? alert.rule !== incidentRule
      : problem !== undefined && other.annotations.problem === problem && runbookOf(alert.rule) !== null
  const covers = (other: GroupMember) =>
    other.told &&
    other.alert.firing &&
    hasSameCause(other.alert) &&
    severityRank[other.alert.severity] >= severityRank[alert.severity]
  return !told && members.some(covers)
}

const isAwaiting = ({ awaitsCause, alert }: GroupMember) => awaitsCause && alert.firing

/** Clamps the stored times to now, so that a clock that was set back does not delay messages. */
function clampTimes(group: GroupDocument, nowMs: number): GroupDocument {
  const limited = (ms: number | null) => (ms === null ? null : Math.min(ms, nowMs))
  return { ...group, newsSinceMs: limited(group.newsSinceMs), lastMs: limited(group.lastMs) }
}

/** When the unsent changes of a group are due, or null if it has none. */
export function flushTime(group: GroupDocument, unsent: readonly GroupMember[], rules: GroupRules): number | null {
  const { newsSinceMs, lastMs } = group
  if (newsSinceMs === null) return null
  // An escalation to a higher severity does not wait for the group interval.
  if (lastMs === null || isEscalation(unsent, group)) return newsSinceMs + rules.groupWaitMs
  return Math.max(newsSinceMs, lastMs + rules.groupIntervalMs)
}

/**
 * Tests whether a new alert is more severe than every alert that the channel still considers firing. If the channel
 * considers none firing, the last message's severity is used instead, so that a flapping alert is not an escalation.
 */
function isEscalation(unsent: readonly GroupMember[], { members, lastSeverity = 'info' }: GroupDocument): boolean {
  const rankOf = ({ alert }: GroupMember) => severityRank[alert.severity]
  // An incident becomes critical again only after it had recovered, and the channel may not know of that yet.
  if (unsent.some(({ alert }) => alert.firing && alert.rule === incidentRule && alert.severity === 'critical'))
    return true
  const notifiedRanks = members.filter((one) => one.told && !one.endTold).map(rankOf)
  const newRanks = unsent.filter((one) => one.alert.firing).map(rankOf)
  const knownRank = notifiedRanks.length > 0 ? Math.max(...notifiedRanks) : severityRank[lastSeverity]
  return Math.max(...newRanks, -1) > knownRank
}

function repeatTime(group: GroupDocument, unmuted: readonly GroupMember[], rules: GroupRules): number | null {
  const fires = (one: GroupMember) => one.told && one.alert.firing
  const due = rules.keepAlive
    ? group.members.some((one) => fires(one) || one.endTold)
    : unmuted.some((one) => fires(one) && one.alert.acknowledged === null)
  return due && group.lastMs !== null ? group.lastMs + rules.repeatIntervalMs : null
}

function isNewlyAcknowledged(unmuted: readonly GroupMember[]): boolean {
  const firing = unmuted.filter((one) => one.told && one.alert.firing)
  return firing.every((one) => one.alert.acknowledged !== null) && firing.some((one) => !one.toldAcknowledged)
}

function reasonOf(unsent: readonly GroupMember[], members: readonly GroupMember[]): NotificationReason {
  if (unsent.some((one) => one.alert.firing)) return 'firing'
  return members.some((one) => one.alert.firing && one.told) ? 'changed' : 'resolved'
}

function planMessage(
  group: GroupDocument,
  reason: NotificationReason,
  muted: ReadonlyMap<GroupMember, Mute>,
  rules: GroupRules,
  { nowMs, explained }: GroupContext,
): GroupPlan {
  const kept = (one: GroupMember) => rules.keepAlive && one.told && one.alert.firing
  // Like Prometheus, resends a resolution for a while, in case the receiver was down.
  const resendsResolution = ({ alert }: GroupMember) =>
    rules.keepAlive && !alert.firing && nowMs - (alert.endsMs ?? 0) < resendResolvedForMs
  const included = group.members.filter((one) => !muted.has(one) || kept(one))
  // The severities of one incident are separate alerts, and a message about either one states the cause.
  const awaitsCause = ({ alert, told, awaitsCause }: GroupMember) =>
    alert.rule === incidentRule &&
    (awaitsCause || !told) &&
    !included.some((one) => one.alert.labels.incident === alert.labels.incident && explained?.has(one.alert.id))
  const remaining = group.members
    .filter((one) => muted.has(one) || one.alert.firing || resendsResolution(one))
    .map((one) =>
      muted.has(one)
        ? { ...one, awaitsCause: one.told && awaitsCause(one) }
        : {
            ...one,
            told: true,
            awaitsCause: awaitsCause(one),
            endTold: !one.alert.firing,
            toldAcknowledged: reason === 'acknowledged' ? true : one.toldAcknowledged,
          },
    )
  const [lastSeverity] = included.map(({ alert }) => alert.severity).sort((a, b) => severityRank[b] - severityRank[a])
  const next = { ...group, members: remaining, newsSinceMs: null, lastMs: nowMs, lastSeverity }
  const mutedIds = new Set([...muted.keys()].map(({ alert }) => alert.id))
  const unmuted = remaining.filter(({ alert }) => !mutedIds.has(alert.id))
  const planned = planWait(next, [repeatTime(next, unmuted, rules)], muted, rules, nowMs)
  const stillFiring = remaining.filter((one) => one.told && one.alert.firing)
  return {
    ...planned,
    message: {
      reason,
      stillFiring: stillFiring.length > 0,
      firingSeverities: [...new Set(stillFiring.map(({ alert }) => alert.severity))],
      // Firing alerts come first, then an incident, then higher severities.
      alerts: included
        .map((one) => asSent(one, rules))
        .toSorted((a, b) => rank(a) - rank(b) || a.startsMs - b.startsMs),
    },
  }
}

/** Without this note, a receiver would get the resolution of an alert that it has never heard of. */
function asSent({ alert, told }: GroupMember, { keepAlive }: GroupRules): GroupMember['alert'] {
  if (alert.firing || told || keepAlive) return alert
  const summary = `${alert.summary} (already over)`
  return { ...alert, summary, annotations: { ...alert.annotations, summary } }
}

function rank({ firing, rule, severity }: GroupMember['alert']): number {
  return (firing ? 0 : 10) + (rule === incidentRule ? 0 : 5) - severityRank[severity]
}

function planWait(
  group: GroupDocument,
  times: readonly (number | null)[],
  muted: ReadonlyMap<GroupMember, Mute>,
  rules: GroupRules,
  nowMs: number,
): GroupPlan {
  const forgetMs = group.lastMs === null ? nowMs : group.lastMs + rules.groupIntervalMs
  if (group.members.length === 0 && forgetMs <= nowMs) return { group: null, dueMs: null, message: null }
  const due = [
    ...times.filter((timeMs) => timeMs !== null).map((timeMs) => (timeMs <= nowMs ? nowMs + outboxRetryMs : timeMs)),
    ...[...muted.values()].map((mute) => mute.untilMs),
    ...(group.members.some(isAwaiting) ? [nowMs + causeCheckMs] : []),
    // An empty group is kept until its group interval has passed, because the interval still delays the next message.
    ...(group.members.length === 0 ? [forgetMs] : []),
  ]
  return { group, dueMs: due.length === 0 ? null : Math.min(...due), message: null }
}
