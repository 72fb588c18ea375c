import type { InputOf } from '../../contract'
import type { TimeSpan } from '../../core/time/timeSpan'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Scope } from '../../history/common/scope'
import type { AuditRequest, NotablePosition } from '../../store/interfaces/audit'
import type { ClusterRow } from '../../store/store'
import { requestFilterOf } from './requestFilter'
import { type RoutineReader, routineReaderOf } from './routineReads'

export interface ExaminedRequest extends NotablePosition {
  readonly request: AuditRequest
  /** `hidden` is a routine read that matches the other filters. */
  readonly outcome: 'listed' | 'hidden' | 'unmatched'
  readonly routine: RoutineReader | null
}

interface Search extends TimeSpan {
  readonly before: NotablePosition | null
  /** A list without a filter needs only one read of this many requests. */
  readonly firstRead?: number
}

const requestsPerRead = 2_000

/**
 * Applies a filter to the notable requests of one kind, newest first. The list and the export share it. An invalid filter
 * throws at once, and not when the first request is read.
 */
export function examineRequests(scope: Scope, cluster: ClusterRow, input: InputOf<'exportRequests'>, search: Search) {
  const { kind } = input
  const matches = requestFilterOf(input)
  const routineOf = routineReaderOf(snapshotOf(cluster, scope.nowMs)?.document ?? {})

  async function* examined(): AsyncGenerator<ExaminedRequest> {
    const { fromMs, toMs, firstRead = requestsPerRead } = search
    for (let [before, limit] = [search.before, firstRead]; ; limit = requestsPerRead) {
      scope.signal?.throwIfAborted()
      const rows = await scope.reader.notableRequests(cluster, { kind, fromMs, toMs, limit, before })
      for (const row of rows) {
        const isMatch = matches(row.request)
        const routine = isMatch && kind === 'secret' ? routineOf(row.request) : null
        const isHidden = routine !== null && input.routine === 'false'
        yield { ...row, routine, outcome: isHidden ? 'hidden' : isMatch ? 'listed' : 'unmatched' }
      }
      const last = rows[limit - 1]
      if (last === undefined) return
      before = { atMs: last.atMs, page: last.page, place: last.place }
    }
  }
  return examined()
}
