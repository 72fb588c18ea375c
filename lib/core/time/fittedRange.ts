import { dayMs, hourMs } from './lengths'

/** The default ranges of pages, as durations such as `75m`. The server resolves some of them too. */

export const offeredDurations = ['5m', '15m', '1h', '6h', '24h', '7d', '30d'] as const
const offeredMs = [300_000, 900_000, hourMs, 6 * hourMs, dayMs, 7 * dayMs, 30 * dayMs]

export const defaultRangeMs = 6 * hourMs

/** Returns the shortest of `offeredDurations` that covers `ms`. If none does, returns a number of days, like `45d`. */
export function durationCovering(ms: number): string {
  return offeredDurations[offeredMs.findIndex((lengthMs) => lengthMs >= ms)] ?? `${Math.ceil(ms / dayMs)}d`
}

/** Returns a round duration that covers `ms`. The steps are small, so that data fills most of a chart. */
export function fittedDuration(ms: number): string {
  if (ms > defaultRangeMs) return durationCovering(ms)
  const stepSeconds = ms <= 300_000 ? 30 : ms <= 1_800_000 ? 60 : ms <= 7_200_000 ? 300 : 900
  const seconds = Math.max(60, Math.ceil(ms / 1000 / stepSeconds) * stepSeconds)
  return seconds % 3600 === 0 ? `${seconds / 3600}h` : seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`
}

const paddingFactor = 1.2

/** Returns a duration that includes each of the times with a margin. Null if there are none. */
export function durationSince(timesMs: readonly number[], nowMs: number): string | null {
  return timesMs.length === 0 ? null : fittedDuration((nowMs - Math.min(...timesMs)) * paddingFactor)
}
