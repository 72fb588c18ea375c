import { severityRank } from '../../format/severity'
import { runbookOf } from '../builtin'
import { incidentRule } from '../builtin/memberRules'
import { asAlertPerChange, asSeen, unsentCountOf, withChangesSent } from './events/memberChanges'
import type { GroupDocument, GroupMember, GroupRules, Mute } from './groupDocument'
import { causeCheckMs, isAddedTo, isBetter, isSameCause, isWorse } from './incidents/corrections'
import { laterFailuresOf, newFailures, tellFaults } from './incidents/faultNews'
import { isCriticalIncident, isOpen, needsCorrection, nextMessage, repeatTime, type Situation } from './nextMessage'
import { type Notification, type NotificationReason, summaryOf, withSummary } from './notification'
import { causesStatedFor, knownRankOf, lastMessageOf, withStatements } from './statements'

/**
 * Decides what to send to a channel for one alert group. It is pure and level-triggered: it compares the current alerts
 * with what was last sent. Changes that were muted, delayed or made during a restart are therefore sent as soon as
 * possible.
 */

export interface GroupContext extends Situation {
  readonly muteOf: (member: GroupMember) => Mute | null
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
    // A held alert has no new data, so it is no news when the incident that has stood in for it ends.
    const staysCovered = before.wasCovered && !before.told && before.alert.firing && before.alert.asOfMs !== undefined
    const isCovered = mute?.by === 'covered' || staysCovered || (!rules.keepAlive && isKnownProblem(before, covering))
    const one = isCovered ? { ...before, wasCovered: true } : before
    if (mute !== undefined) muted.set(one, mute)
    else if (!isCovered && isUnsent(one)) unsent.push(one)
    return one
  })
  const unmuted = members.filter((one) => !muted.has(one))
  const newsSinceMs = unsent.length === 0 ? null : (group.newsSinceMs ?? nowMs)
  const { reason, flushMs, times } = nextMessage({ ...group, members, newsSinceMs }, unmuted, unsent, rules, context)
  const next = { ...group, members, newsSinceMs, flushMs }
  if (reason !== null && reason !== 'updated') return planMessage(next, reason, muted, rules, context)
  return { ...planWait(next, times, muted, rules, nowMs), ...(reason && planCorrection(next, unmuted, context)) }
}

const isUnsent = (one: GroupMember) =>
  unsentCountOf(one) > 0 || (one.alert.firing ? !one.told : one.told?.state !== 'resolved')

/** Drops the ended alerts that need no message, and finds the mutes of the others. */
export function sortOut(group: GroupDocument, sendResolved: boolean, { muteOf }: GroupContext) {
  const muted = new Map<GroupMember, Mute>()
  const members = group.members.filter((one) => {
    const mute = muteOf(one)
    if (mute !== null) muted.set(one, mute)
    if (one.alert.firing) return true
    if (one.told) return unsentCountOf(one) > 0 || (sendResolved && one.told.state !== 'over')
    if (one.wasCovered && !sendResolved) return false
    // This was only the last stage of a more severe alert that the channel knows, unless it alone names a removal.
    const { removed_members: removed } = one.alert.annotations
    const isOnlyRemoval = removed && !group.members.some(({ told, alert }) => told && alert.annotations.removed_members)
    if (one.wasSuperseded && !isOnlyRemoval && knownRankOf(one.alert, group) > severityRank[one.alert.severity])
      return false
    // This alert ended before the channel was notified of it. Send it anyway, unless it is silenced or inhibited. Quiet
    // hours, a later silence and the wait for an incident only delay it.
    return mute === null || mute.by === 'quiet hours' || mute.by === 'later silence' || mute.by === 'incident'
  })
  return { members, muted }
}

function withCausesCompared(group: GroupDocument, { causes, nowMs }: GroupContext): GroupDocument {
  let { statements } = group
  const members = group.members.map((one) => {
    const current = causes?.get(one.alert.id)
    if (current === undefined || !one.told) return one
    // While a more severe alert stands for the incident, the first cause is that alert's.
    if (one.supersededBy !== null) return { ...one, outdatedSinceMs: undefined }
    if (one.told.state === 'over' && !current.hasEnded) return { ...one, told: null, outdatedSinceMs: undefined }
    const { all, stated, corrections } = causesStatedFor(one.alert, group)
    // A group from an earlier release does not say what it has stated.
    if (stated === undefined)
      statements = withStatements({ ...group, statements }, [one.alert], causes, { atMs: group.lastMs ?? 0 })
    // A worse cause is news, so the limit on corrections does not apply.
    const isOutdated =
      stated &&
      (isWorse(current, all) || [stated, ...all.slice(-1)].every((old) => isBetter(current, old, corrections)))
    return { ...one, outdatedSinceMs: isOutdated ? Math.min(one.outdatedSinceMs ?? nowMs, nowMs) : undefined }
  })
  return { ...group, members, statements }
}

