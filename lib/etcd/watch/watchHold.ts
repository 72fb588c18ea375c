import { decodedEventBytes } from '../limits'

/**
 * Lets the consumer of a watch leave events in the watch's queue until it needs them. Passing them on together costs
 * much less CPU time than passing on each as it arrives. Their receive times are noted before they are queued.
 */
export class WatchHold {
  #leftBytes = 0
  readonly #waiting = new Set<() => void>()

  /** Holds events until `release` is called, or until they may need `limitBytes` of memory. */
  begin(limitBytes: number): void {
    this.#leftBytes = limitBytes
  }

  /** Calls `wake` now, or when the hold ends. An item without bytes, such as a lost connection, ends it. */
  notify(wake: () => void, bytes: number, count: number): void {
    this.#waiting.add(wake)
    this.#leftBytes -= bytes + count * decodedEventBytes
    if (bytes === 0 || this.#leftBytes <= 0) this.release()
  }

  /** Returns true if events were waiting. */
  release(): boolean {
    const hasWaiting = this.#waiting.size > 0
    this.#leftBytes = 0
    for (const wake of this.#waiting) wake()
    this.#waiting.clear()
    return hasWaiting
  }
}
