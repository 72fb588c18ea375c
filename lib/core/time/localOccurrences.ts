import { dayMs, minuteMs } from './lengths'

export const localOffsetMs = (ms: number): number => -new Date(ms).getTimezoneOffset() * minuteMs

/**
 * Returns the instants at which the local clock reads as it does at `ms`, in order. There are two in the period that
 * repeats when daylight saving time ends.
 */
export function localOccurrences(ms: number): readonly number[] {
  const before = localOffsetMs(ms - dayMs)
  const after = localOffsetMs(ms + dayMs)
  if (!(before > after)) return [ms]
  const wallMs = ms + localOffsetMs(ms)
  return [wallMs - before, wallMs - after].filter((one) => one + localOffsetMs(one) === wallMs)
}