/** The severities that were firing at the receiver after the last message, including those of muted alerts. */
function openSeveritiesOf(group: GroupDocument) {
  const open = group.members.flatMap(({ told, alert }) =>
    told && (alert.endsMs ?? Infinity) > (group.lastMs ?? 0) ? alert : [],
  )
  const severities = [...open, ...lastMessageOf(group).filter(({ firing }) => firing)].map(({ severity }) => severity)
  return [...new Set(group.keepsCriticalPage ? (['critical', ...severities] as const) : severities)]
}

/**
 * Plans the message that replaces outdated causes, if one is due. It ignores the group interval. It has no new alert
 * and no resolution, because either could open an incident at the receiver. Those keep their own schedule.
 */
function planCorrection(
  group: GroupDocument,
  unmuted: readonly GroupMember[],
  context: GroupContext,
): Partial<GroupPlan> {
  const { causes, nowMs } = context
  const { toldFaults, faultNews } = tellFaults(group, unmuted.filter(isOpen), causes, { nowMs, isPage: false })
  // An update about the faults states the present cause too, even if that has not settled yet.
  const isDue = (member: GroupMember) =>
    needsCorrection(member, group, context) || (faultNews !== undefined && member.outdatedSinceMs !== undefined)
  const due = unmuted.filter(isDue).map(({ alert }) => alert)
  const alerts = [...new Set([...due, ...unmuted.filter(isOpen).map(({ alert }) => alert)])].map((alert) => {
    if (faultNews && alert.rule === incidentRule) return { ...alert, faultNews }
    const [{ stated }, current] = [causesStatedFor(alert, group), causes?.get(alert.id)]
    if (!stated || !current || stated.kind === 'unknown' || isSameCause(stated, current)) return alert
    return { ...alert, earlierCause: stated.title, ...(isAddedTo(stated, current) && { isAddition: true }) }
  })
  const members = group.members.map((one) => (due.includes(one.alert) ? { ...one, outdatedSinceMs: undefined } : one))
  const { relapses } = group
  return {
    group: {
      ...group,
      members,
      toldFaults,
      statements: withStatements(group, due, causes, { atMs: nowMs, isCorrection: true }),
    },
    message: { reason: 'updated', stillFiring: true, firingSeverities: openSeveritiesOf(group), relapses, alerts },
  }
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
  // A single failed run stays open for over a day without reminders, so it must not stand for anything else.
  const covers = (other: GroupMember) =>
    (other.alert.annotations.reminders !== 'false' || alert.annotations.run !== undefined) &&
    isOpen(other) &&
    hasSameCause(other.alert) &&
    severityRank[other.alert.severity] >= severityRank[alert.severity]
  return !told && members.some(covers)
}

/** Clamps the stored times to now, so that a clock that was set back does not delay messages. */
export function clampTimes(group: GroupDocument, nowMs: number): GroupDocument {
  const limited = (ms: number | null) => (ms === null ? null : Math.min(ms, nowMs))
  const statements = group.statements.map((one) => ({ ...one, atMs: Math.min(one.atMs, nowMs) }))
  return { ...group, statements, newsSinceMs: limited(group.newsSinceMs), lastMs: limited(group.lastMs) }
}

