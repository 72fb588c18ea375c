import type { Clock } from '../core/clock'
import { dayMs } from '../core/time/lengths'
import { Waker } from '../core/time/scheduler'
import { type JobTopic, onJobCommit } from './commits'

/** Wakes a background job when a commit to its topic is announced, and remembers the commit until the job has read it. */
export class JobWaker extends Waker {
  /** A job starts with work, because it has missed the announcements before its start. */
  #hasWork = true

  constructor(topic: JobTopic, clock: Clock, signal: AbortSignal) {
    super(clock, signal)
    if (signal.aborted) return
    const stopListening = onJobCommit(topic, () => {
      this.#hasWork = true
      this.wake()
    })
    signal.addEventListener('abort', stopListening, { once: true })
  }

  get hasWork(): boolean {
    return this.#hasWork
  }

  /** Makes the next run look for work, for a job whose announcements can be lost. */
  expectWork(): void {
    this.#hasWork = true
  }

  /** Runs `work` unless it has already finished with every announced commit. It returns false if it has not finished. */
  async runIfAnnounced(work: () => Promise<unknown>): Promise<void> {
    if (!this.#hasWork) return
    // It is cleared first, so that an announcement during the work causes another run.
    this.#hasWork = false
    let isFinished = false
    try {
      isFinished = (await work()) !== false
    } finally {
      if (!isFinished) this.#hasWork = true
    }
  }

  /** Waits for an announcement. If work has failed or is unfinished, it waits for a tick of `retryMs`. */
  nextWork(retryMs: number): Promise<void> {
    return this.#hasWork ? this.nextTick(retryMs) : this.sleep(dayMs)
  }
}
