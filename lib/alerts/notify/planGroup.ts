import { severityRank } from '../../format/severity'
import { runbookOf } from '../builtin'
import { incidentRule } from '../builtin/memberRules'
import type { GroupDocument, GroupMember, GroupRules, Mute } from './groupDocument'
import {
  asStated,
  causeCheckMs,
  compared,
  isAddedTo,
  isCorrectionDue,
  isSameCause,
  outdated,
  unknownCause,
} from './incidents/corrections'
import {
  type Causes,
  hasNews,
  hasWorseCause,
  incidentOf,
  isCriticalIncident,
  lastRankOf,
  ranksOf,
  recentRanksAfter,
  statedKindsAfter,
} from './news'
import type { Notification, NotificationReason } from './notification'

/**
 * Decides what to send to a channel for one alert group. It is pure and level-triggered: it compares the current alerts
 * with what was last sent. Changes that were muted, delayed or made during a restart are therefore sent as soon as
 * possible.
 */

export interface GroupContext {
  readonly nowMs: number
  readonly muteOf: (member: GroupMember) => Mute | null
  /** The first cause of each incident that could be read, by the ID of its alert. */
  readonly causes?: Causes
  /** True if a message of this group is still in the outbox, which makes a repeat redundant. */
  readonly waiting: boolean
  /** True if the channel's outbox is full. Nothing is queued, and the changes are sent together later. */
  readonly full: boolean
  /** When the notifier started, or continued after a pause. */
  readonly wokeMs?: number | undefined
}

export interface GroupPlan {
  /** Null if the group can be deleted. */
  readonly group: GroupDocument | null
  /** When to plan the group again. If null, it is planned when one of its alerts changes. */
  readonly dueMs: number | null
  readonly message: Pick<Notification, 'reason' | 'alerts' | 'stillFiring' | 'firingSeverities' | 'relapses'> | null
}

const resendResolvedForMs = 15 * 60_000
/** How soon to plan again when the outbox prevents a message. */
const outboxRetryMs = 5_000
/** How often an overdue repeat checks its held alerts. No transition marks the end of a hold. */
const heldCheckMs = 30_000
/** The alert of an incident resolves well within this time after the trouble has ended. */
const maxFadeMs = 90_000

export function planGroup(stored: GroupDocument, rules: GroupRules, context: GroupContext): GroupPlan {
  const { nowMs } = context
  const group = withCausesCompared(clampTimes(stored, nowMs), context)
  const { members: kept, muted: mutes } = sortOut(group, rules.sendResolved, context)
  // A muted incident is not repeated, so it cannot stand in for the alerts that have joined it.
  const covering = kept.filter((one) => one.alert.rule !== incidentRule || !mutes.has(one))
  const muted = new Map<GroupMember, Mute>()
  const unsent: GroupMember[] = []
  const members = kept.map((before) => {
    const mute = mutes.get(before)
    const isCovered = mute?.by === 'aftermath' || (!rules.keepAlive && isKnownProblem(before, covering))
    const one = isCovered ? { ...before, wasCovered: true } : before
    if (mute !== undefined) muted.set(one, mute)
    else if (!isCovered && (one.alert.firing ? !one.told : !one.endTold)) unsent.push(one)
    return one
  })
  const unmuted = members.filter((one) => !muted.has(one))
  const newsSinceMs = unsent.length === 0 ? null : (group.newsSinceMs ?? nowMs)
  const flushMs = flushTime({ ...group, members, newsSinceMs }, unsent, rules, context.causes)
  const next = { ...group, members, newsSinceMs, flushMs }

  if (flushMs !== null && flushMs <= nowMs && !context.full)
    return planMessage(next, reasonOf(unsent, members), muted, rules, context)
  const acknowledged = rules.sendAcknowledged && unsent.length === 0 && isNewlyAcknowledged(unmuted)
  if (acknowledged && !context.full) return planMessage(next, 'acknowledged', muted, rules, context)
  const intervalEndMs = repeatTime(next, unmuted, rules)
  const isHeld =
    !rules.keepAlive && !unmuted.some((one) => needsReminder(one) && allowsReminder(one) && isCurrent(one, context))
  const repeatMs = isHeld && intervalEndMs !== null && intervalEndMs <= nowMs ? nowMs + heldCheckMs : intervalEndMs
  if (repeatMs !== null && repeatMs <= nowMs && !context.waiting && !context.full && unsent.length === 0) {
    return planMessage(next, 'repeat', muted, rules, context)
  }
  // A correction does not page, so it must never overtake and replace a message that is still in the outbox.
  const correction = context.waiting || context.full ? null : planCorrection(next, unmuted, context)
  const times = [flushMs, repeatMs, acknowledged ? nowMs : null]
  return { ...planWait(correction?.group ?? next, times, muted, rules, nowMs), message: correction?.message ?? null }
}

