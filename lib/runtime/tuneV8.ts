import { setFlagsFromString } from 'node:v8'
import { systemClock } from '../core/clock'
import { reduceV8BackgroundWork } from '../core/system/v8Flags'
import { every } from '../core/time/scheduler'

const checkEveryMs = 4_000
/** A process that uses less than this share of a core is idle. */
const idleShare = 0.08
/**
 * Work that comes in bursts, such as the search for problems every 30 seconds, would shrink and regrow the heap each
 * time. A process that was idle and gets work again therefore stays busy for this many further checks.
 */
const checksAfterBurst = 10
/** These flags limit heap growth. By default, a busy heap grows to four times its live size before it is collected. */
const busyFlags = '--no-optimize-for-size --heap-growing-percent=50'
/** Small heaps would reach that limit every few seconds, and marking them again would cost more than the memory saves. */
const smallBusyFlags = '--no-optimize-for-size --heap-growing-percent=120'
const smallProcessBytes = 320 * 1024 * 1024
/** These flags make V8 return unused memory, but cost about a quarter more CPU under load. */
const idleFlags = '--optimize-for-size --heap-growing-percent=0'

/** Returns a function that takes the share of a core since the last check, and says whether the process is idle. */
export function createIdleDetector(): (share: number) => boolean {
  let hasStarted = false
  let busyChecks = 0
  return (share) => {
    if (share >= idleShare) {
      busyChecks = hasStarted ? checksAfterBurst : 0
      return false
    }
    hasStarted = true
    return busyChecks-- <= 0
  }
}

/** Sets V8 flags for all threads of this process. The process must then end with `process.exit` (see ADR 0033). */
export function tuneV8(): void {
  reduceV8BackgroundWork()
  setFlagsFromString(busyFlags)
  let before = process.cpuUsage()
  const isIdleAt = createIdleDetector()
  let flags = busyFlags
  void every(systemClock, checkEveryMs, new AbortController().signal, () => {
    const { user, system } = process.cpuUsage(before)
    before = process.cpuUsage()
    const isIdle = isIdleAt((user + system) / 1_000 / checkEveryMs)
    const next = isIdle ? idleFlags : process.memoryUsage.rss() < smallProcessBytes ? smallBusyFlags : busyFlags
    if (next !== flags) setFlagsFromString(next)
    flags = next
  })
}
