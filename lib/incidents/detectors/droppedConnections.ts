import { listText } from '../../core/text/listText'
import { lengthOf, widened } from '../../core/time/timeSpan'
import { formatCount, formatDuration } from '../../format/units'
import { type Detector, metricClue } from '../finding'
import { type Episode, episodesOf, joined, sustainedMs } from '../timeline/episodes'
import { always, noSurgeAbove } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { baselineMs, sumOf, type Timeline } from '../timeline/timeline'

/**
 * etcd counts a dropped connection like a client that closes its stream. The difference is that the member's standing
 * streams end again and again, and that they come back each time.
 */

/** A single stream can be etcdscope's own. */
const minEndsPerS = 2_000 / stepMs
const minStreams = 3
/** A restart of every client, one after the other, ends each stream once or twice. */
const minTurnover = 3
/** Proxies and keepalive checks typically drop connections every 30 to 60 seconds. */
const maxPauseMs = 75_000

function isDropping(timeline: Timeline, member: string, episode: Episode): boolean {
  const before = { fromMs: episode.fromMs - baselineMs, toMs: episode.fromMs - stepMs }
  const ends = timeline.mean('endedWatches', member, episode)
  const streams = timeline.usual('watchStreams', member, episode.fromMs)
  const writes = (span: typeof before) => timeline.mean('puts', member, span)
  return (
    episode.activeMs >= sustainedMs &&
    lengthOf(episode) >= 2 * sustainedMs &&
    streams >= minStreams &&
    timeline.total('endedWatches', member, episode) >= minTurnover * streams &&
    !(ends < 5 * timeline.mean('endedWatches', member, before)) &&
    // New clients with short watches, such as those that wait for a lock, add streams or writes.
    timeline.mean('watchStreams', member, episode) < streams + 0.5 &&
    !(writes(episode) - writes(before) >= ends / 2) &&
    timeline.members.every((one) => !timeline.wasAbsent(one, widened(episode, sustainedMs, 0)))
  )
}

export const droppedConnections: Detector = {
  kind: 'dropped-connections',
  rivals: [
    'clients that keep restarting, or that close their own watches',
    "The client's log says why its watch ended.",
  ],
  slowsClients: 'never',
  electionCause: null,
  explains: [],
  quietWhen: { endedWatches: noSurgeAbove(minEndsPerS), watchStreams: always },
  isChronic: true,
  effectOf: ['rejected-requests', 'quorum-lost', 'member-isolated', 'link-cut', 'fd-exhaustion', 'client-tls'],
  unprobedImpact: (names) => `The watches of clients of ${names} were interrupted.`,
  detect(timeline) {
    if (!timeline.reaches('endedWatches', minEndsPerS)) return []
    const episodes = timeline.members.flatMap((member) =>
      episodesOf(
        timeline,
        member,
        (step) => timeline.at('endedWatches', member, step) >= minEndsPerS,
        maxPauseMs,
      ).filter((episode) => isDropping(timeline, member, episode)),
    )
    return joined(episodes).map((episode) => {
      const names = listText(episode.members)
      const ended = sumOf(episode.members.map((member) => timeline.total('endedWatches', member, episode)))
      const open = sumOf(episode.members.map((member) => timeline.usual('watchStreams', member, episode.fromMs)))
      const facts = `About ${formatCount(Math.round(ended))} watch streams ended on ${names} in ${formatDuration(lengthOf(episode))}, although only ${formatCount(Math.round(open))} are usually open.`
      return {
        ...episode,
        opens: 'warning' as const,
        holdMs: maxPauseMs,
        title: `Client connections to ${names} keep dropping`,
        suspectedTitle: `Client connections to ${names} possibly keep dropping`,
        summary: `${facts} Their connections may have been dropped.`,
        nextStep: `Check the timeouts of any proxy or load balancer in front of ${names}. If a client logs "too_many_pings", raise its keepalive time above etcd's \`--grpc-keepalive-min-time\`.`,
        clues: [metricClue(0.6, 'endedWatches', facts)],
      }
    })
  },
}
