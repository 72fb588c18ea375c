import { dayMs } from '../../core/time/lengths'
import { severityRank } from '../../format/severity'
import { incidentRule } from '../builtin/memberRules'
import { defaultGroupIntervalMs, type GroupDocument, type GroupMember, type GroupRules } from './groupDocument'
import {
  type Causes,
  isFadingCause,
  isSameCause,
  isWorse,
  settleMs,
  stepSettleMs,
  unknownCause,
} from './incidents/corrections'
import { faultNewsTime, newFailureTime, updateAllowedTime } from './incidents/faultNews'
import type { NotificationReason } from './notification'
import { causesStatedFor, highestRank, knownRankOf, lastMessageOf } from './statements'

export interface Situation {
  readonly nowMs: number
  readonly causes?: Causes
  /** True if a message of this group is still in the outbox, which makes a repeat redundant. */
  readonly waiting: boolean
  /** True if the channel's outbox is full. Nothing is queued, and the changes are sent together later. */
  readonly full: boolean
  /** When the notifier started, or continued after a pause. */
  readonly wokeMs?: number | undefined
}

type Members = readonly GroupMember[]

/** How often an overdue repeat checks its held alerts. No transition marks the end of a hold. */
const heldCheckMs = 30_000
/** The alert of an incident resolves well within this time after the trouble has ended. */
const maxFadeMs = 90_000

export const isOpen = ({ told, alert }: GroupMember) => told !== null && alert.firing

export const isCriticalIncident = ({ alert }: GroupMember) =>
  alert.firing && alert.rule === incidentRule && alert.severity === 'critical'

/** Decides whether a group pages, updates or waits. The first message that is due is sent. Null is never due. */
export function nextMessage(
  group: GroupDocument,
  unmuted: Members,
  unsent: Members,
  rules: GroupRules,
  situation: Situation,
) {
  const { nowMs, waiting, full, causes } = situation
  const isCaughtUp = unsent.length === 0
  const faultNewsMs = faultNewsTime(group, unmuted, rules, causes)
  const usualMs = flushTime(group, unsent, rules, causes)
  const flushMs = usualMs === null ? null : Math.min(usualMs, faultNewsMs ?? usualMs)
  // The page for a higher severity follows within seconds, and says the same.
  const isRising = unmuted.some(({ alert }) => causes?.get(alert.id)?.isRising)
  const messages: { reason: NotificationReason; dueMs: number | null; isBlocked?: boolean }[] = [
    { reason: 'firing', dueMs: newFailureTime(group, unmuted.filter(isOpen), causes), isBlocked: isRising },
    { reason: newsReason(group, unsent), dueMs: flushMs },
    { reason: 'acknowledged', dueMs: rules.isPager && isCaughtUp && isNewlyAcknowledged(unmuted) ? nowMs : null },
    { reason: 'repeat', dueMs: repeatTime(group, unmuted, rules, situation), isBlocked: waiting || !isCaughtUp },
    // If the page is still in the outbox, the channel's worker sends the correction as that page.
    {
      reason: 'updated',
      dueMs: unmuted.some((one) => needsCorrection(one, group, situation))
        ? Math.max(nowMs, updateAllowedTime(group, unmuted, causes))
        : faultNewsMs,
      isBlocked: isRising,
    },
  ]
  const due = messages.find(({ dueMs, isBlocked }) => dueMs !== null && dueMs <= nowMs && !isBlocked && !full)
  return { reason: due?.reason ?? null, flushMs, times: messages.map(({ dueMs }) => dueMs) }
}

function newsReason(group: GroupDocument, unsent: Members): NotificationReason {
  const firing = unsent.filter(({ alert }) => alert.firing)
  if (firing.length === 0) return group.members.some(isOpen) ? 'changed' : 'resolved'
  // What is left of a critical incident was part of its page.
  const isRest = ({ alert, wasSuperseded }: GroupMember) =>
    alert.rule === incidentRule && wasSuperseded && causesStatedFor({ ...alert, severity: 'critical' }, group).stated
  return firing.some(isRest) && firing.every(({ alert, wasCovered }) => alert.severity !== 'critical' || wasCovered)
    ? 'changed'
    : 'firing'
}

