import type { ApiClient } from '../../apiserver/apiClient'
import type { Clock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { minuteMs } from '../../core/time/lengths'

/**
 * Lets the API server's `Date` header confirm a jump of the system clock. It counts only if a connection was lost since
 * the jump, as after a pause. An API server on this machine would otherwise confirm any mistake.
 */
export function withClockWitness(client: ApiClient, clock: Clock): ApiClient {
  const { jumps } = clock
  if (jumps === undefined) return client
  let lostMs = Number.NEGATIVE_INFINITY

  const open: ApiClient['open'] = async (path, query, signal, accept) => {
    const noteLoss = () => {
      if (!signal.aborted && jumps.pendingMs() !== 0) lostMs = clock.nowMs()
    }
    try {
      const response = await client.open(path, query, signal, accept)
      if (clock.nowMs() - lostMs < 2 * minuteMs) jumps.confirm(Date.parse(response.headers.date ?? ''))
      response.once('close', () => response.complete || noteLoss())
      return response
    } catch (error) {
      if (error instanceof AppError && error.code === 'UNREACHABLE') noteLoss()
      throw error
    }
  }
  return { ...client, open }
}
