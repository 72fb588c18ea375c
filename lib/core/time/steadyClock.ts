import { uptime } from 'node:os'
import { BroadcastChannel } from 'node:worker_threads'
import { type Clock, systemClock } from '../clock'

/**
 * A clock that ignores temporary jumps of the system clock, such as after a VM migration or an operator error. Recorded
 * times never decrease, so one timestamp that is two days ahead would be given to every change in the next two days.
 *
 * Small drift and the time that the machine spends suspended are applied immediately. A jump is accepted only after it
 * has persisted for `acceptJumpAfterMs`, or when another clock confirms it. Until then, the clock keeps counting from
 * the time before the jump. The pause of a virtual machine looks like a jump, because its uptime stops too (ADR 0012).
 */

/** Differences up to this size are harmless to history and count as drift. NTP corrects larger ones with a jump. */
const maxDriftMs = 1_000
/** This spans two NTP polls at the minimum interval of 64 s, which gives NTP time to correct a wrong clock. */
export const acceptJumpAfterMs = 128_000
/** The clock skew that is tolerated between machines. */
export const skewMs = 60_000
const uptimeGrainMs = 20

export interface TimeSources {
  /** The system clock in epoch milliseconds. */
  readonly wallMs: () => number
  /** Monotonic milliseconds that stop while the machine is suspended. */
  readonly awakeMs: () => number
  /** Monotonic milliseconds that include suspended time. They are read only at startup and after an apparent jump. */
  readonly uptimeMs: () => number
}

const machine: TimeSources = {
  wallMs: () => Date.now(),
  awakeMs: () => performance.now(),
  uptimeMs: () => uptime() * 1000,
}

/** `onJump` is called once for each detected jump, with its size. `onAccept` is called with the new time. */
export function createSteadyClock(
  { wallMs, awakeMs, uptimeMs }: TimeSources = machine,
  onJump: (byMs: number) => void = () => undefined,
  onAccept: (nowMs: number) => void = () => undefined,
): Clock {
  const sleptMs = () => uptimeMs() - awakeMs()
  let slept = sleptMs()
  /** Adding this offset to `awakeMs` gives the time in epoch milliseconds. */
  let offsetMs = wallMs() - awakeMs()
  let pendingJump: { offsetMs: number; readonly sinceMs: number; readonly fromMs: number } | null = null
  /** The last accepted jump, and the times that this clock returned while it was pending. */
  let accepted = { fromMs: 0, toMs: 0, byMs: 0 }

  function nowMs(): number {
    const awake = awakeMs()
    const wall = wallMs()
    if (!isNear(wall - awake, offsetMs)) {
      // Time spent suspended is not a jump.
      const now = sleptMs()
      offsetMs += now - slept
      if (pendingJump !== null) pendingJump.offsetMs += now - slept
      slept = now
      if (!isNear(wall - awake, offsetMs)) {
        const steadyMs = Math.round(awake + offsetMs)
        if (!hasPersisted(wall - awake, awake + slept, steadyMs)) return steadyMs
        accept(steadyMs)
      }
    }
    offsetMs = wall - awake
    pendingJump = null
    return wall
  }

  const pendingMs = () => (pendingJump === null ? 0 : Math.round(pendingJump.offsetMs - offsetMs))

  function accept(steadyMs: number): void {
    if (pendingJump === null) return
    accepted = { fromMs: pendingJump.fromMs, toMs: steadyMs, byMs: pendingMs() }
    offsetMs = pendingJump.offsetMs
    pendingJump = null
    onAccept(steadyMs + accepted.byMs)
  }

  function hasPersisted(setMs: number, atMs: number, steadyMs: number): boolean {
    if (pendingJump === null || !isNear(setMs, pendingJump.offsetMs)) {
      pendingJump = { offsetMs: setMs, sinceMs: atMs, fromMs: steadyMs }
      onJump(Math.round(setMs - offsetMs))
    }
    pendingJump.offsetMs = setMs
    return atMs - pendingJump.sinceMs >= acceptJumpAfterMs
  }

  return {
    nowMs,
    jumps: {
      pendingMs() {
        nowMs()
        return pendingMs()
      },
      confirm(otherMs) {
        const steadyMs = nowMs()
        const byMs = pendingMs()
        if (Math.abs(steadyMs + byMs - otherMs) < Math.min(skewMs, Math.abs(byMs) / 2)) accept(steadyMs)
      },
      corrected(ms) {
        const { fromMs, toMs, byMs } = accepted
        // The uptime is coarse, so the readings during a pending jump are not strictly in order.
        return byMs > skewMs && ms >= fromMs - uptimeGrainMs && ms <= toMs + uptimeGrainMs ? ms + byMs : ms
      },
    },
    sleep: systemClock.sleep,
  }
}

function isNear(a: number, b: number): boolean {
  return Math.abs(a - b) <= maxDriftMs
}

/** The clock for times that are compared with history. The collector has its own instance, which reports jumps. */
export const steadyClock: Clock = createSteadyClock()

/** Each thread has its own `steadyClock`, and leases work only while all of them agree. */
const threads = new BroadcastChannel('etcdscope-clock').unref()
threads.onmessage = ({ data }) => steadyClock.jumps?.confirm(Number(data))

/** Makes every thread of this process accept the jump that the collector has accepted. */
export function shareAcceptedTime(nowMs: number): void {
  steadyClock.jumps?.confirm(nowMs)
  threads.postMessage(nowMs)
}
