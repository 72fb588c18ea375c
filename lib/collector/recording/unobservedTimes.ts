import type { ChangeInput } from '../../store'
import { type Bounds, estimateWriteTimes, type TimedChange, usesTimestamps } from './writeTimes'

/** Gives a change that was not observed its estimated time and, unless it has a timestamp, the known times around it. */

type Time = Pick<ChangeInput, 'atMs' | 'atSource' | 'writtenBetween'>

/** The timestamps of Kubernetes have whole seconds. */
const resolutionMs = 1_000

interface Known {
  readonly knownUntilMs?: number | undefined
  readonly isPolled?: boolean
}

/** The time of a change about which only its latest possible time is known. */
export const receivedLate = (atMs: number, { knownUntilMs = 0, isPolled }: Known): Time => ({
  atMs,
  atSource: 'bound',
  writtenBetween: { fromMs: knownUntilMs, toMs: atMs, ...(isPolled && { isPolled }) },
})

/** A timestamp that the API server did not set for this write can be older, unless no earlier write had it. */
function isDated({ written }: TimedChange, atMs: number, beforeMs: number | null): boolean {
  if (written === null || written.ms > atMs) return false
  return written.stamped ? atMs - written.ms < resolutionMs : written.ms === atMs && atMs !== beforeMs
}

export function backfillTimes(
  changes: readonly (TimedChange & Pick<ChangeInput, 'significance'>)[],
  bounds: Bounds & Known,
): Time[] {
  const times = estimateWriteTimes(changes, bounds)
  if (!usesTimestamps(changes, bounds)) return times.map((atMs) => receivedLate(atMs, bounds))
  const dated = new Set<bigint>()
  for (const [at, change] of changes.entries())
    if (isDated(change, times[at] ?? 0, times[at - 1] ?? bounds.lastAtMs)) dated.add(change.revision)
  let nextMs = Math.min(bounds.receivedAtMs, bounds.notAfterMs ?? bounds.receivedAtMs)
  return changes
    .toReversed()
    .map(({ revision, significance }, fromEnd): Time => {
      const atMs = times[times.length - 1 - fromEnd] ?? 0
      if (dated.has(revision)) nextMs = Math.min(nextMs, atMs + resolutionMs)
      // Heartbeats would add an interval every few seconds, and nobody asks when one was written.
      if (dated.has(revision) || significance === 'heartbeat') return { atMs, atSource: 'bound' }
      return { atMs, atSource: 'bound', writtenBetween: { fromMs: atMs, toMs: Math.max(atMs, nextMs) } }
    })
    .reverse()
}
