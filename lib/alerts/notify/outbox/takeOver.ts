import { isChangeEvent } from '../../../contract'
import type { GroupRules } from '../groupDocument'
import { type Notification, type NotifiedAlert, statusOf } from '../notification'
import { announcesChange, identityOf, isTrigger, type QueuedMessage } from './queuedMessage'

/** Whether the next message of a group is a correction that says all that this one does, so that it can replace it. */
export function isCorrectedBy({ reason, alerts }: Notification, next: Notification): boolean {
  const corrected = new Set(next.alerts.map(identityOf))
  return (
    next.reason === 'updated' &&
    (reason === 'firing' || reason === 'updated') &&
    alerts.every((one) => one.firing && !announcesChange(one) && corrected.has(identityOf(one)))
  )
}

/**
 * Lets a message go ahead of the earlier ones of its group that the receiver has not accepted. It takes over the alerts
 * for which it has a newer state, and announces those that were still to be announced. The earlier messages keep the
 * rest, with the new state of the group, so that they can be sent in any order without undoing this one.
 */
export function takeOver(message: Notification, earlier: readonly QueuedMessage[], { keepAlive }: GroupRules) {
  const newer = new Map(message.alerts.map((alert) => [identityOf(alert), alert]))
  const resolvesGroup = !keepAlive && statusOf(message) === 'resolved'
  const carried: NotifiedAlert[] = []
  let { reason } = message

  function isStillOwed(old: NotifiedAlert, { state, document: from }: QueuedMessage): boolean {
    const identity = identityOf(old)
    const next = newer.get(identity)
    if (!old.firing) {
      // A group must not be resolved ahead of its ends. One that the receiver has rejected would block the resolution.
      if (next === undefined && resolvesGroup && state === 'held' && !isChangeEvent(old)) {
        carried.push(old)
        return false
      }
      if (next === undefined || next.firing) return true
      if (old.isKnown) newer.set(identity, { ...next, isKnown: true })
      return false
    }
    if (!isTrigger(old)) return false
    // Only Alertmanager gets a change again, with each refresh.
    if (next === undefined || (announcesChange(old) && !(keepAlive && next.firing))) return true
    if (next.firing) {
      const { isKnown, earlierCause, isAddition, faultNews, ...trigger } = next
      const pagesFor = [...(old.pagesFor ?? []), ...(next.pagesFor ?? [])]
      newer.set(identity, { ...trigger, ...(pagesFor.length > 0 && { pagesFor }) })
      if (from.reason === 'firing') reason = 'firing'
    }
    return false
  }

  const { stillFiring, firingSeverities, relapses = 0 } = message
  const skipped = earlier.flatMap(({ document: { relapses: own = 0, skippedRelapses = [] } }) => [
    ...skippedRelapses,
    own,
    own - 1,
  ])
  const skippedRelapses = [...new Set(skipped)].filter((one) => one >= 0 && one !== relapses)
  const state = {
    stillFiring,
    firingSeverities,
    ...(earlier.some(({ document }) => (document.relapses ?? 0) !== relapses) && { relapses }),
    ...(skippedRelapses.length > 0 && { skippedRelapses }),
  }
  const rests = earlier.map((row): QueuedMessage => {
    const alerts = row.document.alerts.filter((old) => isStillOwed(old, row))
    return {
      ...row,
      state: row.state === 'held' ? 'held' : 'rejected',
      document: { ...row.document, ...state, alerts },
    }
  })
  const alerts = [...message.alerts.map((alert) => newer.get(identityOf(alert)) ?? alert), ...carried]
  return { message: earlier.length === 0 ? message : { ...message, ...state, reason, alerts }, rests }
}
