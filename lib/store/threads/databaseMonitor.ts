import { systemClock } from '../../core/clock'
import type { StoreReader } from '../store'
import type { StoreThread } from './storeThread'

const probeEveryMs = 2_000
/** Following commits costs CPU, so it stops when nobody has asked for them for this long. */
const followForMs = 5_000
/** Longer than a busy machine delays a trivial query. */
const hungAfterMs = 10_000
/** Loading a store takes seconds of CPU, which a throttled container does not get at once. */
const openingMs = 60_000

export interface DatabaseMonitor extends Pick<StoreReader, 'version' | 'nextCommit' | 'close'> {
  isHung(): boolean
}

/** Follows commits through a thread, and notices a database that accepts connections but does not respond. */
export function monitorDatabase(thread: StoreThread, onHung = () => {}, isOpening = () => false): DatabaseMonitor {
  const stop = new AbortController()
  const call = (method: string, ...args: unknown[]) => thread.call({ store: 'reader', method }, args)
  const wakers = new Set<AbortController>()
  let [version, isHung, askedMs] = [0, false, Number.NEGATIVE_INFINITY]
  let rest = new AbortController()
  const isFollowed = () => wakers.size > 0 || performance.now() - askedMs < followForMs
  function asked(): void {
    askedMs = performance.now()
    rest.abort()
  }

  const running = (async () => {
    for (let seen: unknown = null, probedMs = Number.NEGATIVE_INFINITY; !stop.signal.aborted; ) {
      let waitedMs = 0
      const timer = setInterval(() => {
        waitedMs += hungAfterMs
        if (isHung || ((seen === null || isOpening()) && waitedMs < openingMs)) return
        isHung = true
        onHung()
      }, hungAfterMs)
      try {
        if (performance.now() - probedMs >= probeEveryMs) {
          await call('notifyState')
          probedMs = performance.now()
        }
        if (seen !== null && !stop.signal.aborted) {
          rest = new AbortController()
          if (isFollowed()) await call('nextCommit', seen, probeEveryMs, stop.signal)
          else await systemClock.sleep(probeEveryMs, rest.signal)
        }
        const now = stop.signal.aborted ? seen : await call('version')
        if (now !== seen) {
          version++
          for (const waker of wakers) waker.abort()
        }
        seen = now
      } catch {
        // A database that fails quickly is not hung. Every call reports that error itself.
        await systemClock.sleep(probeEveryMs, stop.signal)
      } finally {
        clearInterval(timer)
        isHung = false
      }
    }
  })()

  return {
    isHung: () => isHung,
    version() {
      asked()
      return version
    },
    async nextCommit(seen, ms, signal) {
      asked()
      if (version !== seen || signal.aborted) return
      const waker = new AbortController()
      const wake = () => waker.abort()
      wakers.add(waker)
      signal.addEventListener('abort', wake)
      await systemClock.sleep(ms, waker.signal)
      signal.removeEventListener('abort', wake)
      wakers.delete(waker)
    },
    async close() {
      stop.abort()
      rest.abort()
      await thread.close()
      await running
    },
  }
}
