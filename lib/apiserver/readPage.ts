import { type Clock, startTimer } from '../core/clock'
import { linkedAbort } from '../core/time/linkedAbort'
import type { ApiClient, SearchParams } from './apiClient'
import { StatusError } from './callFailure'
import { causeOf, isSpecific, ResourceError } from './failureCause'
import type { ApiLimits } from './limits'

export interface ReadContext {
  readonly client: ApiClient
  readonly limits: ApiLimits
  readonly clock: Clock
  readonly signal: AbortSignal
  /**
   * Set if other resources wait for this read. It makes a request that does not depend on the resource. The read is
   * abandoned if it is far slower than that request.
   */
  readonly compareWith?: (() => Promise<unknown>) | undefined
  /** A lower limit for the first page of a list. */
  readonly firstPageObjects?: number | undefined
}

const attempts = 3
/** A read is abandoned after this multiple of the other request's duration, in addition to `patienceMs`. */
const slowFactor = 10

/** Reads one response as text. Like client-go, it repeats a request if the server asks for a short delay. */
export async function readPage(path: string, query: SearchParams, context: ReadContext): Promise<string> {
  const { clock, limits, signal } = context
  for (let attempt = 1; ; attempt++) {
    try {
      return await readUnlessStalled(path, query, context)
    } catch (error) {
      const delayMs = error instanceof StatusError && !isSpecific(causeOf(error)) ? error.retryAfterMs : null
      if (delayMs === null || delayMs > limits.patienceMs || attempt === attempts) throw error
      await clock.sleep(delayMs, signal)
    }
  }
}

/** A fixed timeout would abandon every resource of a slow server, or of a collector that is short of CPU. */
async function readUnlessStalled(path: string, query: SearchParams, context: ReadContext): Promise<string> {
  const { client, clock, limits, signal, compareWith } = context
  if (compareWith === undefined) return client.text(path, query, signal)
  const stalled = linkedAbort(signal)
  let isWaiting = true
  let cancel = startTimer(clock, limits.patienceMs, () => {
    const startedMs = clock.nowMs()
    const abandonLater = () => {
      if (isWaiting) cancel = startTimer(clock, slowFactor * (clock.nowMs() - startedMs), () => stalled.abort())
    }
    compareWith().then(abandonLater, () => undefined)
  })
  const stopWaiting = () => {
    isWaiting = false
    cancel()
  }
  try {
    return await client.text(path, query, stalled.signal, undefined, stopWaiting)
  } catch (error) {
    if (signal.aborted || !stalled.signal.aborted) throw error
    throw new ResourceError('no-response', `The apiserver does not respond for ${path}.`)
  } finally {
    stopWaiting()
    stalled.release()
  }
}
