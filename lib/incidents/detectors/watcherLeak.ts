import { lengthOf, widened } from '../../core/time/timeSpan'
import { formatCount, formatDuration, plural } from '../../format/units'
import { compareWithBaseline, type Detector, metricClue, stateClue } from '../finding'
import { risesOf, sustainedMs } from '../timeline/episodes'
import { always, variesLessThan } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { sumOf } from '../timeline/timeline'

const minGrowth = 500
/** A client that starts can open thousands of watches. Only a leak goes on for this long, or reaches this many. */
const leakMs = 3 * 60_000
const leakGrowth = 6_000

export const watcherLeak: Detector = {
  kind: 'watcher-leak',
  rivals: ['new clients that need these watches', 'The number of watchers keeps rising only if they leak.'],
  slowsClients: 'often',
  electionCause: null,
  explains: [],
  quietWhen: { watchers: variesLessThan(minGrowth), watchStreams: always },
  isChronic: true,
  detect: (timeline) =>
    risesOf(timeline, 'watchers', 5)
      .filter(
        ({ first, last, activeMs }) =>
          last - first >= Math.max(minGrowth, first / 2) && activeMs >= sustainedMs + stepMs,
      )
      .map(({ member, first, last, ...episode }) => {
        const streams = timeline.within('watchStreams', member, widened(episode, stepMs, 0))
        const newStreams = (streams.at(-1) ?? Number.NaN) - (streams[0] ?? Number.NaN)
        const hasFewStreams = newStreams * 10 < last - first
        const lostElsewhere = sumOf(
          timeline
            .othersThan(member)
            .map(
              (other) =>
                timeline.usual('watchers', other, episode.fromMs) -
                (timeline.within('watchers', other, episode).at(-1) ?? 0),
            ),
        )
        const growth = `from ${formatCount(first)} to ${formatCount(last)} in ${formatDuration(lengthOf(episode))}`
        const memory = compareWithBaseline(timeline, 'memory', episode)
        return {
          ...episode,
          opens: last - first >= (lengthOf(episode) >= leakMs ? 4 * minGrowth : leakGrowth) ? 'warning' : 'info',
          holdMs: 10_000,
          title: `Watchers accumulate on ${member}`,
          summary: `Clients of ${member} open more watches than they cancel. Their number rose ${growth}.`,
          nextStep: `Find the client among the connections of ${member}, for example with \`ss -tnp\`. Restarting it releases the watchers until its code is fixed.`,
          clues: [
            metricClue(0.8, 'watchers', `Watchers on ${member} rose steadily ${growth}.`),
            hasFewStreams &&
              metricClue(
                // A gRPC client has one stream for all its watches, so this only helps to find the client.
                0,
                'watchStreams',
                `${member} had only ${plural(streams.at(-1) ?? 0, 'watch stream')}, so the watchers belong to few clients.`,
              ),
            memory.during >= 1.1 * memory.before && memory.clue(0.05),
            lostElsewhere >= (last - first) / 2 &&
              metricClue(
                -0.6,
                'watchers',
                `The other members lost ${formatCount(lostElsewhere)} watchers, so clients have moved.`,
              ),
            timeline.wasAbsent(member, widened(episode, 60_000, 0)) &&
              stateClue(-0.45, `${member} had just come back, so clients were reconnecting.`),
          ],
        }
      }),
}
