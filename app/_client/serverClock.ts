/** "Now" is the server's time, because recorded times and relative ranges come from that clock (ADR 0014). */

/** A smaller correction is not worth a redraw before the next tick. */
const VISIBLE_CORRECTION_MS = 1000

let offsetMs = 0
const listeners = new Set<() => void>()

/** Converts a reading of the browser's clock, such as a query's `dataUpdatedAt`. Zero means "never", and is kept. */
export const toServerMs = (browserMs: number): number => (browserMs === 0 ? 0 : browserMs + offsetMs)

export const serverNowMs = (): number => toServerMs(Date.now())

/**
 * Takes the time from a response that has just arrived. The server read its clock at some point in the last
 * `elapsedMs`. The offset moves only as far as that proves it wrong, so a slow response never disturbs a correct clock.
 */
export function observeServerTime(serverMs: number, elapsedMs: number): void {
  const nowMs = serverNowMs()
  const correctionMs = Math.min(Math.max(nowMs, serverMs), serverMs + Math.ceil(elapsedMs)) - nowMs
  offsetMs += correctionMs
  if (Math.abs(correctionMs) < VISIBLE_CORRECTION_MS) return
  for (const listener of listeners) listener()
}

/** Returns a function that unsubscribes. */
export function onClockCorrected(listener: () => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}
