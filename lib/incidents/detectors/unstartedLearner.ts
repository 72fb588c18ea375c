import { formatDuration } from '../../format/units'
import { type Finder, stateClue } from '../finding'
import { sustainedMs } from '../timeline/episodes'
import { unstartedOf } from '../timeline/unstarted'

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
        nextStep: `Start it with the peer URL under which it was added and \`--initial-cluster-state=existing\`, or run \`etcdctl member remove ${id}\`. By default, etcd accepts no other learner until then.`,
        impact: { level: 'none', members: [], summary: 'A learner does not vote, and this one has no clients.' },
        clues: [stateClue(0.5, `The learner ${id} did not join for ${formatDuration(episode.activeMs)}.`)],
      })),
}
