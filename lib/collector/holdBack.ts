import type { Backfill } from '../contract'
import type { Clock } from '../core/clock'
import type { Log } from '../core/log'

/**
 * A back-fill asks more of etcd than anything else that etcdscope does, so it pauses while etcd answers slowly.
 * Invariant: it still comes to an end. Pauses are bounded, and there are none while the record falls further behind:
 * a longer history costs etcd more, and compaction would take it.
 */

export type ReadLatency = NonNullable<Backfill['heldBack']>

export interface HoldBack {
  /** Between two steps of a back-fill; `left`: the revisions that are still to come; null where no more can come. */
  wait(left: bigint | null): Promise<void>
}

interface HoldBackOptions {
  /** Of a read that is made now; null where none can be. */
  readonly measure: () => Promise<ReadLatency | null>
  /** Why it holds back; null when it no longer does. */
  readonly tell: (latency: ReadLatency | null) => void
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: Log
}

const workMs = 1_000
const pauseMs = 1_000
const pausesInARow = 3
/** From here on etcd itself logs that a request took too long. */
const slowMs = 100
/** A cluster that is far away is not slow. */
const timesUsual = 3

export function createHoldBack({ measure, tell, clock, signal, log }: HoldBackOptions): HoldBack {
  let sinceMs: number | null = null
  /** When it paused last. */
  let leftThen: bigint | null = null
  let isLogged = false

  async function slowness(): Promise<ReadLatency | null> {
    const read = await measure()
    return read !== null && read.latencyMs > Math.max(slowMs, timesUsual * read.usualMs) ? read : null
  }

  return {
    async wait(left) {
      sinceMs ??= clock.nowMs()
      if (Math.abs(clock.nowMs() - sinceMs) < workMs) return
      const isLosing = left !== null && leftThen !== null && left >= leftThen
      let slow = isLosing ? null : await slowness()
      tell(slow)
      if (slow !== null) {
        leftThen = left
        if (!isLogged)
          log(`throttling the backfill: etcd read latency is ${slow.latencyMs} ms (baseline ${slow.usualMs} ms)`)
        isLogged = true
      }
      for (let pauses = 1; slow !== null; pauses++) {
        await clock.sleep(pauseMs, signal)
        slow = pauses < pausesInARow && !signal.aborted ? await slowness() : null
      }
      sinceMs = clock.nowMs()
    },
  }
}
