import { isNotice } from '../../../contract'
import type { GroupDocument, GroupMember, GroupRules } from '../groupDocument'
import { isNewlyAcknowledged } from '../nextMessage'
import type { NotificationReason } from '../notification'
import { clampTimes, type GroupContext, type GroupPlan, planWait, sortOut } from '../planGroup'
import type { Allowances } from './allowance'
import { asNew, asSeen, unsentCountOf, unsentTimesOf, withChangesSent } from './memberChanges'

/**
 * Plans a group whose alerts report changes. A change is sent once, and is never repeated. Its resolution only closes
 * what a receiver has opened, so it goes with the next changes, or alone if there are none.
 */

/** A message waits for this long after its newest change. That spans one evaluation, so an operation stays together. */
const quietMs = 7_000
/** Changes that keep coming are gathered for at most this long, which leaves time to deliver within 30 seconds. */
const maxGatherMs = 20_000

export interface EventContext extends GroupContext {
  /** When each allowance of the rule has a message left. */
  readonly allowances: Allowances<{ readonly availableMs: number }>
  /** True if more transitions are waiting. They may belong to the same backlog. */
  readonly isBehind: boolean
}

export interface EventPlan extends GroupPlan {
  /** The allowance that the message uses. */
  readonly spends?: keyof Allowances<unknown>
}

/** Returns the rule if `planEvents` plans the group. Alertmanager has no events, and needs every alert refreshed. */
export const eventRuleOf = ({ members }: GroupDocument, { keepAlive }: GroupRules): string | undefined =>
  !keepAlive && members.every(({ alert }) => isNotice(alert)) ? members[0]?.alert.rule : undefined

export function planEvents(stored: GroupDocument, rules: GroupRules, context: EventContext): EventPlan {
  const { nowMs, waiting, full, isBehind } = context
  if (isBehind) return { group: stored, dueMs: nowMs, message: null }
  const { members, muted } = sortOut(stored, rules.sendResolved && rules.tracksAlerts, context)
  const unmuted = members.filter((one) => !muted.has(one))
  const unsent = new Set(unmuted.filter(unsentCountOf))
  const newsSinceMs = unsent.size === 0 ? null : (stored.newsSinceMs ?? nowMs)
  const clamped = clampTimes({ ...stored, members, newsSinceMs }, nowMs)
  const dueMs = sendTimes(clamped, [...unsent], rules, context)
  const flushMs = unsent.size === 0 ? null : Math.min(dueMs.grants, dueMs.edits)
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
    // A message has all unsent changes, whichever allowance it uses.
    const plan = send('firing', next, [...[...unsent].map(asNew), ...resolutions()])
    return { ...plan, spends: dueMs.grants <= nowMs ? 'grants' : 'edits' }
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

/** Grants and edits each have their own time, so neither delays the other. It is infinite if there are none. */
function sendTimes(
  { newsSinceMs }: GroupDocument,
  unsent: readonly GroupMember[],
  rules: GroupRules,
  { allowances }: EventContext,
): Allowances<number> {
  const times = unsent.map(unsentTimesOf)
  function timeOf(kind: keyof Allowances<unknown>): number {
    const found = times.flatMap((one) => one[kind])
    if (newsSinceMs === null || found.length === 0) return Number.POSITIVE_INFINITY
    const newestMs = found.reduce((a, b) => Math.max(a, b))
    const gatheredMs = Math.min(newestMs + quietMs, newsSinceMs + maxGatherMs)
    return Math.max(gatheredMs, newsSinceMs + rules.groupWaitMs, allowances[kind].availableMs)
  }
  return { grants: timeOf('grants'), edits: timeOf('edits') }
}
