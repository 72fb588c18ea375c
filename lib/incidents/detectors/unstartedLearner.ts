import type { TimeSpan } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { formatDuration } from '../../format/units'
import { type Finder, logClue, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import type { Timeline } from '../timeline/timeline'
import { failedJoinsOf, unstartedOf } from '../timeline/unstarted'
import { describeFailedStart } from './failedStart'

/** Lists a learner that was added and has never started. It harms no client, so it does not notify. */
export const unstartedLearner: Finder = {
  kind: 'membership-change',
  quietWhen: {},
  isChronic: true,
  detect: (timeline) =>
    unstartedOf(timeline, 'learner')
      .filter(({ activeMs }) => activeMs >= sustainedMs)
      .map(({ id, ...episode }) => ({
        ...episode,
        opens: 'info',
        title: 'An added learner has not started',
        summary: `Member ${id} was added as a learner, but has never joined.`,
        rivals: null,
        nextStep: `Start it with the peer URL under which it was added and \`--initial-cluster-state=existing\`, or run \`${etcdctlAtMember} member remove ${id}\`. By default, etcd accepts no other learner until then.`,
        impact: { level: 'none', members: [], summary: 'A learner does not vote, and this one has no clients.' },
        clues: [stateClue(0.5, `The learner ${id} did not join for ${formatDuration(episode.activeMs)}.`)],
        ...failedJoin(timeline, episode),
      })),
}

function failedJoin(timeline: Timeline, span: TimeSpan) {
  const failure = describeFailedStart(timeline, failedJoinsOf(timeline, span))
  if (failure === undefined) return null
  const { line, ...texts } = failure
  return { ...texts, kind: 'failed-start' as const, members: [line.member], clues: [logClue(0.9, line)] }
}
