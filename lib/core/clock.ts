/** Code that reads the time or sleeps takes a Clock, so that tests can control time. */
export interface Clock {
  /** Epoch milliseconds. */
  nowMs(): number
  /** Only a clock that ignores temporary jumps of the system clock has this (see time/steadyClock.ts). */
  readonly jumps?: ClockJumps
  /** Resolves after `ms`, or as soon as the signal aborts. It never rejects, so the caller must check the signal. */
  sleep(this: void, ms: number, signal?: AbortSignal): Promise<void>
}

export interface ClockJumps {
  /** The size of the jump that is being ignored, or 0. A jump forward is positive. */
  pendingMs(): number
  /** Accepts the pending jump if this reading of another clock agrees with it. */
  confirm(otherMs: number): void
  /** Converts a time that was read while a jump forward was pending, once that jump is accepted. */
  corrected(ms: number): number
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