/** When the unsent changes of a group are due, or null if it has none. News does not wait for the group interval. */
function flushTime(group: GroupDocument, unsent: Members, rules: GroupRules, causes: Causes): number | null {
  const { newsSinceMs, lastMs, members } = group
  if (newsSinceMs === null) return null
  if (lastMs === null || isEscalation(unsent, group) || unsent.some((one) => isNews(one, group, rules, causes)))
    return newsSinceMs + rules.groupWaitMs
  // A milder incident waits, because its return would have to wait too, and the channel would take it to be over.
  // A removed member does not return.
  const isFinal = unsent.some(
    ({ told, alert }) =>
      told && alert.rule === incidentRule && (alert.severity === 'critical' || alert.annotations.removed_members),
  )
  if (!members.some(({ alert }) => alert.firing) && (isFinal || wasPartlyRepaired(group))) return newsSinceMs
  // The alerts of an incident that is over resolve one by one. The channel gets one resolution, and no milder alert.
  const isFading = members.some(({ alert }) => {
    const cause = causes?.get(alert.id)
    return cause !== undefined && isFadingCause(cause) && knownRankOf(alert, group) > severityRank[alert.severity]
  })
  // An alert that has joined an incident ends first. Sent by itself, it would come with the incident's outdated text.
  const isAhead =
    unsent.every(({ alert }) => !alert.firing && alert.rule !== incidentRule) &&
    members.some((member) => isOpen(member) && member.alert.rule === incidentRule)
  return Math.max(
    newsSinceMs + ((isFading || isAhead) && !rules.keepAlive ? maxFadeMs : 0),
    lastMs + rules.groupIntervalMs,
  )
}

/** Whether the last message said that a part of an incident is over. Such an update must not delay the end of the rest. */
function wasPartlyRepaired(group: GroupDocument): boolean {
  const stated = lastMessageOf(group)
  return stated.some(({ rule, firing }) => rule === incidentRule && firing) && stated.some(({ firing }) => !firing)
}

function isNews({ alert, told, wasCovered }: GroupMember, group: GroupDocument, rules: GroupRules, causes: Causes) {
  // An alert that has joined an incident would not have waited for any interval in a group of its own.
  const hasJoined = () => alert.rule !== incidentRule && group.members.some((one) => one.alert.rule === incidentRule)
  if (told || wasCovered || (rules.groupIntervalMs > defaultGroupIntervalMs && !hasJoined())) return false
  const cause = causes?.get(alert.id) ?? unknownCause
  return severityRank[alert.severity] > knownRankOf(alert, group) || isWorse(cause, causesStatedFor(alert, group).all)
}

/**
 * Tests whether a new alert is more severe than every alert that the channel still considers firing. If the channel
 * considers none firing, the last message's severity is used instead, so that a flapping alert is not an escalation.
 */
function isEscalation(unsent: Members, group: GroupDocument): boolean {
  // An incident becomes critical again only after it had recovered, and the channel may not know of that yet.
  if (unsent.some(isCriticalIncident)) return true
  const open = group.members.flatMap(({ told, alert }) => (told && told.state !== 'resolved' ? alert : []))
  const firing = unsent.flatMap(({ alert }) => (alert.firing ? alert : []))
  return highestRank(firing) > highestRank(open.length > 0 ? open : lastMessageOf(group))
}

export function repeatTime(
  { members, lastMs }: GroupDocument,
  unmuted: Members,
  rules: GroupRules,
  situation: Situation,
) {
  const dueMs = (lastMs ?? 0) + rules.repeatIntervalMs
  if (rules.keepAlive) return members.some((one) => isOpen(one) || one.told?.state === 'resolved') ? dueMs : null
  const reminded = unmuted.filter((one) => isOpen(one) && one.alert.acknowledged === null)
  if (reminded.length === 0) return null
  // A single failed run gets no reminder. If another run of its series fails, that is sent after a day.
  const hasDayPassed = Math.max(dueMs, situation.nowMs) >= (lastMs ?? 0) + dayMs
  const wantsReminder = ({ alert: { annotations }, told }: GroupMember) =>
    annotations.reminders !== 'false' || (hasDayPassed && (told?.run ?? annotations.run) !== annotations.run)
  const mayRemind = reminded.some((member) => wantsReminder(member) && isCurrent(member, situation))
  return mayRemind || dueMs > situation.nowMs ? dueMs : situation.nowMs + heldCheckMs
}

/** After a pause, the notifier can run before the rules have found out that their alerts must be held. */
function isCurrent({ alert: { asOfMs, evaluatedMs } }: GroupMember, { nowMs, wokeMs }: Situation): boolean {
  const awaitsEvaluation = wokeMs !== undefined && nowMs - wokeMs < heldCheckMs && (evaluatedMs ?? wokeMs) < wokeMs
  return asOfMs === undefined && !awaitsEvaluation
}

export function isNewlyAcknowledged(unmuted: Members): boolean {
  const open = unmuted.filter(isOpen)
  return (
    open.every(({ alert }) => alert.acknowledged !== null) && open.some(({ told }) => told?.state !== 'acknowledged')
  )
}

export function needsCorrection(
  { alert, outdatedSinceMs }: GroupMember,
  group: GroupDocument,
  { nowMs, causes }: Situation,
) {
  const current = causes?.get(alert.id)
  if (outdatedSinceMs === undefined || current === undefined) return false
  const { stated } = causesStatedFor(alert, group)
  const waitMs = stated && isSameCause(stated, current) ? stepSettleMs : settleMs
  return nowMs - outdatedSinceMs >= waitMs || stated?.kind === 'unknown'
}
