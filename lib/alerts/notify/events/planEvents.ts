import { isChangeEvent } from '../../../contract'
import { defaultGroupIntervalMs, type GroupDocument, type GroupMember, type GroupRules } from '../groupDocument'
import type { NotificationReason } from '../notification'
import { clampTimes, type GroupContext, type GroupPlan, isNewlyAcknowledged, planWait, sortOut } from '../planGroup'

/**
 * Plans a group whose alerts report changes. A change is sent once, and is never repeated. Its resolution only closes
 * what a receiver has opened, so it goes in a separate message that delays no change.
 */

/** A message waits for this long after its newest change. That spans one evaluation, so an operation stays together. */
const quietMs = 7_000
/** Changes that keep coming are gathered for at most this long, which leaves time to deliver within 30 seconds. */
const maxGatherMs = 20_000

export interface EventContext extends GroupContext {
  /** When the rule's allowance has a message left. */
  readonly availableMs: number
  /** True if more transitions are waiting. They may belong to the same backlog. */
  readonly isBehind: boolean
}

/** Returns the rule if `planEvents` plans the group. Alertmanager has no events, and needs every alert refreshed. */
export const eventRuleOf = ({ members }: GroupDocument, { keepAlive }: GroupRules): string | undefined =>
  keepAlive ? undefined : members.find(({ alert }) => isChangeEvent(alert))?.alert.rule

export const usesAllowance = ({ groupIntervalMs }: GroupRules) => groupIntervalMs === defaultGroupIntervalMs

export function planEvents(stored: GroupDocument, rules: GroupRules, context: EventContext): GroupPlan {
  const { nowMs, waiting, full, isBehind } = context
  if (isBehind) return { group: stored, dueMs: nowMs, message: null }
  const { members, muted } = sortOut(stored, rules.sendResolved && rules.tracksAlerts, context)
  const unmuted = members.filter((one) => !muted.has(one))
  const unsent = unmuted.filter(({ told }) => !told)
  const newsSinceMs = unsent.length === 0 ? null : (stored.newsSinceMs ?? nowMs)
  const clamped = clampTimes({ ...stored, members, newsSinceMs }, nowMs)
  const flushMs = sendTime(clamped, unsent, rules, context)
  const group = { ...clamped, flushMs }

  function send(reason: NotificationReason, next: GroupDocument, alerts: GroupMember['alert'][]): GroupPlan {
    const firingSeverities = [...new Set(next.members.flatMap(({ told, alert }) => (told ? alert.severity : [])))]
    const message = { reason, alerts, firingSeverities, stillFiring: firingSeverities.length > 0 }
    // The next cycle works out what else is due.
    return { group: next, dueMs: nowMs, message }
  }
  const marked = (some: readonly GroupMember[], fields: Partial<GroupMember>) => {
    const chosen = new Set(some)
    return members.map((one) => (chosen.has(one) ? { ...one, ...fields } : one))
  }

  if (flushMs !== null && flushMs <= nowMs && !full) {
    const sent = { members: marked(unsent, { told: true, toldMs: nowMs }), lastMs: nowMs }
    // A change is no less new because its rule's window has passed while it waited.
    const alerts = unsent.map(({ alert }) => ({ ...alert, firing: true, endsMs: null }))
    return send('firing', { ...group, ...sent, newsSinceMs: null, flushMs: null }, alerts)
  }
  const isAcknowledged = rules.sendAcknowledged && unsent.length === 0 && isNewlyAcknowledged(unmuted)
  // Only a change may overtake a message in the outbox.
  const isClear = !waiting && !full
  if (isAcknowledged && isClear) {
    const alerts = unmuted.flatMap(({ alert }) => (alert.firing ? alert : []))
    return send('acknowledged', { ...group, members: marked(unmuted, { toldAcknowledged: true }) }, alerts)
  }
  const afterInterval = (ms = Number.NEGATIVE_INFINITY) => (ms > nowMs ? nowMs : ms + rules.groupIntervalMs)
  const resolveTime = ({ toldMs }: GroupMember) => Math.max(afterInterval(toldMs), afterInterval(group.resolvedMs))
  const ended = unmuted.filter(({ told, alert }) => told && !alert.firing)
  const due = new Set(ended.filter((one) => resolveTime(one) <= nowMs))
  if (due.size > 0 && isClear) {
    const left = members.filter((one) => !due.has(one))
    const reason = left.some(({ told }) => told) ? 'changed' : 'resolved'
    // Any message that leaves the group open would page again if a responder has closed the incident.
    if (reason === 'changed' && rules.resolvesGroups)
      return { group: { ...group, members: left }, dueMs: nowMs, message: null }
    const alerts = [...due].map(({ alert }) => alert)
    return send(reason, { ...group, members: left, resolvedMs: nowMs }, alerts)
  }
  const times = [flushMs, isAcknowledged ? nowMs : null, ...new Set(ended.map(resolveTime))]
  return planWait(group, times, muted, rules, nowMs)
}

function sendTime(
  { newsSinceMs, lastMs }: GroupDocument,
  unsent: readonly GroupMember[],
  rules: GroupRules,
  { availableMs }: EventContext,
): number | null {
  if (newsSinceMs === null) return null
  if (!usesAllowance(rules)) return lastMs === null ? newsSinceMs + rules.groupWaitMs : lastMs + rules.groupIntervalMs
  const newestMs = unsent.reduce((ms, { alert }) => Math.max(ms, alert.startsMs), 0)
  const gatheredMs = Math.min(newestMs + quietMs, newsSinceMs + maxGatherMs)
  return Math.max(gatheredMs, newsSinceMs + rules.groupWaitMs, availableMs)
}
