import { isDeepStrictEqual } from 'node:util'
import { isChangeEvent } from '../../../contract'
import { endExplanationOf } from '../../../format/endReasons'
import type { StoreReader } from '../../../store'
import type { WithContext } from '../message/withContext'
import {
  type Notification,
  type NotifiedAlert,
  notification,
  notifiedAlertOf,
  summaryOf,
  withSummary,
} from '../notification'
import type { QueuedMessage } from './queuedMessage'

/** Gives a message that has waited the texts that are true now. Its alerts, severities and reason stay as planned. */

/** The status of a cluster is no newer than this anyway. */
const freshMs = 2_000

interface Options {
  readonly reader: StoreReader
  readonly withContext: WithContext
  readonly timeZone: string | undefined
  readonly nowMs: number
}

export async function redescribe({ document, createdMs }: QueuedMessage, options: Options): Promise<Notification> {
  const { reader, withContext, timeZone, nowMs } = options
  if (nowMs - createdMs < freshMs || document.reason === 'test') return document
  const message = { timeZone, alerts: document.alerts }
  const alerts = await Promise.all(
    document.alerts.map(async (alert) =>
      isChangeEvent(alert) ? alert : withContext(await asStoredNow(alert, reader), document.reason, message),
    ),
  )
  // A retry reads the stored document, whose fields are in the order of the schema.
  return notification.parse({ ...document, alerts })
}

/** The text about an incident says by itself what is over. */
async function asStoredNow(alert: NotifiedAlert, reader: StoreReader): Promise<NotifiedAlert> {
  if (!alert.firing || alert.isOver || alert.labels.incident !== undefined) return alert
  const stored = await reader.alert(alert.id)
  if (stored === null) return alert
  const { value, evaluatedMs, asOfMs } = notifiedAlertOf(stored)
  if (stored.endsMs === null) {
    // The channel's count of a burst leaves out the silenced changes.
    if (alert.changeId !== undefined) return alert
    return { ...withSummary(alert, summaryOf(notifiedAlertOf(stored))), value, evaluatedMs, asOfMs }
  }
  const closure = endExplanationOf(stored)
  const over = { ...withSummary(alert, [...summaryOf(alert), ` (${closure ?? 'already over'})`]), isOver: true }
  const { end_reason, removed_members } = stored.annotations
  if (end_reason && closure)
    return { ...over, annotations: { ...over.annotations, end_reason, ...(removed_members && { removed_members }) } }
  return { ...over, event: { fromMs: alert.event?.fromMs ?? alert.activeMs ?? alert.startsMs, toMs: stored.endsMs } }
}

/** Times and values keep moving. Only other facts make another message, which a program must not take for a retry. */
export function statesTheSame(a: Notification, b: Notification): boolean {
  const factsOf = ({ isOver, brief, state }: NotifiedAlert) => {
    const states = [...(state?.faults ?? []), ...(state?.otherFaults ?? [])].map(({ id, kind, to }) => [id, kind, !to])
    return [isOver, brief?.saysOver, brief?.next, state?.healthyMembers, state?.otherAlerts, states]
  }
  return isDeepStrictEqual(a.alerts.map(factsOf), b.alerts.map(factsOf))
}
