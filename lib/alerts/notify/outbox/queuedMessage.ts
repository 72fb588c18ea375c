import { isChangeEvent } from '../../../contract'
import type { NotificationRow } from '../../../store'
import { type Notification, type NotifiedAlert, notification } from '../notification'

/** A message in the outbox. Each of its alerts is owed to the receiver until it is accepted, replaced or outdated. */
export interface QueuedMessage extends NotificationRow {
  readonly document: Notification
}

/** Returns null if the stored document cannot be read. */
export function queuedMessageOf(row: NotificationRow): QueuedMessage | null {
  const { data } = notification.safeParse(row.document)
  return data === undefined ? null : { ...row, document: data }
}

/** Whether the message announces the alert, instead of repeating or ending it. */
export const isTrigger = ({ firing, isKnown }: NotifiedAlert) => firing && !isKnown

/** A change is in only one message, so no later message can stand in for it. */
export const announcesChange = (alert: NotifiedAlert) => isTrigger(alert) && isChangeEvent(alert)

/** Alertmanager gets an alert that counts as one alert per revision. */
export const identityOf = ({ id, labels }: NotifiedAlert) => `${id}\n${labels.revision ?? ''}`
