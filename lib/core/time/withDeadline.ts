import { type Clock, startTimer } from '../clock'
import { linkedAbort } from './linkedAbort'

/**
 * Gives `work` a signal that also aborts after `ms`. No timer outlives the work, so it cannot keep a command running.
 * Once the work has ended, its signal never aborts.
 */
export async function withDeadline<T>(
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = linkedAbort(signal)
  const cancel = startTimer(clock, ms, () => late.abort())
  try {
    return await work(late.signal)
  } finally {
    cancel()
    late.release()
  }
}
