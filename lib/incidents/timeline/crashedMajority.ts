import { hasTooFewVoters } from '../../contract/clusters/quorum'
import type { TimeSpan } from '../../core/time/timeSpan'
import { linesIn, type TimelineLogLine } from './logLines'
import { votersAt } from './outages'
import type { Timeline } from './timeline'

/**
 * Finds the crashes that left too few voters. A log ends when its member dies, so the states can show such a loss of
 * the quorum only for a moment, or not at all.
 */

/** It runs from the crash that cost the quorum to the last one. The loss itself has no known end. */
export interface CrashedMajority extends TimeSpan {
  readonly voterCount: number
  /** One line for each voter that crashed, oldest first. */
  readonly crashes: readonly TimelineLogLine[]
}

/** Some logs have only whole seconds. */
const precisionMs = 1_000

/** Returns the line with which the last process of a member failed, unless it had been told to stop. */
function finalCrashOf(timeline: Timeline, member: string): TimelineLogLine | undefined {
  const where = { ...timeline.span, members: [member] }
  const lines = linesIn(timeline, where, 'starting', 'ready', 'signal', 'fatal', 'panic')
  const isStart = ({ kind }: TimelineLogLine) => kind === 'starting' || kind === 'ready'
  const startMs = lines.findLast(isStart)?.atMs ?? 0
  // A panic has no time of its own, so it can have that of the start, and be sorted before it.
  const end = lines.find((line) => !isStart(line) && line.atMs >= startMs)
  return end?.kind === 'signal' ? undefined : end
}

export function crashedMajorityOf(timeline: Timeline): CrashedMajority | undefined {
  const final = timeline.members
    .flatMap((member) => finalCrashOf(timeline, member) ?? [])
    .filter(({ member, atMs }) => !isSeenAfter(timeline, member, atMs))
    .sort((a, b) => a.atMs - b.atMs)
  // Several crashes are needed, because a member that has long been unobserved no longer counts as a voter.
  for (const { atMs } of final.slice(1)) {
    const span = { fromMs: atMs, toMs: atMs + 1 }
    // Scrapes and polls go on after a crash, and show how long the loss lasted.
    if (timeline.hasMetrics(span)) continue
    const voters = votersAt(timeline, atMs)
    const crashes = final.filter(({ member }) => voters.includes(member))
    const failed = crashes.filter((one) => one.atMs <= atMs).length
    if (failed > 1 && hasTooFewVoters(voters.length, failed))
      return { ...span, toMs: (crashes.at(-1)?.atMs ?? atMs) + 1, voterCount: voters.length, crashes }
  }
  return undefined
}

/** The log of its next process can be missing, while its peers show that it returned. */
const isSeenAfter = (timeline: Timeline, member: string, atMs: number) =>
  timeline.historyOf(member)?.states.some(({ state, toMs }) => state !== 'down' && toMs > atMs + precisionMs) === true
