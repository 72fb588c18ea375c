/** Code that reads the time or sleeps takes a Clock, so that tests can control time. */
export interface Clock {
  /** Epoch milliseconds. */
  nowMs(): number
  /** True while this clock is ignoring a jump of the system clock (see time/steadyClock.ts). Other clocks omit it. */
  hasPendingJump?(): boolean
  /** Resolves after `ms`, or as soon as the signal aborts. It never rejects, so the caller must check the signal. */
  sleep(this: void, ms: number, signal?: AbortSignal): Promise<void>
}

export const systemClock: Clock = {
  nowMs: () => Date.now(),
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve()
      const done = () => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', done)
        resolve()
      }
      const timer = setTimeout(done, Math.max(0, ms))
      signal?.addEventListener('abort', done, { once: true })
    }),
}

/** Calls `onTime` after `ms`, unless the returned function is called first. */
export function startTimer(clock: Pick<Clock, 'sleep'>, ms: number, onTime: () => void): () => void {
  // Most timers are deadlines that are cancelled. Aborting a signal costs many times more than clearing a timeout.
  if (clock.sleep === systemClock.sleep) {
    const timer = setTimeout(onTime, Math.max(0, ms))
    return () => clearTimeout(timer)
  }
  const cancelled = new AbortController()
  void clock.sleep(ms, cancelled.signal).then(() => cancelled.signal.aborted || onTime())
  return () => cancelled.abort(null)
}
