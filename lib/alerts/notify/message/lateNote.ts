import { isChangeEvent } from '../../../contract'
import { minuteMs } from '../../../core/time/lengths'
import { endExplanationOf } from '../../../format/endReasons'
import { formatSpan } from '../../../format/units'
import type { StoreReader } from '../../../store'
import { type DecryptedChannel, isForPeople } from '../channels/decryptedChannel'
import type { Notification } from '../notification'

/** A message that has waited for this long says so. */
const lateAfterMs = minuteMs

/** A program gets no note, because it must receive the same body for as long as the facts are the same. */
export async function lateNote(
  reader: StoreReader,
  channel: DecryptedChannel,
  { alerts }: Notification,
  { createdMs, nowMs }: { readonly createdMs: number; readonly nowMs: number },
): Promise<string | undefined> {
  if (nowMs - createdMs < lateAfterMs || !isForPeople(channel)) return undefined
  // The delay alone is better than a further one.
  const outcome = alerts.some(isChangeEvent) ? undefined : await outcomeOf(reader, alerts).catch(() => undefined)
  return [`This message was due ${formatSpan(nowMs - createdMs)} ago.`, outcome].filter(Boolean).join(' ')
}

async function outcomeOf(reader: StoreReader, alerts: Notification['alerts']): Promise<string | undefined> {
  const firing = alerts.filter((alert) => alert.firing)
  if (firing.length === 0) return undefined
  const current = await Promise.all(firing.map(({ id }) => reader.alert(id)))
  const lasting = current.filter((alert) => alert?.phase === 'firing').length
  if (lasting === firing.length) return 'Its alert still fires.'
  if (lasting > 0) return 'Some of its alerts have ended since.'
  const [explanation] = current.flatMap((alert) => (alert && endExplanationOf(alert)) ?? [])
  return explanation ? `Its alert was closed, because ${explanation}.` : 'Its alert has ended since.'
}
