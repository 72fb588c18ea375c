import { widened } from '../../core/time/timeSpan'
import { formatCount, formatDuration } from '../../format/units'
import { type Detector, metricClue } from '../finding'
import { type Episode, episodesOf, joined } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { stepMs } from '../timeline/sampleGrid'
import { highest, type Timeline } from '../timeline/timeline'

export function compactionsOf(timeline: Timeline): Episode[] {
  const isCompacting = (member: string, step: number) => {
    const revision = timeline.at('compactedRevision', member, step)
    const hasAdvanced = revision > timeline.at('compactedRevision', member, step - 1) && revision > 0
    const isWorking = timeline.at('compactedKeys', member, step) > 0 || timeline.at('compactionPause', member, step) > 0
    return isWorking || (hasAdvanced && !timeline.isRestarting(member, step))
  }
  return joined(
    timeline.members.flatMap((member) => episodesOf(timeline, member, (step) => isCompacting(member, step), 0)),
  )
}

export const compaction: Detector = {
  kind: 'compaction',
  rivals: ['other load at the same time', 'Check whether the problem returns with the next compaction.'],
  slowsClients: 'often',
  electionCause: 'compaction',
  explains: [],
  quietWhen: {},
  isClusterWide: true,
  effectOf: ['slow-disk', 'cpu-starvation', 'defragmentation'],
  detect: (timeline) =>
    compactionsOf(timeline).flatMap((episode) => {
      const most = (signal: 'compactedKeys' | 'compactionPause') =>
        highest(episode.members.map((member) => timeline.total(signal, member, episode)))
      const [revisions, pauseMs] = [most('compactedKeys'), most('compactionPause')]
      const tookMs = highest(
        linesIn(timeline, widened(episode, stepMs), 'compaction').map(({ fields }) => fields.tookMs ?? 0),
      )
      // A routine compaction is never reported, not even as a possible cause.
      if (!(revisions >= 10_000 || pauseMs >= 500)) return []
      return {
        ...episode,
        opens: pauseMs >= 2_000 || revisions >= 100_000 ? ('info' as const) : null,
        title: 'Large compaction',
        summary: `A compaction removed ${revisions > 0 ? `about ${formatCount(revisions)}` : 'old'} revisions${pauseMs > 0 ? ` and blocked writes for ${formatDuration(pauseMs)} in total` : ''}.`,
        nextStep:
          'Compact more often, so that each run has less to remove. A lower `--compaction-batch-limit` shortens each pause.',
        clues: [
          revisions >= 10_000 &&
            metricClue(
              revisions >= 50_000 ? 0.55 : 0.35,
              'compactedKeys',
              `About ${formatCount(revisions)} revisions were compacted.`,
            ),
          pauseMs >= 500 &&
            metricClue(
              pauseMs >= 2_000 ? 0.55 : 0.25,
              'compactionPause',
              `Compaction blocked writes for ${formatDuration(pauseMs)}.`,
            ),
          tookMs >= 1_000 && {
            weight: 0.1,
            source: 'log' as const,
            text: `etcd logged that the compaction took ${formatDuration(tookMs)}.`,
          },
        ],
      }
    }),
}
