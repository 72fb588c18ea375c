import { isChangeEvent } from '../../../contract'
import type { GroupDocument, GroupMember, GroupRules } from '../groupDocument'
import { isNewlyAcknowledged } from '../nextMessage'
import type { NotificationReason } from '../notification'
import { clampTimes, type GroupContext, type GroupPlan, planWait, sortOut } from '../planGroup'
import { asNew, asSeen, unsentCountOf, withChangesSent } from './memberChanges'

/**
 * Plans a group whose alerts report changes. A change is sent once, and is never repeated. Its resolution only closes
 * what a receiver has opened, so it goes with the next changes, or alone if there are none.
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

export function planEvents(stored: GroupDocument, rules: GroupRules, context: EventContext): GroupPlan {
  const { nowMs, waiting, full, isBehind } = context
  if (isBehind) return { group: stored, dueMs: nowMs, message: null }
  const { members, muted } = sortOut(stored, rules.sendResolved && rules.tracksAlerts, context)
  const unmuted = members.filter((one) => !muted.has(one))
  const unsent = new Set(unmuted.filter(unsentCountOf))
  const newsSinceMs = unsent.size === 0 ? null : (stored.newsSinceMs ?? nowMs)
  const clamped = clampTimes({ ...stored, members, newsSinceMs }, nowMs)
  const flushMs = sendTime(clamped, [...unsent], rules, context)
  const group = { ...clamped, flushMs }
  const ended = new Set(unmuted.filter((one) => !one.alert.firing && !unsent.has(one)))
  const left = members.filter((one) => !ended.has(one))
  // A pager resolves only a whole group. Any other receiver would close a newer alert with the same fingerprint.
  const isResolvable = ({ alert }: GroupMember) =>
    !left.some((one) => (one.told || unsent.has(one)) && (rules.isPager || one.alert.fingerprint === alert.fingerprint))
  const resolutions = () => [...ended].filter(isResolvable).map((member) => asSeen(member))

  function send(reason: NotificationReason, members: GroupMember[], alerts: GroupMember['alert'][]): GroupPlan {
    const firingSeverities = [...new Set(members.flatMap(({ told, alert }) => (told ? alert.severity : [])))]
    const message = { reason, alerts, firingSeverities, stillFiring: firingSeverities.length > 0 }
    // The next cycle works out what else is due.
    if (alerts.length === 0) return { group: { ...group, members }, dueMs: nowMs, message: null }
    return { group: { ...group, members, lastMs: nowMs, newsSinceMs: null, flushMs: null }, dueMs: nowMs, message }
  }
  const marked = (one: GroupMember, state: 'firing' | 'acknowledged') => ({
    ...withChangesSent(one),
    // An earlier acknowledgement must not be passed on again for a further change.
    told: { state: one.told?.state === 'acknowledged' ? one.told.state : state },
  })

  if (flushMs !== null && flushMs <= nowMs && !full) {
    const next = left.map((one) => (unsent.has(one) ? marked(one, 'firing') : one))
    return send('firing', next, [...[...unsent].map(asNew), ...resolutions()])
  }
  const isAcknowledged = rules.isPager && isNewlyAcknowledged(unmuted)
  // Only a change may overtake a message in the outbox.
  const isClear = !waiting && !full && unsent.size === 0
  if (isAcknowledged && isClear) {
    const alerts = unmuted.flatMap((member) => (member.alert.firing ? asSeen(member) : []))
    const next = members.map((one) => (muted.has(one) ? one : marked(one, 'acknowledged')))
    return send('acknowledged', next, alerts)
  }
  const resolveMs = ended.size === 0 ? null : (group.lastMs ?? 0) + rules.groupIntervalMs
  if (resolveMs !== null && resolveMs <= nowMs && isClear)
    return send(left.some(({ told }) => told) ? 'changed' : 'resolved', left, resolutions())
  return planWait(group, unsent.size > 0 ? [flushMs] : [isAcknowledged ? nowMs : null, resolveMs], muted, rules, nowMs)
}

function sendTime(
  { newsSinceMs }: GroupDocument,
  unsent: readonly GroupMember[],
  rules: GroupRules,
  context: EventContext,
) {
  if (newsSinceMs === null) return null
  const foundMs = ({ alert, changes }: GroupMember) => {
    const newest = changes?.recent.at(-1)
    return Math.max(alert.startsMs, newest !== undefined && newest.number > 1 ? newest.atMs : 0)
  }
  const newestMs = unsent.reduce((ms, one) => Math.max(ms, foundMs(one)), 0)
  const gatheredMs = Math.min(newestMs + quietMs, newsSinceMs + maxGatherMs)
  return Math.max(gatheredMs, newsSinceMs + rules.groupWaitMs, context.availableMs)
}
