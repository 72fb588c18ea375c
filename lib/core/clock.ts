/** Code that reads the time or sleeps takes a Clock, so that tests can control time. */
export interface Clock {
  /** Epoch milliseconds. */
  nowMs(): number
  /** True while this clock is ignoring a jump of the system clock (see time/steadyClock.ts). Other clocks omit it. */
  hasPendingJump?(): boolean
  /** Resolves after `ms`, or as soon as the signal aborts. It never rejects, so the caller must check the signal. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>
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
