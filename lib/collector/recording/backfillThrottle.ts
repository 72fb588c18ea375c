import type { Backfill } from '../../contract'
import type { Clock } from '../../core/clock'
import type { Log } from '../../core/log'

/**
 * Pauses a backfill while etcd responds slowly. A backfill is the heaviest load that etcdscope puts on etcd, but it
 * must still finish. Each pause is therefore bounded. Pauses are skipped while the backlog is not shrinking, because a
 * longer backlog costs etcd more and may be compacted.
 */

export type ReadLatency = NonNullable<Backfill['heldBack']>

export interface BackfillThrottle {
  /** Called between backfill steps. `remaining` is the number of revisions left, or null if the backlog cannot grow. */
  wait(remaining: bigint | null): Promise<void>
}

interface ThrottleOptions {
  /** Measures the latency of a read now. Returns null if no read is possible. */
  readonly measure: () => Promise<ReadLatency | null>
  /** Receives the latency that causes throttling, or null when throttling ends. */
  readonly onThrottle: (latency: ReadLatency | null) => void
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
}

const workMs = 1_000
const pauseMs = 1_000
const maxConsecutivePauses = 3
/** etcd itself logs requests that take longer than this. */
const slowMs = 100
/** Latency must also exceed this multiple of the baseline, so that a distant cluster does not count as slow. */
const baselineFactor = 3

export function createBackfillThrottle({ measure, onThrottle, clock, signal, log }: ThrottleOptions): BackfillThrottle {
  let sinceMs: number | null = null
  let remainingAtLastPause: bigint | null = null
  let isLogged = false

  async function measureIfSlow(): Promise<ReadLatency | null> {
    const read = await measure()
    return read !== null && read.latencyMs > Math.max(slowMs, baselineFactor * read.usualMs) ? read : null
  }

  return {
    async wait(remaining) {
      sinceMs ??= clock.nowMs()
      if (Math.abs(clock.nowMs() - sinceMs) < workMs) return
      const isFallingBehind = remaining !== null && remainingAtLastPause !== null && remaining >= remainingAtLastPause
      let slow = isFallingBehind ? null : await measureIfSlow()
      onThrottle(slow)
      if (slow !== null) {
        remainingAtLastPause = remaining
        if (!isLogged)
          log(`throttling the backfill: etcd read latency is ${slow.latencyMs} ms (baseline ${slow.usualMs} ms)`)
        isLogged = true
      }
      for (let pauses = 1; slow !== null; pauses++) {
        await clock.sleep(pauseMs, signal)
        slow = pauses < maxConsecutivePauses && !signal.aborted ? await measureIfSlow() : null
      }
      sinceMs = clock.nowMs()
    },
  }
}
