import { type Clock, startTimer } from '../clock'
import { onAbort } from './linkedAbort'

/**
 * Schedules background jobs on aligned ticks. A tick is a multiple of the job's interval on the clock, so a job with an
 * interval of 2 s and one of 10 s run together every 10 s. They share one wake-up, and their writes can share a commit.
 */

interface Tick {
  readonly waiting: Set<() => void>
  readonly cancelTimer: () => void
}

/** The pending ticks of each clock, by their time. */
const ticks = new WeakMap<Clock, Map<number, Tick>>()
/** A timer can fire slightly early. A tick this close is skipped, so that its job does not run twice. */
const earlyMs = 5

/** Resolves at the next multiple of `intervalMs`, or as soon as the signal aborts. */
export function nextTick(clock: Clock, intervalMs: number, signal: AbortSignal): Promise<void> {
  return new Waker(clock, signal).nextTick(intervalMs)
}

const slotCount = 20
/** Slot offsets are rounded down to a multiple of this, so that jobs in nearby slots share a wake-up. */
const slotGrainMs = 250

/**
 * Returns the time from the start of a job's run to the start of its next run. `slot` is any integer. It selects a
 * fixed offset within the interval, which spreads out jobs that have the same interval. If the run started at that
 * offset, the result is `intervalMs`. Otherwise it is 0.5 to 1.5 intervals, so that the next run starts at the offset.
 */
export function untilSlotMs(startedMs: number, intervalMs: number, slot: number): number {
  // Multiplying by 7 puts consecutive slots far apart. Every position is used, because 7 is coprime to `slotCount`.
  const phaseMs = (intervalMs * ((slot * 7) % slotCount)) / slotCount
  const offsetMs = phaseMs - (phaseMs % slotGrainMs)
  return (Math.round((startedMs - offsetMs) / intervalMs) + 1) * intervalMs + offsetMs - startedMs
}

/** Calls `wake` at the next tick. Returns a function that cancels the call. */
function joinTick(clock: Clock, intervalMs: number, wake: () => void): () => void {
  const nowMs = clock.nowMs()
  const dueMs = (Math.floor((nowMs + earlyMs) / intervalMs) + 1) * intervalMs
  const pending = ticks.get(clock) ?? new Map<number, Tick>()
  ticks.set(clock, pending)
  const tick: Tick = pending.get(dueMs) ?? {
    waiting: new Set(),
    cancelTimer: startTimer(clock, dueMs - nowMs, () => {
      pending.delete(dueMs)
      for (const waiter of tick.waiting) waiter()
    }),
  }
  pending.set(dueMs, tick)
  tick.waiting.add(wake)
  return () => {
    tick.waiting.delete(wake)
    // An unused timer would keep the process alive.
    if (tick.waiting.size === 0 && pending.get(dueMs) === tick && pending.delete(dueMs)) tick.cancelTimer()
  }
}

/**
 * Runs `job` at every tick until the signal aborts. Runs never overlap, and the ticks during a run are skipped. Rejects
 * if the job rejects.
 */
export async function every(clock: Clock, intervalMs: number, signal: AbortSignal, job: () => unknown): Promise<void> {
  for (await nextTick(clock, intervalMs, signal); !signal.aborted; await nextTick(clock, intervalMs, signal))
    await job()
}

/** A sleep that `wake` ends early. If `wake` is called while nothing is sleeping, the next sleep returns at once. */
export class Waker {
  #isWoken = false
  #wake: (() => void) | null = null

  /** Aborting `signal` ends the current wait and all later ones. */
  constructor(
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
  ) {}

  readonly wake = (): void => {
    this.#isWoken = true
    this.#wake?.()
  }

  sleep(ms: number): Promise<void> {
    return this.#wait((done) => startTimer(this.clock, ms, done))
  }

  /** Waits until the next multiple of `intervalMs`, or until `wake` is called. */
  nextTick(intervalMs: number): Promise<void> {
    return this.#wait((done) => joinTick(this.clock, intervalMs, done))
  }

  async #wait(start: (done: () => void) => () => void): Promise<void> {
    if (!this.#isWoken && !this.signal.aborted) {
      let cancelTimer = () => {}
      const stopListening = onAbort(this.signal, this.wake)
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        cancelTimer = start(resolve)
      })
      stopListening()
      this.#wake = null
      cancelTimer()
    }
    this.#isWoken = false
  }
}
