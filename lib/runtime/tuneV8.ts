import { setFlagsFromString } from 'node:v8'
import { systemClock } from '../core/clock'
import { every } from '../core/time/scheduler'

const checkEveryMs = 4_000
/** A process that uses less than this share of a core is idle. */
const idleShare = 0.08

/** Sets the V8 flags of all threads of this process, which must end with `process.exit`. ADR 0033 gives the reasons. */
export function tuneV8(): void {
  // Both reduce the work of V8's background threads, which costs more than it saves at our allocation rates.
  setFlagsFromString('--no-parallel-scavenge --max-inlined-bytecode-size-cumulative=150')
  // This V8 optimizes functions that run only a few times per second. Later versions have no such flag.
  if (process.versions.v8.startsWith('11.')) setFlagsFromString('--interrupt-budget=600000')
  let before = process.cpuUsage()
  let wasIdle = false
  void every(systemClock, checkEveryMs, new AbortController().signal, () => {
    const { user, system } = process.cpuUsage(before)
    before = process.cpuUsage()
    const isIdle = (user + system) / 1_000 < idleShare * checkEveryMs
    // This flag makes V8 return unused memory, but costs about a quarter more CPU under load.
    if (isIdle !== wasIdle) setFlagsFromString(isIdle ? '--optimize-for-size' : '--no-optimize-for-size')
    wasIdle = isIdle
  })
}
