import { type Clock, startTimer } from '../clock'

/** Gives `work` a signal that also aborts after `ms`. No timer outlives the work, so it cannot keep a command running. */
export async function withDeadline<T>(
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController()
  const cancel = startTimer(clock, ms, () => late.abort())
  try {
    return await work(AbortSignal.any([signal, late.signal]))
  } finally {
    cancel()
  }
}