function planMessage(
  group: GroupDocument,
  reason: NotificationReason,
  muted: ReadonlyMap<GroupMember, Mute>,
  rules: GroupRules,
  context: GroupContext,
): GroupPlan {
  const { nowMs, causes } = context
  // Like Prometheus, resends a resolution for a while, in case the receiver was down.
  const resendsResolution = ({ alert }: GroupMember) =>
    rules.keepAlive && !alert.firing && nowMs - (alert.endsMs ?? 0) < resendResolvedForMs
  const stateOf = ({ alert, told }: GroupMember) => {
    if (!alert.firing) return 'resolved'
    if (reason === 'acknowledged' || told?.state === 'acknowledged') return 'acknowledged'
    // People who have read that it is over need no resolution.
    return causes?.get(alert.id)?.hasEnded && rules.isChat ? 'over' : 'firing'
  }
  const included = group.members.filter((one) => !muted.has(one) || (rules.keepAlive && isOpen(one)))
  const unmutedOpen = included.filter((one) => isOpen(one) && !muted.has(one))
  const isEscalation = included.some((one) => !one.told && isCriticalIncident(one))
  const failed = reason === 'firing' && !isEscalation ? newFailures(group, unmutedOpen, causes) : []
  const pagesAgain = (one: GroupMember) =>
    failed.length > 0 && one.alert.rule === incidentRule && unmutedOpen.includes(one)
  const failuresOf = (one: GroupMember) => {
    const laterFailures = laterFailuresOf(one, pagesAgain(one) ? failed : [], causes, nowMs)
    return laterFailures.length > 0 && { laterFailures }
  }
  const members = group.members
    .filter((one) => muted.has(one) || one.alert.firing || resendsResolution(one))
    .map((one): GroupMember => {
      const { run } = one.alert.annotations
      const told = { ...one.told, ...failuresOf(one), state: stateOf(one), ...(run !== undefined && { run }) } as const
      return muted.has(one) ? one : { ...withChangesSent(one), told, outdatedSinceMs: undefined }
    })
  const { toldFaults, faultNews } = tellFaults(group, included, causes, { nowMs, isPage: reason === 'firing' })
  const seenOf = (one: GroupMember) => (rules.keepAlive ? asAlertPerChange(one, muted.has(one)) : [asSeen(one)])
  const marked = (one: GroupMember, alert: GroupMember['alert']) => ({
    ...alert,
    ...failuresOf(one),
    ...(pagesAgain(one) && { pagesFor: failed.map(({ id }) => id), acknowledged: null }),
    ...(stateOf(one) === 'over' && { isLastWord: true }),
  })
  // Firing alerts come first, then an incident, then higher severities.
  const alerts = included
    .flatMap((one) => seenOf(one).map((alert) => asSent({ ...one, alert: marked(one, alert) }, rules)))
    .map((alert) =>
      faultNews && alert.firing && alert.rule === incidentRule && !alert.pagesFor ? { ...alert, faultNews } : alert,
    )
    .sort((a, b) => rank(a) - rank(b) || a.startsMs - b.startsMs)
  const wasCritical = openSeveritiesOf(group).includes('critical')
  const isRelapse = failed.length > 0 || (wasCritical && isEscalation)
  const relapses = isRelapse ? (group.relapses ?? 0) + 1 : group.relapses
  const statements = withStatements(group, alerts, causes, { atMs: nowMs })
  const open = members.filter(isOpen).map(({ alert }) => alert)
  const hasOpenIncident = open.some(({ rule }) => rule === incidentRule)
  const keepsCriticalPage = rules.isPager && hasOpenIncident && wasCritical && reason !== 'firing'
  const next = { members, statements, relapses, toldFaults, keepsCriticalPage, lastMs: nowMs, newsSinceMs: null }
  const unmuted = members.filter((one) => !muted.has(one))
  const firingSeverities = [...new Set(open.map(({ severity }) => severity))]
  if (keepsCriticalPage && !firingSeverities.includes('critical')) firingSeverities.unshift('critical')
  return {
    ...planWait(next, [repeatTime(next, unmuted, rules, context)], muted, rules, nowMs),
    message:
      alerts.length === 0
        ? null
        : { reason, stillFiring: firingSeverities.length > 0, firingSeverities, relapses, alerts },
  }
}

/** A resolution has the subject that the channel knows, or says that it is about an alert that was never sent. */
function asSent({ alert, told }: GroupMember, { keepAlive }: GroupRules): GroupMember['alert'] {
  const known = told?.wording ?? (told?.summary === undefined ? undefined : [told.summary])
  const summary = told || keepAlive ? known : [...summaryOf(alert), ' (already over)']
  if (alert.firing || summary === undefined) return alert
  return { ...withSummary(alert, summary), ...(told?.faultIds && { subject: { faultIds: told.faultIds } }) }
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
  // No transition marks a new cause.
  const canChange = ({ alert: { firing, labels } }: GroupMember) => firing && labels.incident
  const due = [
    ...times.filter((timeMs) => timeMs !== null).map((timeMs) => (timeMs <= nowMs ? nowMs + outboxRetryMs : timeMs)),
    ...[...muted.values()].map((mute) => mute.untilMs),
    ...(group.members.some(canChange) ? [nowMs + causeCheckMs] : []),
    // An empty group is kept until its group interval has passed, because the interval still delays the next message.
    ...(group.members.length === 0 ? [forgetMs] : []),
  ]
  return { group, dueMs: due.length === 0 ? null : Math.min(...due), message: null }
}
