import { hasTooManyValues, maxValues, parsedOrNull } from '../../audit/json'
import { requestOf } from '../../audit/requestOf'
import { eventsIn, sourceClusterOf } from '../../audit/unwrap'
import type { ResponseOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { hourMs } from '../../core/time/lengths'
import type { AuditStore, ClusterRef } from '../../store'

/** Stores the audit events of one webhook request. Rejects with BAD_REQUEST if it contains none. */
export async function ingestAuditEvents(
  store: AuditStore | undefined,
  cluster: ClusterRef,
  text: string,
  nowMs: number,
): Promise<ResponseOf<'sendAuditEvents'>> {
  const events = [...eventsIn(parsedOrNull(text))]
  if (events.length === 0) {
    const message = hasTooManyValues(text)
      ? `The request body has more than ${maxValues.toLocaleString('en-US')} JSON values. Send smaller batches.`
      : 'The request body contains no audit events. Send an audit.k8s.io EventList.'
    throw badRequest('body', message)
  }
  if (new Set(events.map(sourceClusterOf)).size > 1) {
    throw badRequest('body', 'The request body contains audit events from several clusters.')
  }
  if (store === undefined) throw new AppError('UNSUPPORTED', 'This server does not accept audit events.')
  const requests = events.flatMap((event) => requestOf(event) ?? [])
  // A user can also post a saved log, which is no sign that more events will follow.
  const isCurrent = requests.some(({ atMs, tookMs }) => nowMs - atMs - tookMs < hourMs)
  return store.append(cluster, requests, isCurrent ? 'connected' : 'imported')
}
