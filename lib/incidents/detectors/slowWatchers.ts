import { listText } from '../../core/text/listText'
import { widened } from '../../core/time/timeSpan'
import { plural } from '../../format/units'
import { compareWithBaseline, type Detector, metricClue } from '../finding'
import { episodesWhere, sustainedMs } from '../timeline/episodes'
import { below } from '../timeline/quietLimits'
import { highest } from '../timeline/timeline'

/** etcdscope has one watch per recorded prefix. While it lags, up to this many slow watchers may be those watches. */
const maxOwnWatchers = 10

export const slowWatchers: Detector = {
  kind: 'slow-watchers',
  rivals: ['watches that start at an old revision', 'A stuck client has a full send queue in `ss -tn` on the member.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [{ inputs: /_slow_watcher_/, isPerMember: true }],
  quietWhen: { ownLag: below(1) },
  isChronic: true,
  unprobedImpact: (names) => `Some watches on ${names} received their events late.`,
  detect: (timeline) =>
    episodesWhere(timeline, (member, step) => timeline.at('slowWatchers', member, step) >= 1).map((episode) => {
      const names = listText(episode.members)
      const slow = compareWithBaseline(timeline, 'slowWatchers', episode)
      const most = highest(episode.members.map((member) => timeline.peak('slowWatchers', member, episode)))
      const around = widened(episode, sustainedMs)
      const wasBehind = timeline.peak('ownLag', '', around) * 1000 >= sustainedMs
      const hasStalled = timeline.peak('ownStall', '', around) > 0
      const mayBeOwn = most <= (wasBehind ? maxOwnWatchers : 1)
      return {
        ...episode,
        opens: episode.activeMs < sustainedMs ? null : mayBeOwn ? 'info' : 'warning',
        title: `Slow watchers on ${names}`,
        summary: `Up to ${plural(Math.round(most), 'watcher')} on ${names} did not keep up with the events. The affected clients act on stale data.`,
        nextStep: `Look for a client of ${names} that is paused, overloaded or on a slow link. Its watch fails once the history is compacted.`,
        clues: [
          slow.clue(episode.activeMs < sustainedMs ? 0.3 : mayBeOwn ? 0.7 : 0.9),
          mayBeOwn &&
            hasStalled &&
            metricClue(-0.4, 'ownStall', 'etcdscope was stalled, so the slow watcher may be its own.'),
          mayBeOwn &&
            wasBehind &&
            metricClue(-0.4, 'ownLag', 'The recording was behind, so the slow watchers may be those of etcdscope.'),
        ],
      }
    }),
}
