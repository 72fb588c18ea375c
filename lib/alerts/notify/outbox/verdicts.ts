import { isChangeEvent } from '../../../contract'
import { dayMs, minuteMs } from '../../../core/time/lengths'
import type { StoreReader } from '../../../store'
import { labelsOfChange } from '../events/memberChanges'
import { firingAlerts } from '../firingAlerts'
import type { IncidentAlerts } from '../incidents/incidentAlerts'
import type { Notification, NotifiedAlert } from '../notification'
import { isQuiet, quietStepMs } from '../quietHours'
import type { ChannelRoute } from '../routes'
import type { Silencing } from '../silencing'
import { announcesChange, identityOf, type QueuedMessage } from './queuedMessage'
import { successorsAmong } from './successors'

/** Decides what becomes of each alert of a queued message, from the present state and what the receiver has accepted. */

export type Verdict =
  /** `drop` is for what is no longer owed, and `expire` for what was owed and is given up. */
  | { readonly action: 'send' | 'drop' | 'expire' }
  /** `keepsOpen` marks the end of an alert that must stay open at the receiver meanwhile. */
  | { readonly action: 'hold'; readonly untilMs: number; readonly keepsOpen?: boolean }

export interface Present {
  readonly reader: StoreReader
  readonly route: ChannelRoute
  readonly silencing: Silencing
  readonly incidents: Pick<IncidentAlerts, 'silenceOf'>
  readonly nowMs: number
  /** When the receiver last accepted a message about each of these alerts. It has not heard of the others. */
  acceptedOf(alertIds: readonly string[]): Promise<ReadonlyMap<string, number>>
  /** Returns the message with the texts that are true now. */
  describe(message: QueuedMessage): Promise<Notification>
  /** The other messages of the group that were set aside. */
  others(): Promise<readonly QueuedMessage[]>
}

/** A message that cannot be delivered for this long is set aside, and its changes are given up. */
export const giveUpAfterMs = dayMs
/** No event marks the end of an incident's silence, or the acceptance of a message in another group. */
const recheckMs = 5_000
/** The acceptance of a change releases its end at once. This delay applies if the change is given up instead. */
const afterChangeMs = 10 * minuteMs

const send = { action: 'send' } as const
const drop = { action: 'drop' } as const
const expire = { action: 'expire' } as const

/** The time for which a silence held a message does not count. */
export const isOverdue = ({ createdMs, document }: QueuedMessage, nowMs: number) =>
  nowMs - Math.max(createdMs, Math.min(document.heldUntilMs ?? 0, nowMs)) >= giveUpAfterMs

export async function judgeFiring(alert: NotifiedAlert, row: QueuedMessage, present: Present): Promise<Verdict> {
  const { reader, route, silencing } = present
  const untilMs = await mutedUntil(alert, row, present)
  if (announcesChange(alert)) {
    if (changesOf(alert).every(({ labels, atMs }) => silencing.covers(labels, atMs))) return drop
    if (untilMs !== null) return { action: 'hold', untilMs }
    return row.state === 'rejected' && isOverdue(row, present.nowMs) ? expire : send
  }
  const stored = await reader.alert(alert.id)
  const endsMs = stored === null ? row.createdMs : stored.endsMs
  // A receiver that was only down still gets its page, in the past tense. Otherwise the end says what had happened.
  const isHistory = row.state !== 'rejected' && !alert.isKnown
  const hasNoEnd = alert.isLastWord || (!route.rules.sendResolved && !alert.isKnown)
  if (endsMs !== null) {
    if (!(isHistory || hasNoEnd) || untilMs !== null || silencing.covers(alert.labels, endsMs)) return drop
    if (row.state === 'rejected' && !alert.isKnown && isOverdue(row, present.nowMs)) return expire
  }
  // Alertmanager resolves an alert that is not refreshed.
  return untilMs === null || (route.rules.keepAlive && alert.isKnown) ? send : { action: 'hold', untilMs }
}

/** Returns the judge of these ends. `opening` has the firing alerts that are sent together with them. */
export async function judgeOfEnds(
  ends: readonly NotifiedAlert[],
  opening: readonly NotifiedAlert[],
  present: Present,
): Promise<(end: NotifiedAlert, row: QueuedMessage) => Promise<Verdict>> {
  const { reader, route, silencing, nowMs } = present
  const { keepAlive, isPager, tracksAlerts } = route.rules
  const isProgram = tracksAlerts || route.channel.target.kind === 'webhook'
  const successorsOf = successorsAmong(isProgram && ends.length > 0 ? await firingAlerts(reader) : [], opening, route)
  const related = ends.flatMap((end) => [end.id, ...Object.values(successorsOf(end)).flat()])
  const accepted = await present.acceptedOf(related)
  const openingIds = new Set(opening.map(({ id }) => id))
  const isOpen = (id: string) => accepted.has(id) || openingIds.has(id)
  const others = ends.some(isChangeEvent) ? await present.others() : []
  const owedChanges = new Set(others.flatMap(({ document }) => document.alerts.filter(announcesChange).map(identityOf)))

  return async (end, row) => {
    const acceptedMs = accepted.get(end.id)
    if (isChangeEvent(end)) {
      const isAhead = owedChanges.has(identityOf(end))
      // Alertmanager never announces an alert that ends as it arrives. A late change is left to expire there.
      if (keepAlive && (isAhead || (acceptedMs ?? 0) > (end.endsMs ?? nowMs))) return drop
      if (isAhead) return { action: 'hold', untilMs: nowMs + afterChangeMs }
      // The page is about a newer change by now, whose end will close it.
      if (isPager && row.state !== 'waiting' && row.document.stillFiring) return drop
    }
    const { twinIds, replacementIds } = successorsOf(end)
    if (twinIds.some(isOpen)) return drop
    if (twinIds.length > 0 || (tracksAlerts && replacementIds.length > 0 && !replacementIds.some(isOpen))) {
      const keepsOpen = end.isKnown === true && acceptedMs !== undefined && !isChangeEvent(end)
      return keepAlive && !end.isKnown ? drop : { action: 'hold', untilMs: nowMs + recheckMs, keepsOpen }
    }
    if (acceptedMs !== undefined || keepAlive) return send
    // This end is the first that the channel hears. A program needs it even so, in case a response was lost.
    if (!tracksAlerts && silencing.covers(end.labels, end.endsMs ?? nowMs)) return drop
    const untilMs = await mutedUntil(end, row, present)
    if (untilMs !== null) return { action: 'hold', untilMs }
    return row.state === 'rejected' && isOverdue(row, nowMs) ? expire : send
  }
}

function changesOf(alert: NotifiedAlert) {
  return [...(alert.earlierChanges ?? []), alert].flatMap(({ change }) =>
    change ? { labels: labelsOfChange(alert, change), atMs: change.atMs } : [],
  )
}

/** Returns when to check a muted alert again, or null if it is not muted. */
async function mutedUntil(alert: NotifiedAlert, { state }: QueuedMessage, present: Present): Promise<number | null> {
  const { route, silencing, incidents, nowMs } = present
  const subjects = isChangeEvent(alert) ? changesOf(alert) : [alert]
  const untilMs = Math.min(...subjects.map(({ labels }) => silencing.of(labels, nowMs)?.endsMs ?? nowMs))
  if (untilMs > nowMs) return untilMs
  if ((await incidents.silenceOf(alert)) !== null) return nowMs + recheckMs
  // A silence can end at night.
  return state === 'held' && isQuiet(route.channel.quietHours, alert.severity, nowMs) ? nowMs + quietStepMs : null
}
