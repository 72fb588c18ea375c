import { isQuiet } from './screening'
import { type SampleGrid, stepMs } from './timeline/sampleGrid'
import type { Signal } from './timeline/signals'
import type { Timeline } from './timeline/timeline'

/** The detectors run if anything was unusual within this time. They also run at least this often. */
export const calmMs = 60_000

/** Whether nothing at the end of a timeline could make a detector react. It uses the limits of screening.ts. */
export function isCalm(timeline: Timeline, grid: SampleGrid): boolean {
  const { length, span, histories, logLines, leaderChanges, scrapeMs } = timeline
  const sinceMs = span.toMs - calmMs
  if ([logLines.at(-1), leaderChanges.at(-1)].some((one) => one !== undefined && one.atMs > sinceMs)) return false
  if (timeline.blindness.some(({ toMs }) => toMs > sinceMs)) return false
  if (timeline.witnesses.lostLeases.some(({ atMs }) => atMs > sinceMs)) return false
  if (timeline.restores.some(({ atMs }) => atMs > sinceMs)) return false
  const states = histories.flatMap((one) => one.states).filter(({ toMs }) => toMs > sinceMs)
  if (states.some(({ state, fromMs }) => fromMs > sinceMs || state === 'down' || state === 'no-leader')) return false
  const firstRecent = length - calmMs / stepMs
  return grid.everyTrack((signal, { member, isGauge, amounts, weights }) => {
    // The lowest value comes from the whole timeline, because detectors compare with a baseline.
    let [min, recentMin, max, first, last] = [Infinity, Infinity, -Infinity, length, -1]
    for (let step = 0; step < length; step++) {
      if (!weights[step]) continue
      const value = (amounts[step] ?? 0) / (weights[step] ?? 1)
      min = Math.min(min, value)
      first = Math.min(first, step)
      last = step
      if (step < firstRecent) continue
      recentMin = Math.min(recentMin, value)
      max = Math.max(max, value)
    }
    if (last < firstRecent) return true
    const hasEnded = (length - 2 - last) * stepMs > scrapeMs
    if (isGauge && (first >= firstRecent || hasEnded)) return false
    const minOf = (other: Signal) => timeline.at(other, member, last)
    return max === (isGauge ? recentMin : 0) || isQuiet(signal, { min, max, slowest: max }, minOf)
  })
}