/** Drops the ended alerts that need no message, and finds the mutes of the others. */
export function sortOut(group: GroupDocument, sendResolved: boolean, { muteOf }: GroupContext) {
  const muted = new Map<GroupMember, Mute>()
  const members = group.members.filter((one) => {
    const mute = muteOf(one)
    if (mute !== null) muted.set(one, mute)
    if (one.alert.firing) return true
    if (one.told) return sendResolved
    if (one.wasCovered && !sendResolved) return false
    // This was only the last stage of a more severe alert that the channel knows.
    if (one.wasSuperseded && lastRankOf(one.alert, group) > severityRank[one.alert.severity]) return false
    // This alert ended before the channel was notified of it. Send it anyway, unless it is silenced or inhibited. Quiet
    // hours, a later silence and the wait for an incident only delay it.
    return mute === null || mute.by === 'quiet hours' || mute.by === 'later silence' || mute.by === 'incident'
  })
  return { members, muted }
}

const correctionsOf = ({ corrections }: GroupDocument, one: GroupMember) => corrections?.[incidentOf(one)] ?? 0

function withCausesCompared(group: GroupDocument, { causes, nowMs }: GroupContext): GroupDocument {
  const members = group.members.map((one) => {
    const current = causes?.get(one.alert.id)
    // While a more severe alert stands for the incident, the first cause is that alert's.
    if (current === undefined || !one.told || one.supersededBy !== null) return one
    // A group from an earlier release does not say what it has stated.
    const isRecorded = (one.stated ?? group.statedKinds) !== undefined
    // A worse cause is news, so the limit on corrections does not apply.
    if (isRecorded && hasWorseCause(one, group, causes))
      return { ...one, stated: outdated(one.stated ?? unknownCause, nowMs) }
    return { ...one, stated: compared(one.stated ?? current, current, correctionsOf(group, one), nowMs) }
  })
  return { ...group, members }
}

/**
 * Plans the message that replaces outdated causes, if one is due. It ignores the group interval. It has no new alert
 * and no resolution, because either could open an incident at the receiver. Those keep their own schedule.
 */
function planCorrection(
  group: GroupDocument,
  unmuted: readonly GroupMember[],
  { causes, nowMs }: GroupContext,
): Pick<GroupPlan, 'group' | 'message'> | null {
  const told = unmuted.filter((one) => one.told && one.alert.firing)
  const due = told.filter(({ alert, stated }) => stated && causes?.has(alert.id) && isCorrectionDue(stated, nowMs))
  if (due.length === 0) return null
  const counts = group.members
    .filter((one) => one.stated !== undefined || correctionsOf(group, one) > 0)
    .map((one) => [one, due.some((other) => incidentOf(other) === incidentOf(one))] as const)
    .map(([one, isCorrected]) => [incidentOf(one), correctionsOf(group, one) + Number(isCorrected)])
  const withEarlierCause = ({ alert, stated }: GroupMember) => {
    const current = causes?.get(alert.id)
    if (!stated || !current || stated.kind === 'unknown' || isSameCause(stated, current)) return alert
    return { ...alert, earlierCause: stated.title, ...(isAddedTo(stated, current) && { isAddition: true }) }
  }
  const open = group.members.filter((one) => one.told && !one.endTold).map(({ alert }) => alert.severity)
  return {
    group: {
      ...group,
      members: withCausesStated(group.members, told, causes),
      statedKinds: statedKindsAfter(group, told, causes),
      corrections: Object.fromEntries(counts),
    },
    message: {
      reason: 'updated',
      stillFiring: true,
      firingSeverities: group.firingSeverities ?? [...new Set(open)],
      relapses: group.relapses,
      alerts: [...due, ...told.filter((one) => !due.includes(one))].map(withEarlierCause),
    },
  }
}

