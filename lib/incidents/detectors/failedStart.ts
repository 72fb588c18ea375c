import { lengthOf } from '../../core/time/timeSpan'
import { formatDuration } from '../../format/units'
import { type Detector, logClue, stateClue } from '../finding'
import { linesIn, textOf } from '../timeline/logLines'
import { type MemberOutage, outagesOf } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'

/** Returns the errors with which a member exited while it tried to start. */
export function failedStartsOf(timeline: Timeline, outage: MemberOutage) {
  const lines = linesIn(timeline, outage, 'starting', 'ready', 'panic', 'fatal', 'member-removed')
  // Keep only errors from attempts to start. An error at the beginning of the outage came from the old process.
  return lines.filter(
    ({ kind, atMs }, index) =>
      kind !== 'starting' &&
      kind !== 'ready' &&
      (lines[index - 1]?.kind === 'starting' || outage.isClean || atMs > outage.fromMs + 2_000),
  )
}

/** "Already bootstrapped" means that a known member has an empty data directory. The other message is a Raft panic. */
const lostData = /has already been bootstrapped|Was the raft log corrupted, truncated, or lost/

export const failedStart: Detector = {
  kind: 'failed-start',
  effectOf: ['disk-full'],
  detect: (timeline) =>
    outagesOf(timeline).flatMap((outage) => {
      const { member } = outage
      const last = failedStartsOf(timeline, outage).at(-1)
      if (last === undefined) return []
      return {
        ...outage,
        opens: 'warning' as const,
        title: `${member} fails to start`,
        summary: `${member} exits with an error while it starts: ${textOf(last).slice(0, 200)}`,
        nextStep: lostData.test(textOf(last))
          ? `This error means that ${member} has lost its data, so restarting it does not help. If its data volume is only unmounted, mount it. Otherwise run \`etcdctl member remove\` and \`etcdctl member add\`, and start ${member} with an empty data directory and \`--initial-cluster-state=existing\`.`
          : `Fix the logged error. If the data of ${member} is damaged, remove the member and add it again with an empty data directory.`,
        clues: [
          stateClue(0.35, `${member} did not respond for ${formatDuration(lengthOf(outage))}.`),
          logClue(0.6, last),
        ],
      }
    }),
}
