import { hasTooManyValues, maxEventLength, parsedOrNull } from '../../audit/json'
import { requestOf } from '../../audit/requestOf'
import { eventsIn } from '../../audit/unwrap'
import { isJsonObject } from '../../core/json/jsonObject'
import type { AuditRequest } from '../../store'
import { type FollowOptions, followFile } from '../followFile'

export interface AuditFollowOptions extends Omit<FollowOptions, 'maxLineLength' | 'onLines'> {
  /** Resolves when the requests are stored. Requests that are already stored are not stored again. */
  readonly onRequests: (requests: readonly AuditRequest[]) => Promise<void>
}

/** Tails an API server's audit log. `onSkipped` is also called for a line that has too many values. */
export function followLog({ onRequests, ...options }: AuditFollowOptions): Promise<void> {
  function requestsIn(line: string): AuditRequest[] {
    const event = parsedOrNull(line)
    if (event === null && hasTooManyValues(line)) options.onSkipped?.()
    return isJsonObject(event) ? [...eventsIn(event)].flatMap((one) => requestOf(one) ?? []) : []
  }
  return followFile({
    ...options,
    maxLineLength: maxEventLength,
    async onLines(lines) {
      const requests = lines.flatMap(requestsIn)
      if (requests.length > 0) await onRequests(requests)
    },
  })
}