/** Notes the causes that a message with the `included` alerts states. */
function withCausesStated(
  members: readonly GroupMember[],
  included: readonly GroupMember[],
  causes: GroupContext['causes'],
): GroupMember[] {
  return members.map((one) => {
    const current = causes?.get(one.alert.id)
    if (!included.includes(one)) {
      // The severities of one incident are separate alerts, and a message about either one replaces the earlier cause.
      const isReplaced = included.some((other) => causes?.has(other.alert.id) && incidentOf(other) === incidentOf(one))
      return isReplaced ? { ...one, stated: undefined } : one
    }
    if (current !== undefined) return { ...one, stated: asStated(current) }
    // A message about an incident that cannot be read has no cause.
    return one.alert.rule === incidentRule && !one.told ? { ...one, stated: unknownCause } : one
  })
}

/**
 * Tests whether an unsent alert of a built-in rule adds nothing new. That is the case if a firing alert with the same
 * `problem` annotation and at least the same severity was already sent. The unsent alert then triggers no message, but
 * is included in the group's next message. The same holds for any alert that has joined the group of an incident.
 */
function isKnownProblem({ alert, told }: GroupMember, members: readonly GroupMember[]): boolean {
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

/** Clamps the stored times to now, so that a clock that was set back does not delay messages. */
export function clampTimes(group: GroupDocument, nowMs: number): GroupDocument {
  const limited = (ms: number | null) => (ms === null ? null : Math.min(ms, nowMs))
  return { ...group, newsSinceMs: limited(group.newsSinceMs), lastMs: limited(group.lastMs) }
}

/** When the unsent changes of a group are due, or null if it has none. */
function flushTime(
  group: GroupDocument,
  unsent: readonly GroupMember[],
  rules: GroupRules,
  causes: Causes,
): number | null {
  const { newsSinceMs, lastMs } = group
  if (newsSinceMs === null) return null
  if (lastMs === null || hasNews(unsent, group, rules, causes)) return newsSinceMs + rules.groupWaitMs
  const fadeMs = !rules.keepAlive && isFading(group, causes) ? maxFadeMs : 0
  return Math.max(newsSinceMs + fadeMs, lastMs + rules.groupIntervalMs)
}

/**
 * Tests whether the severity has fallen only because the alerts of an incident that is over resolve one by one. The
 * channel then gets one resolution, instead of a milder alert that is already over.
 */
function isFading(group: GroupDocument, causes: Causes): boolean {
  return group.members.some(
    ({ alert }) => causes?.get(alert.id)?.hasEnded && lastRankOf(alert, group) > severityRank[alert.severity],
  )
}

const needsReminder = ({ told, alert }: GroupMember) => told && alert.firing && alert.acknowledged === null
/** A single failed run gets no reminder. It is still checked, because the next run can fail too. */
const allowsReminder = ({ alert }: GroupMember) => alert.annotations.reminders !== 'false'

/** After a pause, the notifier can run before the rules have found out that their alerts must be held. */
function isCurrent({ alert: { asOfMs, evaluatedMs } }: GroupMember, { nowMs, wokeMs }: GroupContext): boolean {
  const awaitsEvaluation = wokeMs !== undefined && nowMs - wokeMs < heldCheckMs && (evaluatedMs ?? wokeMs) < wokeMs
  return asOfMs === undefined && !awaitsEvaluation
}

function repeatTime(group: GroupDocument, unmuted: readonly GroupMember[], rules: GroupRules): number | null {
  const fires = (one: GroupMember) => one.told && one.alert.firing
  const due = rules.keepAlive ? group.members.some((one) => fires(one) || one.endTold) : unmuted.some(needsReminder)
  return due && group.lastMs !== null ? group.lastMs + rules.repeatIntervalMs : null
}

export function isNewlyAcknowledged(unmuted: readonly GroupMember[]): boolean {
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
  { nowMs, causes }: GroupContext,
): GroupPlan {
  const kept = (one: GroupMember) => rules.keepAlive && one.told && one.alert.firing
  // Like Prometheus, resends a resolution for a while, in case the receiver was down.
  const resendsResolution = ({ alert }: GroupMember) =>
    rules.keepAlive && !alert.firing && nowMs - (alert.endsMs ?? 0) < resendResolvedForMs
  const included = group.members.filter((one) => !muted.has(one) || kept(one))
  const mutedIds = new Set([...muted.keys()].map(({ alert }) => alert.id))
  const remaining = withCausesStated(group.members, included, causes)
    .filter((one) => mutedIds.has(one.alert.id) || one.alert.firing || resendsResolution(one))
    .map((one) =>
      mutedIds.has(one.alert.id)
        ? one
        : {
            ...one,
            told: true,
            statedElections: causes?.get(one.alert.id)?.elections,
            endTold: !one.alert.firing,
            toldAcknowledged: reason === 'acknowledged' ? true : one.toldAcknowledged,
          },
    )
  const [lastSeverity] = included.map(({ alert }) => alert.severity).sort((a, b) => severityRank[b] - severityRank[a])
  const stillFiring = remaining.filter((one) => one.told && one.alert.firing)
  const firingSeverities = [...new Set(stillFiring.map(({ alert }) => alert.severity))]
  const wasCritical = group.firingSeverities?.includes('critical') ?? group.lastSeverity === 'critical'
  const isRelapse = wasCritical && included.some((one) => !one.told && isCriticalIncident(one))
  const relapses = isRelapse ? (group.relapses ?? 0) + 1 : group.relapses
  const sent = { lastMs: nowMs, lastSeverity, firingSeverities, relapses }
  const stated = {
    lastRanks: ranksOf(included),
    recentRanks: recentRanksAfter(group, included, nowMs),
    statedKinds: statedKindsAfter(group, included, causes),
  }
  const next = { ...group, ...sent, ...stated, members: remaining, newsSinceMs: null, flushMs: null }
  const unmuted = remaining.filter(({ alert }) => !mutedIds.has(alert.id))
  const planned = planWait(next, [repeatTime(next, unmuted, rules)], muted, rules, nowMs)
  return {
    ...planned,
    message: {
      reason,
      stillFiring: stillFiring.length > 0,
      firingSeverities,
      relapses,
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

export function planWait(
  group: GroupDocument,
  times: readonly (number | null)[],
  muted: ReadonlyMap<GroupMember, Mute>,
  rules: GroupRules,
  nowMs: number,
): GroupPlan {
  const forgetMs = group.lastMs === null ? nowMs : group.lastMs + rules.groupIntervalMs
  if (group.members.length === 0 && forgetMs <= nowMs) return { group: null, dueMs: null, message: null }
  const hasCause = (one: GroupMember) => one.alert.firing && incidentOf(one) !== ''
  const due = [
    ...times.filter((timeMs) => timeMs !== null).map((timeMs) => (timeMs <= nowMs ? nowMs + outboxRetryMs : timeMs)),
    ...[...muted.values()].map((mute) => mute.untilMs),
    ...(group.members.some(hasCause) ? [nowMs + causeCheckMs] : []),
    // An empty group is kept until its group interval has passed, because the interval still delays the next message.
    ...(group.members.length === 0 ? [forgetMs] : []),
  ]
  return { group, dueMs: due.length === 0 ? null : Math.min(...due), message: null }
}
