/**
 * Reads a busy watch in batches. Handling several responses in a row costs much less CPU time than waking up for each.
 * It uses real timers, like the socket that it paces.
 */

/** The longest delay of a response, and therefore of the time at which its changes are recorded. */
const restMs = 50
/** A watch is busy while it receives at least `busyCount` live responses per `windowMs`. */
const [busyCount, windowMs] = [20, 500]
/** A batch of this size is followed by no rest, so that a rest never limits the throughput. */
const fullBatchBytes = 512 * 1024

/** Returns a function to call for each response. `isLive` is false during a catch-up, which is never delayed. */
export function createReadPacing(setResting: (isResting: boolean) => void) {
  let window = { startMs: 0, count: 0, wasBusy: false }
  let batch: { bytes: number; isLive: boolean } | null = null

  function endBatch(): void {
    const mayRest = batch?.isLive && batch.bytes < fullBatchBytes
    batch = null
    if (!mayRest) return
    setResting(true)
    setTimeout(setResting, restMs, false).unref()
  }

  return (bytes: number, isLive: boolean): void => {
    const nowMs = performance.now()
    if (nowMs - window.startMs >= windowMs) {
      const wasBusy = window.count >= busyCount && nowMs - window.startMs < 2 * windowMs
      window = { startMs: nowMs, count: 0, wasBusy }
    }
    if (isLive) window.count++
    if (!window.wasBusy) return
    // The responses that have collected are all delivered before the event loop runs this callback.
    if (batch === null) setImmediate(endBatch)
    batch = { bytes: (batch?.bytes ?? 0) + bytes, isLive }
  }
}
